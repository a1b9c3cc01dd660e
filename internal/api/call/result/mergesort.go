package result

import (
	"bytes"
	"cmp"
	"encoding/json"
	"math"
	"math/big"
	"slices"
	"strconv"
	"strings"
)

// ordering compares affected items as a result's SortFields, SortCasting and
// SortAscending specify.
type ordering struct {
	fields []sortField
	whole  bool // there are no sort fields, so compare the items as whole values
}

type sortField struct {
	path      []string
	casting   string
	ascending bool
}

// newOrdering builds the ordering from the result's SortFields, SortCasting and
// SortAscending. If these lists differ in length, the shortest decides how many fields
// are compared.
func newOrdering(a *Affected) ordering {
	names := a.SortFields
	o := ordering{whole: names == nil}
	if o.whole {
		names = []string{""}
	}
	casting, ascending := a.casting(), a.ascending()
	for i := range min(len(names), len(casting), len(ascending)) {
		o.fields = append(o.fields, sortField{strings.Split(names[i], "."), casting[i], ascending[i]})
	}
	return o
}

// merge merges two sorted lists. Of two equal items, the one from the first list comes
// first. It returns an error if an item can't be compared.
func (o ordering) merge(a, b []json.RawMessage) ([]json.RawMessage, error) {
	merged := make([]json.RawMessage, 0, len(a)+len(b))
	left, right := cursor{list: a}, cursor{list: b}
	for len(left.list) > 0 && len(right.list) > 0 {
		keysLeft, err := left.keysBy(o)
		if err != nil {
			return nil, err
		}
		keysRight, err := right.keysBy(o)
		if err != nil {
			return nil, err
		}
		if o.compare(keysLeft, keysRight) <= 0 {
			merged = append(merged, left.take())
		} else {
			merged = append(merged, right.take())
		}
	}
	return append(append(merged, left.list...), right.list...), nil
}

// Sort puts the items in the order that SortFields, SortCasting and SortAscending
// specify. Equal items keep their order. It returns an error if an item can't be
// compared.
func (a *Affected) Sort() error {
	type keyed struct {
		item json.RawMessage
		keys []sortKey
	}
	o := newOrdering(a)
	list := make([]keyed, len(a.Items))
	for i, item := range a.Items {
		keys, err := o.keys(item)
		if err != nil {
			return err
		}
		list[i] = keyed{item, keys}
	}
	slices.SortStableFunc(list, func(x, y keyed) int { return o.compare(x.keys, y.keys) })
	for i := range list {
		a.Items[i] = list[i].item
	}
	return nil
}

// cursor holds the remaining items of a list and caches the sort keys of the first
// item.
type cursor struct {
	list []json.RawMessage
	keys []sortKey
}

func (h *cursor) keysBy(o ordering) (keys []sortKey, err error) {
	if h.keys == nil {
		h.keys, err = o.keys(h.list[0])
	}
	return h.keys, err
}

func (h *cursor) take() json.RawMessage {
	first := h.list[0]
	h.list, h.keys = h.list[1:], nil
	return first
}

// sortKey is the value of one sort field: null, a number or a string.
type sortKey struct {
	null   bool
	number *big.Float // an integer that a float64 can't hold exactly; nil otherwise
	small  float64
	text   string
}

// float returns the key's numeric value as a big.Float.
func (k sortKey) float() *big.Float {
	if k.number == nil {
		return big.NewFloat(k.small)
	}
	return k.number
}

func (o ordering) keys(item json.RawMessage) ([]sortKey, error) {
	keys := make([]sortKey, len(o.fields))
	for i, f := range o.fields {
		value := item
		if !o.whole {
			value = lookUp(item, f.path)
		}
		if value == nil && len(f.path) > 1 { // some items use the literal key "a.b" instead of nesting
			value = lookUp(item, []string{strings.Join(f.path, ".")})
		}
		var err error
		if keys[i], err = f.cast(value); err != nil {
			return nil, err
		}
	}
	return keys, nil
}

// cast converts v to a sort key of the field's type. Wazuh accepts any Python type name
// here; we support "int", "float" and "str".
func (f sortField) cast(v json.RawMessage) (sortKey, error) {
	k := kind(v)
	switch {
	case k == 'n':
		return sortKey{null: true}, nil
	case f.casting == "str" && k == '"':
		s, err := decodeString(v)
		return sortKey{text: s}, err
	case f.casting == "str":
		return sortKey{text: compact(v)}, nil
	case f.casting != "int" && f.casting != "float":
		return sortKey{}, undecodable("sort_casting %.40q does not exist", f.casting)
	}
	key, ok := number(v, k, f.casting == "int")
	if !ok {
		return sortKey{}, undecodable("%.40q cannot be compared as %s", v, f.casting)
	}
	return key, nil
}

// compact returns v without insignificant white space.
func compact(v json.RawMessage) string {
	var b bytes.Buffer
	if json.Compact(&b, v) != nil {
		return string(v)
	}
	return b.String()
}

// number converts a number, a boolean or a numeric string to a sort key. k is kind(v).
func number(v json.RawMessage, k byte, whole bool) (key sortKey, ok bool) {
	switch k {
	case 't':
		return sortKey{small: 1}, true
	case 'f':
		return sortKey{}, true
	case '0':
		return parseNumber(string(v), whole, false)
	case '"':
		if s, err := decodeString(v); err == nil {
			return parseNumber(strings.TrimSpace(s), whole, true)
		}
	}
	return sortKey{}, false
}

// parseNumber parses s as a sort key. If the parameter "whole" is set, it behaves like
// Python's int(): it truncates the fraction of a JSON number, and rejects a fraction in
// a string.
func parseNumber(s string, whole, isText bool) (key sortKey, ok bool) {
	if whole {
		if key, ok = wholeNumber(s); ok || isText {
			return key, ok
		}
	}
	f, err := strconv.ParseFloat(s, 64)
	if err != nil || math.IsNaN(f) {
		return sortKey{}, false
	}
	if whole {
		f = math.Trunc(f)
	}
	return sortKey{small: f}, true
}

// maxNumber is the maximum number of digits in an integer sort key. maxSmall is the
// number of digits up to which a float64 represents every integer exactly.
const (
	maxNumber = 4300
	maxSmall  = 15
)

func wholeNumber(s string) (key sortKey, ok bool) {
	if len(s) <= maxSmall {
		n, err := strconv.ParseInt(s, 10, 64)
		return sortKey{small: float64(n)}, err == nil
	}
	if len(s) > maxNumber {
		return sortKey{}, false
	}
	n, ok := new(big.Int).SetString(s, 10)
	if !ok {
		return sortKey{}, false
	}
	return sortKey{number: new(big.Float).SetInt(n)}, true
}

func (o ordering) compare(a, b []sortKey) int {
	for i, f := range o.fields {
		if c := f.compare(a[i], b[i]); c != 0 {
			return c
		}
	}
	return 0
}

// compare orders two keys. Null comes first in both directions.
func (f sortField) compare(a, b sortKey) int {
	switch {
	case a.null && b.null:
		return 0
	case a.null:
		return -1
	case b.null:
		return 1
	}
	c := cmp.Compare(a.text, b.text)
	switch {
	case a.number != nil || b.number != nil:
		c = a.float().Cmp(b.float())
	case f.casting != "str":
		c = cmp.Compare(a.small, b.small)
	}
	if !f.ascending {
		c = -c
	}
	return c
}
