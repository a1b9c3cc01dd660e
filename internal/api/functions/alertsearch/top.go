package alertsearch

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/dictionary"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/setdiff"
)

// Limits on the different values that a node counts for one field. Beyond them it forgets the
// rarer half.
const (
	maxCounted      = 100_000
	maxCountedBytes = 8 << 20
)

const nodeField = "node"

// topPaths returns the fields whose values count for a name in Query.Top.
func topPaths(name string) ([]string, error) {
	switch name {
	case nodeField:
		return []string{nodeField}, nil
	case "group":
		return nil, errors.New(`alerts can't be counted by group; search for "group:NAME" instead`)
	}
	return alertquery.Paths(name)
}

// topCounter counts the values of a field on one node.
type topCounter struct {
	paths          []string
	objects        []string // lead to the paths; see alertquery.Walker.Fields
	column         alertquery.Column
	covers         []bool // see alertquery.ColumnOf
	countsAccounts bool

	values  dictionary.Dictionary
	spare   dictionary.Dictionary // empty; forget reuses its memory
	counts  []counted             // by the number in values
	missing int
	lost    int // upper bound of the count that a value has lost to forget
	lists   int // numbers the lists of values, so that each alert counts a value once
	perKey  []int
}

type counted struct {
	count, lastList int
	*detail         // nil except for agent.id and rule.id
}

type detail struct {
	label  string // label of an agent.id
	latest *hit   // latest alert of a rule.id
}

func newTopCounter(name string) *topCounter {
	paths, _ := topPaths(name) // the request is valid
	c := &topCounter{paths: paths, objects: paths, countsAccounts: name == alertquery.User}
	c.column, c.covers = alertquery.ColumnOf(paths)
	if c.countsAccounts {
		c.objects = alertquery.AccountObjects
	}
	return c
}

// needsValues reports whether c counts the result of findValues, and not kinds, sources or nodes.
func (c *topCounter) needsValues() bool { return c.paths[0] != nodeField && !isColumn(c.paths[0]) }

// appendValue appends a value in the form of Value.Value. A shortened one is longer than MaxText.
func appendValue(dst, value []byte) []byte {
	if len(value) <= MaxText {
		return append(dst, value...)
	}
	return fmt.Appendf(dst, "%s [%016x]", logging.Shorten(value, MaxText), setdiff.Hash(value))
}

// entry returns the count of a value, which is valid until the next call.
func (c *topCounter) entry(value []byte) *counted {
	number, isNew := c.values.Add(value)
	if isNew {
		c.counts = append(c.counts, counted{})
	}
	return &c.counts[number]
}

// add counts the values of a block's matches.
func (c *topCounter) add(s *scanner, found *blockValues) {
	switch field := c.paths[0]; {
	case len(s.rows) == 0:
	case c.needsValues():
		c.addLists(found)
	case field == nodeField:
		c.entry([]byte(s.node)).count += len(s.rows)
	case isOfKind(field):
		c.eachKey(s, s.block.Kinds(), s.block.Kind, func(kind, row, n int) {
			text := s.kindText(field, kind)
			if text == nil {
				c.missing += n
				return
			}
			v := c.entry(text)
			v.count += n
			if field == alertquery.RuleID && (v.detail == nil || s.block.Time(row) > v.latest.time) {
				v.detail = &detail{latest: new(s.hit(row))}
			}
		})
	default:
		c.eachKey(s, s.block.Sources(), s.block.Source, func(source, _, n int) {
			name := s.block.Name(source)
			switch {
			case field == alertquery.AgentID:
				id := s.block.Agent(source)
				s.digits = append(s.digits[:0], id.String()...)
				v := c.entry(s.digits)
				v.count += n
				if v.detail == nil {
					v.detail = new(detail)
				}
				if v.label == "" || id == agent.Manager {
					v.label = mergeLabels(id.String(), v.label, logging.Shorten(name, maxDescription))
				}
			case len(name) == 0:
				c.missing += n
			default:
				s.digits = appendValue(s.digits[:0], name)
				c.entry(s.digits).count += n
			}
		})
	}
	if c.values.Len() > maxCounted || c.values.Bytes() > maxCountedBytes {
		c.forget()
	}
}

// mergeLabels returns one label for a value. Agent 000 must not get the name of one of its devices.
func mergeLabels(value, a, b string) string {
	if value == agent.Manager.String() && a != "" && b != "" && a != b {
		return "nodes and devices"
	}
	return cmp.Or(a, b)
}

// eachKey calls f once for each kind or source of the matches, with its last row and its count.
func (c *topCounter) eachKey(s *scanner, keys int, keyOf func(row int) int, f func(key, row, n int)) {
	c.perKey = append(c.perKey[:0], make([]int, keys)...)
	for _, row := range s.rows {
		c.perKey[keyOf(row)]++
	}
	for _, row := range s.rows {
		if key := keyOf(row); c.perKey[key] > 0 {
			f(key, row, c.perKey[key])
			c.perKey[key] = 0
		}
	}
}

func (c *topCounter) addLists(found *blockValues) {
	first, start := 0, 0
	for _, list := range found.lists {
		c.lists++
		if list.end == first {
			c.missing += list.alerts
		}
		for _, end := range found.ends[first:list.end] {
			if v := c.entry(found.text[start:end]); v.lastList != c.lists {
				v.count += list.alerts
				v.lastList = c.lists
			}
			start = end
		}
		first = list.end
	}
}

// forget drops the rarer half of the values.
func (c *topCounter) forget() {
	sorted := make([]int, len(c.counts))
	for i, v := range c.counts {
		sorted[i] = v.count
	}
	slices.Sort(sorted)
	median := sorted[len(sorted)/2]
	excess := len(sorted) - len(sorted)/2
	values, counts := c.values, c.counts
	c.values, c.counts = c.spare, c.counts[:0]
	for number, v := range counts {
		if v.count <= median && excess > 0 {
			excess--
			continue
		}
		*c.entry(values.At(number)) = v
	}
	values.Reset()
	c.spare = values
	c.lost += median
}

// nodeTop is a node's part of a Top.
type nodeTop struct {
	Values  []nodeValue `json:"values"` // the most frequent ones, and the wanted ones even if their count is 0
	Below   int         `json:"below"`  // the highest count of a value that isn't listed
	Lost    int         `json:"lost"`   // every count may be too low by this much
	Missing int         `json:"missing"`
}

type nodeValue struct {
	Value
	IsCommon bool `json:"is_common,omitempty"` // a rule's Label fits all its alerts; otherwise it is an example
	example  *Row // its description becomes the label
}

func compareValues(a, b Value) int {
	return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Value, b.Value))
}

// mostFrequent returns the first n values in the order of compareValues, without sorting the others.
func (c *topCounter) mostFrequent(n int) []Value {
	first := make([]Value, 0, 2*n)
	cut := func() {
		slices.SortFunc(first, compareValues)
		first = first[:min(len(first), n)]
	}
	var last Value // of the first n so far; its count is 0 until there are enough
	for number, v := range c.counts {
		text := c.values.At(number)
		if v.count < last.Count || v.count == last.Count && string(text) > last.Value {
			continue
		}
		first = append(first, Value{Value: string(text), Count: v.count})
		if len(first) == 2*n {
			cut()
			last = first[n-1]
		}
	}
	cut()
	return first
}

func (c *topCounter) report(limit int, wanted []string) nodeTop {
	spare := 2*limit + 100 // a value that is first overall may be far from it on each node
	all := c.mostFrequent(spare + 1)
	top := nodeTop{Lost: c.lost, Missing: c.missing}
	listed := map[string]bool{}
	if len(all) > spare {
		top.Below = all[spare].Count
		all = all[:spare]
	}
	for _, value := range wanted {
		all = append(all, Value{Value: value})
	}
	for i, v := range all {
		if listed[v.Value] {
			continue
		}
		out := nodeValue{Value: v}
		var known counted
		if number, ok := c.values.Find([]byte(v.Value)); ok {
			known = c.counts[number]
		}
		out.Count = known.count
		if known.detail != nil {
			out.Label = known.label
			if known.latest != nil && (i < limit || slices.Contains(wanted, v.Value)) {
				out.example = new(known.latest.row())
			}
		}
		listed[v.Value] = true
		top.Values = append(top.Values, out)
	}
	return top
}

// mergeTop adds up the nodes' lists. It also returns the values that the nodes should be asked
// about, because one of them may have left them out.
func mergeTop(field string, limit int, parts []nodeTop) (top Top, wanted []string) {
	type sum struct {
		Value
		doubt int // upper bound of the value's count on the nodes that haven't listed it
		rule  ruleLabel
	}
	top = Top{Field: field, Values: []Value{}}
	below, lost := 0, 0
	for _, p := range parts {
		below += p.Below
		lost += p.Lost
		top.Missing += p.Missing
	}
	isRule := field == "rule" || field == alertquery.RuleID
	totals := map[string]*sum{}
	for _, p := range parts {
		for _, v := range p.Values {
			s := totals[v.Value.Value]
			if s == nil {
				s = &sum{Value: Value{Value: v.Value.Value, Cut: len(v.Value.Value) > MaxText}, doubt: below}
				totals[v.Value.Value] = s
			}
			s.Count += v.Count
			s.Label = mergeLabels(v.Value.Value, s.Label, v.Label)
			if isRule {
				s.rule.add(v)
				s.Label = s.rule.String()
			}
			s.doubt -= p.Below
		}
	}
	lowest := 0 // the count that a value must exceed to be listed
	doubt := func(n, unknown int) {
		if unknown > 0 && n+unknown > lowest {
			top.Uncertain = max(top.Uncertain, n+unknown)
		}
	}
	for i, s := range slices.SortedFunc(maps.Values(totals), func(a, b *sum) int { return compareValues(a.Value, b.Value) }) {
		isListed := i < limit && s.Count > 0
		if isListed {
			top.Values = append(top.Values, s.Value)
			top.Uncertain = max(top.Uncertain, s.doubt)
			if i == limit-1 {
				lowest = s.Count
			}
		} else {
			top.More = top.More || s.Count > 0
			doubt(s.Count, s.doubt)
		}
		lacksLabel := isListed && s.Label == "" && len(parts) > 1 && isRule
		if (lacksLabel || s.doubt > 0 && s.Count+s.doubt > lowest) && len(wanted) < maxWanted {
			wanted = append(wanted, s.Value.Value)
		}
	}
	doubt(0, below)
	top.More = top.More || below > 0
	top.Uncertain += lost
	return top, wanted
}
