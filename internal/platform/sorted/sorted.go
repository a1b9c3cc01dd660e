// Package sorted returns strings in ascending order. It uses [sort.Strings], which is compiled once,
// whereas Go compiles the twenty functions of [slices.Sort] again in every package that calls it.
package sorted

import (
	"iter"
	"slices"
	"sort"
)

// Keys returns the sorted keys of a map, or nil if it is empty.
func Keys[V any](m map[string]V) []string {
	if len(m) == 0 {
		return nil
	}
	keys := make([]string, 0, len(m))
	for key := range m {
		keys = append(keys, key)
	}
	sort.Strings(keys)
	return keys
}

// Strings returns the sorted values of a sequence, or nil if it is empty.
func Strings(values iter.Seq[string]) []string {
	list := slices.Collect(values)
	sort.Strings(list)
	return list
}
