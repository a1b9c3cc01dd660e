package match

import "testudo/internal/platform/fold"

// stepKind is the type of a step.
type stepKind uint8

const (
	stepEnd    stepKind = iota // past the last item
	stepMark                   // a group's parenthesis; if compared with the text, both kinds match '('
	stepLetter                 // a literal character
	stepOne                    // a class without a quantifier
	stepPlus                   // a class with +
	stepStar                   // a class with *
)

// step is the compiled form of an item, which is one element of a pattern: a character,
// class, quantifier or parenthesis. Step i belongs to item i. A quantifier is folded
// into the step of its class, so its own step is never executed.
type step struct {
	kind   stepKind
	letter letter // the literal character that the step accepts
	class  class  // the class that the step accepts, if it has no literal character
	tail   bool   // the class is the last item, or is followed by just one item that isn't a class

	mark int32 // index of the parenthesis here or right after the quantifier; -1 if none

	// For a class with a quantifier, these fields describe the item that follows it.
	open       bool   // no item follows: the repetition ends the pattern
	nextClass  class  // the next item's character class; 0 if it isn't a class
	nextLetter letter // the next item's literal character, or noLetter
	to         int32  // index of the step to run after the next item has matched a character
	until      int32  // the only character that can end the repetition; -1 if there are several

	// These fields decide the result if the text runs out at this step.
	ends          [2]bool // the remaining items can match ""; [0] outside a repetition, [1] inside
	endsCapturing [2]bool // like ends, for a search that captures groups
	endMark       int32   // index of the parenthesis to place at the end of the text; -1 if none
}

// letter is a literal character, prepared for case-insensitive comparison.
type letter struct {
	value uint16 // the character in lower case; a value above 255 matches nothing
	bits  uint8  // ORed into the input to lower its case: 0x20 for letters, otherwise 0
}

var noLetter = letter{value: 256}

func (l letter) is(c byte) bool { return uint16(c|l.bits) == l.value }

func letterOf(c byte) letter {
	if fold.IsLetter(c) {
		return letter{uint16(c), 'a' - 'A'}
	}
	return letter{uint16(c), 0}
}

// accepts reports whether the step matches c.
func (s *step) accepts(c byte) bool { return classBits[c]&s.class != 0 || s.letter.is(c) }

// findFixedText sets a.prefix and a.needle, which speed up searching.
func (a *alternative) findFixedText() {
	var prefix []byte
	for a.kind(len(prefix)) == letterItem {
		prefix = append(prefix, a.items[len(prefix)].letter)
	}
	a.prefix = string(prefix)
	if c, one := a.single(0); one && a.prefix == "" {
		a.prefix = string([]byte{c})
	}
	switch {
	case a.prefix != "":
		a.needle = fold.NewNeedle(a.prefix)
	case !a.start:
		a.needle = fold.NewNeedle(a.literal())
	}
}

// compile translates a.items into a.steps.
func (a *alternative) compile() {
	a.steps = make([]step, len(a.items)+1)
	marks := int32(0)
	for i := range a.steps {
		s := &a.steps[i]
		s.letter, s.nextLetter = noLetter, noLetter
		s.mark, s.endMark, s.until = -1, -1, -1
		s.setEnds(a, i, marks)
		if i == len(a.items) {
			continue
		}
		it := a.items[i]
		s.class = it.class
		if it.kind != classItem {
			s.letter = letterOf(it.letter)
		}
		switch it.kind {
		case letterItem:
			s.kind = stepLetter
		case markItem:
			s.kind = stepMark
			s.mark = marks
			marks++
		case classItem:
			s.kind = stepOne
			s.tail = i+1 == len(a.items) || i+2 == len(a.items) && a.items[i+1].kind != classItem
			if i+1 < len(a.items) && a.items[i+1].isQuantifier() {
				s.setRepeat(a, i+1, marks)
			}
		}
	}
}

// setRepeat sets up the step of a class that has a quantifier. The parameter at is the
// quantifier's index in a.items, and mark is the number of the next parenthesis.
func (s *step) setRepeat(a *alternative, at int, mark int32) {
	s.kind = stepPlus
	if a.items[at].kind == starItem {
		s.kind = stepStar
	}
	next := at + 1
	if a.kind(next) == markItem {
		s.mark = mark
		next++
	}
	if next == len(a.items) {
		s.open = true
		return
	}
	if a.items[next].kind == classItem {
		s.nextClass = a.items[next].class
	} else {
		s.nextLetter = letterOf(a.items[next].letter)
	}
	s.to = int32(next)
	if next+1 == len(a.items) || !a.items[next+1].isQuantifier() {
		s.to++ // skip the next item: it has no quantifier, so it has already matched
	}
	s.setUntil()
}

// setUntil sets s.until if only one character can end the repetition.
func (s *step) setUntil() {
	for c := range 256 {
		if s.class.accepts(byte(c)) && !s.nextAccepts(byte(c)) {
			continue
		}
		if s.until >= 0 {
			s.until = -1
			return
		}
		s.until = int32(c)
	}
}

// nextAccepts reports whether the item after a repetition matches c.
func (s *step) nextAccepts(c byte) bool { return classBits[c]&s.nextClass != 0 || s.nextLetter.is(c) }

// noItem is the kind that alternative.kind returns for an index past the last item.
const noItem itemKind = 255

func (a *alternative) kind(i int) itemKind {
	if i >= len(a.items) {
		return noItem
	}
	return a.items[i].kind
}

// setEnds precomputes whether the alternative matches if the text ends at item i.
// mark is the number of the next parenthesis.
func (s *step) setEnds(a *alternative, i int, mark int32) {
	s.ends = [2]bool{a.canEnd(i, false), a.canEnd(i, true)}
	for a.kind(i) == classItem && a.kind(i+1) == starItem {
		i += 2
	}
	s.endsCapturing = [2]bool{a.canEnd(i, false), a.canEnd(i, true)}
	if a.kind(i) == markItem {
		s.endMark = mark
	}
}

// canEnd reports whether the items from index i on can match the empty string. Like
// Wazuh, it runs a fixed series of checks without backtracking, so it wrongly returns
// false for some patterns.
func (a *alternative) canEnd(i int, repeating bool) bool {
	skip := func(kinds ...itemKind) bool {
		for _, k := range kinds {
			if a.kind(i) == k {
				i++
				return true
			}
		}
		return false
	}
	atEnd := func() bool {
		skip(markItem)
		return i >= len(a.items)
	}
	return atEnd() ||
		repeating && skip(classItem) && skip(plusItem, starItem) &&
			(atEnd() || skip(classItem) && skip(starItem) && atEnd()) ||
		skip(classItem) && skip(starItem) && atEnd()
}
