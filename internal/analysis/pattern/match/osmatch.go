package match

import (
	"slices"
	"strings"

	"testudo/internal/platform/fold"
)

// osMatch is a compiled OS_Match pattern: a list of alternatives, one of which must
// match.
type osMatch struct {
	pieces   []piece
	list     shortlist
	negate   bool // a leading ! inverts the result
	literals []string
}

// piece is one alternative of an OS_Match pattern: a lower-case string with optional
// anchors.
type piece struct {
	text       string
	start, end bool
	needle     fold.Needle
}

func compileOSMatch(pattern string) *osMatch {
	m := new(osMatch)
	pattern, m.negate = strings.CutPrefix(pattern, "!")
	unanchored := 0
	for text := range strings.SplitSeq(fold.ToLower(pattern), "|") {
		var p piece
		p.text, p.start = strings.CutPrefix(text, "^")
		p.text, p.end = strings.CutSuffix(p.text, "$")
		p.needle = fold.NewNeedle(p.text)
		m.pieces = append(m.pieces, p)
		m.literals = append(m.literals, p.text)
		if !p.start && !p.end {
			unanchored++
		}
	}
	m.list.prepare(m.literals, unanchored)
	isShort := func(l string) bool { return fold.Literal(l) != l || l == "" }
	if m.negate || slices.ContainsFunc(m.literals, isShort) {
		m.literals = nil
	}
	return m
}

// Needs implements program.
func (m *osMatch) Needs() [][]string {
	if m.literals == nil {
		return nil
	}
	return [][]string{m.literals}
}

// Match implements program.
func (m *osMatch) Match(text string) bool {
	if !m.list.pays(text) {
		return m.fits(text, m.list.all) != m.negate
	}
	found := m.list.scan(text)
	defer m.list.release(found)
	return m.fits(text, found.members) != m.negate
}

// fits reports whether one of some pieces matches text.
func (m *osMatch) fits(text string, pieces []int32) bool {
	for _, i := range pieces {
		if m.pieces[i].fits(text) {
			return true
		}
	}
	return false
}

// End implements program.
func (m *osMatch) End(text string, _ *Meter) (end int, ok bool) { return len(text) - 1, m.Match(text) }

// Find implements program.
func (m *osMatch) Find(text string, groups []string, _ *Meter) (end int, found []string, ok bool) {
	return len(text) - 1, groups, m.Match(text)
}

func (p *piece) fits(text string) bool {
	switch {
	case p.start && p.end:
		return fold.Equal(text, p.text)
	case p.start:
		return fold.HasPrefix(text, p.text)
	case p.end:
		return fold.HasSuffix(text, p.text)
	}
	return p.needle.In(text)
}
