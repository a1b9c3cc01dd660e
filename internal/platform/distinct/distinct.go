// Package distinct keeps short lists free of repeats, in the order of insertion.
package distinct

import "slices"

// Append appends the values that list doesn't have yet.
func Append[T comparable](list []T, values ...T) []T {
	for _, v := range values {
		if !slices.Contains(list, v) {
			list = append(list, v)
		}
	}
	return list
}
