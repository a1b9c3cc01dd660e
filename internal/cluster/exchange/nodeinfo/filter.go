package nodeinfo

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/installation/errcode"
)

// columns lists the fields that the get_nodes response has for each node, in their
// default order.
var columns = []string{"name", "type", "version", "ip"}

const (
	defaultLimit = 500
	maxLimit     = 100_000
	// maxArgument bounds the size of a command's argument in bytes.
	maxArgument = 1 << 20
)

// NodeFilter selects, sorts and pages nodes. The zero value selects all columns of all
// nodes.
type NodeFilter struct {
	Names  []string // nil selects all nodes; an unknown name is an error
	Type   string   // "master" or "worker"; "" and "all" select both
	Search string   // keeps nodes with a column that contains this text, ignoring case
	Not    bool     // inverts Search

	Select   []string // the columns to return; nil selects all
	Distinct bool     // drops duplicates

	Sort       []string // columns to sort by; nil: master first, then in connection order
	Descending bool

	Offset int
	Limit  int // 0 means no limit
}

// ParseNodeFilter parses the argument of get_nodes
// (docs/internals/local-socket.md#get_nodes). The error is an *errcode.Error.
func ParseNodeFilter(argument []byte) (NodeFilter, error) {
	f := NodeFilter{Limit: defaultLimit}
	if len(argument) > maxArgument {
		return f, badArgument("get_nodes: the argument has more than %d bytes", maxArgument)
	}
	var members map[string]json.RawMessage
	if err := json.Unmarshal(argument, &members); err != nil || members == nil {
		return f, badArgument("get_nodes: the argument is not a JSON object")
	}
	for key, value := range members {
		read, known := filterKeys[key]
		if !known {
			return f, badArgument("get_nodes: there is no argument '%.64s'", key)
		}
		if err := read(&f, value); err != nil {
			return f, err
		}
	}
	return f, f.check()
}

func badArgument(format string, args ...any) error {
	return errcode.New(errcode.Unspecified, fmt.Sprintf(format, args...))
}

func isNull(value json.RawMessage) bool { return string(value) == "null" }

// filterKeys maps each key of the get_nodes argument to its parser.
var filterKeys = map[string]func(f *NodeFilter, value json.RawMessage) error{
	"filter_node": func(f *NodeFilter, value json.RawMessage) error {
		var text string
		if json.Unmarshal(value, &text) == nil && !isNull(value) {
			f.Names = []string{text}
			return nil
		}
		return decodeTexts("filter_node", value, &f.Names)
	},
	"filter_type": func(f *NodeFilter, value json.RawMessage) error {
		if json.Unmarshal(value, &f.Type) != nil || f.Type == "" {
			return errcode.New(errcode.BadNodeType, nil)
		}
		return nil
	},
	"offset":   func(f *NodeFilter, value json.RawMessage) error { return decode("offset", value, &f.Offset, false) },
	"limit":    readLimit,
	"sort":     readSort,
	"search":   readSearch,
	"select":   func(f *NodeFilter, value json.RawMessage) error { return decodeTexts("select", value, &f.Select) },
	"distinct": func(f *NodeFilter, value json.RawMessage) error { return decode("distinct", value, &f.Distinct, true) },
}

// decode unmarshals value. JSON null is an error unless orNull is set.
func decode(key string, value json.RawMessage, into any, orNull bool) error {
	if err := json.Unmarshal(value, into); err != nil || isNull(value) && !orNull {
		return badArgument("get_nodes: '%s' has a wrong type", key)
	}
	return nil
}

// decodeTexts unmarshals null or a list of strings. An empty list yields a non-nil
// slice.
func decodeTexts(key string, value json.RawMessage, into *[]string) error {
	if err := decode(key, value, into, true); err != nil {
		return err
	}
	if *into == nil && !isNull(value) {
		*into = []string{}
	}
	return nil
}

func readLimit(f *NodeFilter, value json.RawMessage) error {
	f.Limit = 0
	if isNull(value) {
		return nil
	}
	n, err := strconv.Atoi(string(value))
	if errors.Is(err, strconv.ErrRange) {
		n, err = maxLimit+1, nil
		if value[0] == '-' {
			n = -1
		}
	}
	switch {
	case err != nil:
		return badArgument("get_nodes: 'limit' is not an integer")
	case n > maxLimit:
		return errcode.New(errcode.LimitTooHigh, string(value))
	case n == 0:
		return errcode.New(errcode.LimitZero, nil)
	case n < 0:
		return errcode.New(errcode.BadLimit, nil)
	}
	f.Limit = n
	return nil
}

func readSort(f *NodeFilter, value json.RawMessage) error {
	var sort map[string]json.RawMessage
	if err := decode("sort", value, &sort, true); err != nil || isNull(value) {
		return err
	}
	var order string
	if err := decode("sort.order", sort["order"], &order, false); err != nil {
		return err
	}
	f.Descending = order == "desc"
	return decode("sort.fields", sort["fields"], &f.Sort, true)
}

func readSearch(f *NodeFilter, value json.RawMessage) error {
	var search map[string]json.RawMessage
	if err := decode("search", value, &search, true); err != nil || isNull(value) {
		return err
	}
	if err := decode("search.negation", search["negation"], &f.Not, false); err != nil {
		return err
	}
	return decode("search.value", search["value"], &f.Search, true)
}

// check validates the parts of the filter that don't depend on which nodes exist.
func (f *NodeFilter) check() error {
	if wrong := unknownColumns(f.Select); len(wrong) > 0 {
		e := errcode.New(errcode.BadSelect, strings.Join(wrong, ", "))
		e.Remedy = strings.Join(columns, ", ")
		return e
	}
	switch f.Type {
	case "", "all", typeMaster, typeWorker:
	default:
		return errcode.New(errcode.BadNodeType, nil)
	}
	if wrong := unknownColumns(f.Sort); len(wrong) > 0 {
		e := errcode.New(errcode.BadSortField, nil)
		e.Remedy = "Allowed sort fields: " + strings.Join(columns, ", ") + ". Wrong fields: " + strings.Join(wrong, ", ")
		return e
	}
	if f.Offset < 0 {
		return errcode.New(errcode.BadOffset, nil)
	}
	return nil
}

// unknownColumns returns the names that aren't columns, without duplicates.
func unknownColumns(names []string) (wrong []string) {
	for _, name := range names {
		if !slices.Contains(columns, name) && !slices.Contains(wrong, name) {
			wrong = append(wrong, name)
		}
	}
	return wrong
}

// JSON encodes the filter as an argument of get_nodes.
func (f NodeFilter) JSON() ([]byte, error) {
	type sort struct {
		Fields []string `json:"fields"`
		Order  string   `json:"order"`
	}
	type search struct {
		Value    string `json:"value"`
		Negation bool   `json:"negation"`
	}
	a := struct {
		Names    []string `json:"filter_node"`
		Offset   int      `json:"offset"`
		Limit    *int     `json:"limit"`
		Sort     *sort    `json:"sort"`
		Search   *search  `json:"search"`
		Select   []string `json:"select"`
		Type     string   `json:"filter_type"`
		Distinct bool     `json:"distinct"`
	}{Names: f.Names, Offset: f.Offset, Select: f.Select, Type: f.Type, Distinct: f.Distinct}
	if f.Type == "" {
		a.Type = "all"
	}
	if f.Limit != 0 {
		a.Limit = &f.Limit
	}
	if f.Sort != nil {
		a.Sort = &sort{f.Sort, "asc"}
		if f.Descending {
			a.Sort.Order = "desc"
		}
	}
	if f.Search != "" {
		a.Search = &search{f.Search, f.Not}
	}
	var b bytes.Buffer
	err := json.NewEncoder(&b).Encode(a)
	return bytes.TrimSpace(b.Bytes()), err
}
