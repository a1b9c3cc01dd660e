package match

import "pgregory.net/rapid"

// someText generates strings from a small alphabet with both letter cases and non-ASCII
// bytes, so that literals and patterns often match.
func someText(maxLength int) *rapid.Generator[string] {
	return rapid.Custom(func(t *rapid.T) string {
		return string(rapid.SliceOfN(rapid.SampledFrom([]byte("aAbB1 -(\xe4\xc4[{@`")), 0, maxLength).Draw(t, "bytes"))
	})
}
