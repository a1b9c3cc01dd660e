// Package stats computes quantiles and converts units for the measurements of the lab
// tools.
package stats

import (
	"cmp"
	"slices"
	"time"
)

// Quantiles returns a function that gives the q-quantile of samples, without
// interpolation: 0.5 is the upper median, 1 the maximum. Without samples it gives zero.
func Quantiles[T cmp.Ordered](samples []T) func(q float64) T {
	sorted := slices.Sorted(slices.Values(samples))
	return func(q float64) (value T) {
		if len(sorted) == 0 {
			return value
		}
		return sorted[min(int(q*float64(len(sorted))), len(sorted)-1)]
	}
}

// Milliseconds returns d in milliseconds, rounded to two decimals.
func Milliseconds(d time.Duration) float64 {
	return float64(d.Round(10*time.Microsecond)) / float64(time.Millisecond)
}
