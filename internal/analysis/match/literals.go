package match

import (
	"slices"

	"testudo/internal/analysis/fold"
)

// maxNeeds is the maximum number of lists that Needs returns.
const maxNeeds = 4

// Needs implements program. A matching text must contain all the literals of some
// alternative. So list n holds each alternative's nth literal, or its last one if it
// has fewer than n.
func (r *osRegex) Needs() [][]string {
	needs, count := make([][]string, maxNeeds), 0
	for i := range r.alternatives {
		var literals []string
		for _, text := range r.alternatives[i].texts() {
			if literal := fold.Literal(text); literal != "" {
				literals = append(literals, literal)
			}
		}
		if literals == nil {
			return nil
		}
		count = max(count, len(literals))
		for n := range needs {
			needs[n] = append(needs[n], literals[min(n, len(literals)-1)])
		}
	}
	return needs[:min(count, maxNeeds)]
}

// literal returns the rarest string that every match contains, or "".
func (a *alternative) literal() string { return a.texts()[0] }

// texts returns strings that every match contains, rarest first. The result is never
// empty but may hold just "". This relies on two properties of alternative.run: an item
// without a quantifier consumes exactly one character, and a match can skip only
// classes and the pattern's final letter.
func (a *alternative) texts() []string {
	var texts []string
	var run []byte
	for i := range a.lastNeeded() + 1 {
		c, one := a.single(i)
		switch {
		case one:
			run = append(run, c)
		case a.items[i].kind == markItem && (i == 0 || a.items[i-1].kind != markItem):
		// A single parenthesis consumes nothing, so the string continues.
		case len(run) > 0:
			texts, run = append(texts, string(run)), run[:0]
		}
	}
	texts = append(texts, string(run))
	slices.SortStableFunc(texts, func(a, b string) int { return fold.Rarity(b) - fold.Rarity(a) })
	return texts
}

// lastNeeded returns the index of the last literal character that every match must
// contain, or -1. The pattern's final item doesn't count if it follows a class, because
// a match can skip it.
func (a *alternative) lastNeeded() int {
	last := len(a.items) - 1
	if last > 0 && a.items[last-1].kind == classItem {
		last--
	}
	for last >= 0 && a.items[last].kind != letterItem {
		last--
	}
	return last
}

// single returns the character that item i matches, if it matches exactly one fixed
// character.
func (a *alternative) single(i int) (byte, bool) {
	if i >= len(a.items) {
		return 0, false
	}
	switch it := a.items[i]; {
	case it.kind == letterItem:
		return it.letter, true
	case it.kind == classItem && (i+1 == len(a.items) || !a.items[i+1].isQuantifier()):
		c, ok := onlyCharacter[it.class]
		return c, ok
	}
	return 0, false
}
