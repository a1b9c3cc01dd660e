package pcre

import (
	"cmp"
	"slices"
	"sort"

	"testudo/internal/platform/fold"
)

// Limits on the literals extracted from a pattern.
const (
	maxTexts   = 32   // maximum number of strings in required.exact
	maxJoined  = 1024 // a string of this length isn't extended
	maxLists   = 4    // maximum number of lists that required.lists returns
	maxMembers = 6    // largest character class that is expanded into one literal per character
)

// required describes the literals that any match of a subpattern must contain. All strings
// are in lower case.
type required struct {
	exact []string   // if not nil, every match is one of these strings
	some  [][]string // every match contains a string from each of these lists
}

// lists returns lists of strings, the most selective list first. Every match contains
// at least one string from each list. A list is only as selective as its most common
// string. If two lists are equally selective, the shorter one comes first.
func (n required) lists() [][]string {
	lists := append(slices.Clone(n.some), n.exact)
	lists = slices.DeleteFunc(lists, func(texts []string) bool { return rarity(texts) == 0 })
	slices.SortStableFunc(lists, func(a, b []string) int { return cmp.Or(rarity(b)-rarity(a), len(a)-len(b)) })
	return lists[:min(len(lists), maxLists)]
}

// texts returns the first list of n.lists, which is the most selective one. It returns nil
// if no literal is known to be required.
func (n required) texts() []string {
	if lists := n.lists(); len(lists) > 0 {
		return lists[0]
	}
	return nil
}

// rarity returns the lowest fold.Rarity score among texts, or 0 for an empty list.
func rarity(texts []string) int {
	if len(texts) == 0 {
		return 0
	}
	lowest := fold.Rarity(texts[0])
	for _, t := range texts[1:] {
		lowest = min(lowest, fold.Rarity(t))
	}
	return lowest
}

// needs returns the lists of literals that are selective enough to search for.
func (n *node) needs() (needs [][]string) {
	for _, texts := range n.needed(maxMembers).lists() {
		if literals := literalsOf(texts); literals != nil {
			needs = append(needs, literals)
		}
	}
	return needs
}

// literalsOf converts texts that a pattern requires into strings to search logs for
// (see fold.Literal). It returns nil if any text is too common to be a useful filter.
func literalsOf(texts []string) []string {
	var literals []string
	seen := make(map[string]bool)
	for _, text := range texts {
		literal := fold.Literal(text)
		if literal == "" {
			return nil
		}
		if !seen[literal] {
			literals, seen[literal] = append(literals, literal), true
		}
	}
	return literals
}

// needed returns the literals that a match of n must contain. The argument "members" is
// the size of the largest character class that is expanded into one literal per
// character.
func (n *node) needed(members int) required {
	empty := required{exact: []string{""}}
	switch n.kind {
	case kindChar:
		return required{exact: []string{string([]byte{fold.Lower[n.char]})}}
	case kindSet:
		if n.wide == nil {
			return required{exact: n.set.lowerCased(members)}
		}
		texts := n.wide.texts(members)
		for i := range texts {
			texts[i] = fold.ToLower(texts[i])
		}
		sort.Strings(texts)
		return required{exact: slices.Compact(texts)}
	case kindSequence:
		return neededInSequence(n.subs, members)
	case kindChoice:
		return neededInChoice(n.subs, members)
	case kindIfCaptured, kindIfCalled, kindIfLook:
		return neededInChoice(n.subs[:2], members)
	case kindGroup, kindAtomic, kindScriptRun:
		return n.subs[0].needed(members)
	case kindRepeat:
		sub := n.subs[0].needed(members)
		switch {
		case n.min == 0:
			return required{}
		case n.min == 1 && n.max == 1:
			return sub
		default:
			return required{some: sub.lists()}
		}
	case kindLook:
		if !n.negative {
			return required{exact: empty.exact, some: n.subs[0].needed(members).lists()}
		}
	case kindFail, kindBackreference, kindCall, kindGrapheme:
		return required{}
	}
	return empty
}

// neededInSequence returns the literals that a sequence of nodes requires. It
// concatenates the exact strings of adjacent nodes, as long as that gives at most
// maxTexts combinations.
func neededInSequence(subs []*node, members int) required {
	exact := []string{""}
	var some [][]string
	complete := true
	for len(subs) > 0 {
		length, text := leadingText(subs)
		next := required{exact: []string{fold.ToLower(text.text)}}
		if length == 0 {
			next = subs[0].needed(members)
		}
		subs = subs[max(length, 1):]
		some = append(some, next.some...)
		if next.exact != nil && len(exact)*len(next.exact) <= maxTexts && len(exact[0]) < maxJoined {
			exact = join(exact, next.exact)
			continue
		}
		complete = false
		some = append(some, exact)
		exact = next.exact
		if exact == nil {
			exact = []string{""}
		}
	}
	if complete {
		return required{exact: exact, some: some}
	}
	return required{some: append(some, exact)}
}

// join returns every concatenation of a string in a with a string in b.
func join(a, b []string) []string {
	joined := make([]string, 0, len(a)*len(b))
	for _, x := range a {
		for _, y := range b {
			joined = append(joined, x+y)
		}
	}
	return joined
}

// neededInChoice returns the literals that a match of an alternation such as a|b must
// contain. It combines the literals of all the alternatives in subs.
func neededInChoice(subs []*node, members int) required {
	var all required
	var some []string
	isExact, isKnown := true, true
	for _, sub := range subs {
		next := sub.needed(members)
		isExact = isExact && next.exact != nil
		all.exact = append(all.exact, next.exact...)
		texts := next.texts()
		isKnown = isKnown && texts != nil
		some = append(some, texts...)
	}
	if !isExact || len(all.exact) > maxTexts {
		all.exact = nil
	}
	if isKnown {
		all.some = [][]string{some}
	}
	return all
}

// isZeroWidth reports whether n only tests the position.
func (n *node) isZeroWidth() bool {
	switch n.kind {
	case kindSequence, kindChoice, kindGroup:
		return !slices.ContainsFunc(n.subs, func(sub *node) bool { return !sub.isZeroWidth() })
	}
	return n.kind == kindEmpty || n.kind == kindAssertion || n.kind == kindLook
}

// isAnchored reports whether n can match only at the start of the text.
func (n *node) isAnchored() bool {
	switch n.kind {
	case kindAssertion:
		return n.assertion == textStart
	case kindSequence:
		for _, sub := range n.subs {
			if sub.isAnchored() {
				return true
			}
			if !sub.isZeroWidth() {
				return false
			}
		}
	case kindChoice:
		for _, sub := range n.subs {
			if !sub.isAnchored() {
				return false
			}
		}
		return true
	case kindGroup, kindAtomic:
		return n.subs[0].isAnchored()
	}
	return false
}
