package query

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
)

// sortKey returns the values of the sort fields of item, or nil if one is missing.
func sortKey(item any, fields []string) []any {
	if len(fields) == 0 {
		return []any{item}
	}
	key := make([]any, len(fields))
	for i, name := range fields {
		value := item
		for part := range strings.SplitSeq(name, ".") {
			object, ok := value.(map[string]any)
			if !ok || object[part] == nil {
				return nil
			}
			value = object[part]
		}
		key[i] = value
	}
	return key
}

// sortOrder returns the indices of the sort keys in sorted order. As in Wazuh,
// comparison ignores case, unless the items are plain strings rather than objects.
//
// If a key is missing or the keys differ in type, no real sort takes place: items
// without a key move to the front (to the back if descending), and the rest keep their
// order.
func sortOrder(keys [][]any, by *Sort) []int {
	descending := by.descending()
	order := make([]int, len(keys))
	for i := range order {
		order[i] = i
	}
	if !canCompare(keys) {
		slices.SortStableFunc(order, func(a, b int) int {
			c := cmp.Compare(presence(keys[a]), presence(keys[b]))
			if descending {
				return -c
			}
			return c
		})
		return order
	}
	for _, key := range keys {
		for i, v := range key {
			key[i] = sortValue(v, len(by.Fields) > 0)
		}
	}
	slices.SortStableFunc(order, func(a, b int) int {
		for i := range keys[a] {
			c := compareLeaves(keys[a][i], keys[b][i])
			if descending {
				c = -c
			}
			if c != 0 {
				return c
			}
		}
		return 0
	})
	return order
}

func presence(key []any) int {
	if key == nil {
		return 0
	}
	return 1
}

// canCompare reports whether no key is missing and each field has the same type in
// all keys. Objects can't be compared.
func canCompare(keys [][]any) bool {
	for _, key := range keys {
		if key == nil {
			return false
		}
		for j := range key {
			if kindOf(key[j]) == kindOther || kindOf(key[j]) != kindOf(keys[0][j]) {
				return false
			}
		}
	}
	return true
}

const (
	kindOther = iota
	kindText
	kindNumber
	kindBool
	kindList
)

func kindOf(v any) int {
	switch v.(type) {
	case string:
		return kindText
	case json.Number:
		return kindNumber
	case bool:
		return kindBool
	case []any:
		return kindList
	}
	return kindOther
}

// sortValue converts v to a number, a string or a list of them for compareLeaves. If fold
// is set, a string outside a list is in lower case.
func sortValue(v any, fold bool) any {
	if list, ok := v.([]any); ok {
		converted := make([]any, len(list))
		for i, inner := range list {
			converted[i] = sortValue(inner, false)
		}
		return converted
	}
	if n, ok := v.(json.Number); ok {
		parsed, _ := parseNumber(n.String()) // always a number; overflow yields an infinity
		return parsed
	}
	if fold {
		return strings.ToLower(leafText(v))
	}
	return leafText(v)
}

// compareLeaves compares two results of sortValue that have the same type.
func compareLeaves(a, b any) int {
	if x, ok := a.([]any); ok {
		y, _ := b.([]any)
		return slices.CompareFunc(x, y, compareLeaves)
	}
	if x, ok := a.(number); ok {
		y, _ := b.(number)
		return x.compare(y)
	}
	x, _ := a.(string)
	y, _ := b.(string)
	return cmp.Compare(x, y)
}
