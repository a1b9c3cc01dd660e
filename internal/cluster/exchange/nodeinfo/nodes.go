package nodeinfo

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/dotted"
)

// apply returns the nodes that f selects. total is their number before f.Offset and
// f.Limit are applied. Fields that f.Select omits are left empty.
func (f *NodeFilter) apply(all []Node) (nodes []Node, total int, err error) {
	if err := f.check(); err != nil {
		return nil, 0, err
	}
	if nodes, err = f.matchNameAndType(all); err != nil {
		return nil, 0, err
	}
	if f.Search != "" {
		text := strings.ToLower(f.Search)
		nodes = slices.DeleteFunc(nodes, func(n Node) bool { return n.contains(text) == f.Not })
	}
	if len(f.Select) > 0 {
		for i, n := range nodes {
			nodes[i] = Node{}
			for _, column := range f.Select {
				*nodes[i].value(column) = *n.value(column)
			}
		}
	}
	if f.Distinct {
		nodes = unique(nodes)
	}
	f.sort(nodes)
	total = len(nodes)
	nodes = nodes[min(f.Offset, total):]
	if f.Limit > 0 {
		nodes = nodes[:min(f.Limit, len(nodes))]
	}
	return nodes, total, nil
}

// matchNameAndType returns a new slice of the nodes that match f.Names and f.Type.
func (f *NodeFilter) matchNameAndType(all []Node) ([]Node, error) {
	var known map[string]bool
	if len(f.Names) > 0 {
		known = make(map[string]bool, len(all))
		for i := range all {
			known[all[i].Name] = true
		}
		for _, name := range f.Names {
			if !known[name] {
				return nil, errcode.New(errcode.NodeAbsent, nil)
			}
		}
	}
	byType := f.Type == typeMaster || f.Type == typeWorker
	nodes := make([]Node, 0, len(all))
	wanted := contains(f.Names)
	for _, n := range all {
		if (f.Names == nil || wanted(n.Name)) && (!byType || n.Type == f.Type) {
			nodes = append(nodes, n)
		}
	}
	return nodes, nil
}

// contains returns a function that reports whether a string is in list. It uses a map
// if the list is long.
func contains(list []string) func(string) bool {
	if len(list) <= 8 {
		return func(s string) bool { return slices.Contains(list, s) }
	}
	set := make(map[string]bool, len(list))
	for _, s := range list {
		set[s] = true
	}
	return func(s string) bool { return set[s] }
}

func (n *Node) value(column string) *string {
	switch column {
	case "name":
		return &n.Name
	case "type":
		return &n.Type
	case "version":
		return &n.Version
	default:
		return &n.Address
	}
}

func (n *Node) contains(lower string) bool {
	for _, column := range columns {
		if strings.Contains(strings.ToLower(*n.value(column)), lower) {
			return true
		}
	}
	return false
}

func unique(nodes []Node) []Node {
	seen := make(map[Node]bool, len(nodes))
	return slices.DeleteFunc(nodes, func(n Node) bool {
		twice := seen[n]
		seen[n] = true
		return twice
	})
}

// sort sorts nodes stably by the columns in f.Sort, ignoring case. Versions are
// compared numerically.
func (f *NodeFilter) sort(nodes []Node) {
	if len(f.Sort) == 0 {
		return
	}
	slices.SortStableFunc(nodes, func(a, b Node) int {
		for _, column := range f.Sort {
			c := cmp.Compare(strings.ToLower(*a.value(column)), strings.ToLower(*b.value(column)))
			if column == "version" {
				x, _ := dotted.Version(a.Version)
				y, _ := dotted.Version(b.Version)
				c = cmp.Or(x.Compare(y), c)
			}
			if f.Descending {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
}

// selectedColumns returns the columns of the answer in order, without duplicates.
func (f *NodeFilter) selectedColumns() []string {
	if len(f.Select) == 0 {
		return columns
	}
	seen := map[string]bool{}
	return slices.DeleteFunc(slices.Clone(f.Select), func(c string) bool { twice := seen[c]; seen[c] = true; return twice })
}

// appendNodes appends the answer to get_nodes to dst.
func (f *NodeFilter) appendNodes(dst []byte, nodes []Node, total int) []byte {
	show := f.selectedColumns()
	dst = append(dst, `{"items": [`...)
	for i := range nodes {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = nodes[i].append(dst, show)
	}
	dst = append(dst, `], "totalItems": `...)
	return append(appendInt(dst, total), '}')
}

// items encodes each node as it appears in the answer to get_nodes.
func (f *NodeFilter) items(nodes []Node) []json.RawMessage {
	show := f.selectedColumns()
	list := make([]json.RawMessage, len(nodes))
	text := make([]byte, 0, nodeBytes*len(nodes))
	for i := range nodes {
		start := len(text)
		text = nodes[i].append(text, show)
		list[i] = text[start:len(text):len(text)]
	}
	return list
}

// nodeBytes estimates the size of one encoded node, for sizing buffers.
const nodeBytes = 96

// append appends the given columns of n as a JSON object.
func (n *Node) append(dst []byte, show []string) []byte {
	dst = append(dst, '{')
	for k, column := range show {
		if k > 0 {
			dst = append(dst, ", "...)
		}
		dst = append(append(append(dst, '"'), column...), `": `...)
		dst = appendText(dst, *n.value(column))
	}
	return append(dst, '}')
}
