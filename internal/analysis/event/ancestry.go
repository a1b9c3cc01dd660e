package event

import (
	"iter"
	"strings"
)

// Ancestry holds the paths of the programs of a Linux process and its known ancestors, oldest first.
// Each path ends with a zero byte, which no path can contain.
type Ancestry string

// With returns a copy of the ancestry with one more path.
func (a Ancestry) With(path string) Ancestry { return a + Ancestry(path) + "\x00" }

// Paths returns the paths, oldest first.
func (a Ancestry) Paths() iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := string(a); rest != ""; {
			var path string
			path, rest, _ = strings.Cut(rest, "\x00")
			if !yield(path) {
				return
			}
		}
	}
}

// Has reports whether a path is one of the ancestry's.
func (a Ancestry) Has(path string) bool {
	for known := range a.Paths() {
		if known == path {
			return true
		}
	}
	return false
}
