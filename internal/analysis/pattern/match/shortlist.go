package match

import (
	"slices"
	"sync"
)

// shortlist finds the few alternatives of an OS_Match or OS_Regex pattern that can match a
// text, so that the cost of a search doesn't grow with their number.
type shortlist struct {
	all        []int32         // the index of each alternative
	unanchored int             // how many of them search the whole text
	scanner    func() *Scanner // builds the Scanner on first use; nil if there are too few alternatives
	sets       sync.Pool
}

// prepare takes, for each alternative, a literal that its matches contain.
func (l *shortlist) prepare(literals []string, unanchored int) {
	l.all, l.unanchored = make([]int32, len(literals)), unanchored
	for i := range l.all {
		l.all[i] = int32(i)
	}
	if unanchored >= 3 || len(literals) >= 12 {
		l.scanner = sync.OnceValue(func() *Scanner { return NewScanner(literals) })
	}
}

// pays reports whether scanning text is likely to be faster than trying each alternative.
// The costs are in nanoseconds.
func (l *shortlist) pays(text string) bool {
	return l.scanner != nil && 4*len(l.all)+l.unanchored*(12+len(text)/4) > 120+len(text)/2
}

// scan returns the alternatives whose literal is in text, in order. The caller passes the
// set to release.
func (l *shortlist) scan(text string) *Set {
	found, _ := l.sets.Get().(*Set)
	if found == nil {
		found = new(Set)
	}
	l.scanner().Scan(text, found)
	slices.Sort(found.members)
	return found
}

func (l *shortlist) release(found *Set) { l.sets.Put(found) }
