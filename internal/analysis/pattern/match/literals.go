package match

import (
	"slices"
	"strings"

	"testudo/internal/platform/fold"
)

// maxNeeds is the maximum number of lists that Needs returns.
const maxNeeds = 4

// Needs returns lists of strings such that every matching text contains at least one
// string from each list (see [Pattern.Needs]).
//
// A text that matches an alternative of the pattern contains all of that alternative's
// literals, so any one of them can stand for it in a list. List n takes the nth literal
// of each alternative, or the last one if there are fewer.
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

// maxCompared bounds the texts that requiredText looks for in all alternatives.
const maxCompared = 4

// requiredText returns a rare text that every match contains, or "". It is for patterns that begin
// with classes, as time stamps do, because these get far in many logs before they fail.
func (r *osRegex) requiredText() string {
	first := &r.alternatives[0]
	if first.prefix != "" || len(r.alternatives) == 1 && !first.start { // alternative.possible already searches for a literal
		return ""
	}
	common := first.texts()
	common = common[:min(len(common), maxCompared)]
	for i := 1; i < len(r.alternatives) && len(common) > 0; i++ {
		texts := r.alternatives[i].texts()
		common = slices.DeleteFunc(common, func(wanted string) bool {
			return !slices.ContainsFunc(texts, func(text string) bool { return strings.Contains(text, wanted) })
		})
	}
	if len(common) == 0 || fold.Rarity(common[0]) < fold.Rarity("%") {
		return ""
	}
	return common[0]
}

// isFixed reports whether the alternative is a fixed string, which is then its prefix.
func (a *alternative) isFixed() bool {
	return len(a.prefix) == len(a.items) && a.kind(0) == letterItem
}

// literal returns a fixed string that every matching text contains, or "". If there are
// several, it picks the one that is least likely to occur in a log.
func (a *alternative) literal() string { return a.texts()[0] }

// texts returns the fixed strings that every matching text contains, rarest first. If
// there are none, it returns a list with one empty string.
//
// It relies on two properties of the matcher, alternative.run. First, an item without a
// quantifier consumes exactly one character. Second, the only items that a match can
// skip are character classes and the pattern's final literal character.
func (a *alternative) texts() []string {
	var texts []string
	var run []byte
	for i := range a.lastNeeded() + 1 {
		c, one := a.single(i)
		switch {
		case one:
			run = append(run, c)
		case a.items[i].kind == markItem && (i == 0 || a.items[i-1].kind != markItem):
		// A lone parenthesis consumes no input, so it doesn't end the current string.
		case len(run) > 0:
			texts, run = append(texts, string(run)), run[:0]
		}
	}
	texts = append(texts, string(run))
	slices.SortStableFunc(texts, func(a, b string) int { return fold.Rarity(b) - fold.Rarity(a) })
	return texts
}

// lastNeeded returns the index in a.items of the last literal character that every
// matching text must contain, or -1. It ignores the pattern's final item if that
// follows a character class, because the matcher can skip such an item.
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
