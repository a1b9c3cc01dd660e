package match

import (
	"slices"

	"testudo/internal/analysis/fold"
)

// maxNeeds is the number of lists that Needs returns at most.
const maxNeeds = 4

// Needs implements program. List n has the nth literal of each alternative, or its
// last one.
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

// literal returns the rarest text that every match contains, "" if there is none.
func (a *alternative) literal() string { return a.texts()[0] }

// texts returns texts that every match contains, the rarest first; at least "". It
// relies on how the machine moves: an unquantified item takes exactly one character,
// and only classes and the very last letter can be passed over.
func (a *alternative) texts() []string {
	var texts []string
	var run []byte
	for i := range a.lastNeeded() + 1 {
		c, one := a.single(i)
		switch {
		case one:
			run = append(run, c)
		case a.items[i].kind == markItem && (i == 0 || a.items[i-1].kind != markItem):
		// A lone mark takes no character.
		case len(run) > 0:
			texts, run = append(texts, string(run)), run[:0]
		}
	}
	texts = append(texts, string(run))
	slices.SortStableFunc(texts, func(a, b string) int { return fold.Rarity(b) - fold.Rarity(a) })
	return texts
}

// lastNeeded returns the index of the last letter that a match must contain, -1
// if there is none. What follows a class at the very end can be passed over.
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

// single returns the only character that item i accepts, if it takes exactly one.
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
