package match

import (
	"cmp"
	"math"
	"math/bits"
	"slices"

	"testudo/internal/platform/fold"
)

// shortLiterals is the part of a [Scanner] for literals of fewer than four bytes. They are
// divided into at most 64 groups, each with a bit in a mask.
type shortLiterals struct {
	empty  []int32
	groups [][]shortLiteral
	single bool                     // all literals are one byte long
	masks  [256][keySize - 1]uint64 // by byte and offset: the groups with a literal that allows the byte there
}

type shortLiteral struct {
	fold.Needle
	id int32
}

// newShortLiterals picks the short ones from a Scanner's literals. It returns nil if there
// are none.
func newShortLiterals(literals []string) *shortLiterals {
	if !slices.ContainsFunc(literals, func(l string) bool { return len(l) < keySize }) {
		return nil
	}
	s := &shortLiterals{single: true}
	var all []shortLiteral
	for id, l := range literals {
		if l == "" {
			s.empty = append(s.empty, int32(id))
		} else if len(l) < keySize {
			all = append(all, shortLiteral{fold.NewNeedle(l), int32(id)})
			s.single = s.single && len(l) == 1
		}
	}
	slices.SortFunc(all, func(a, b shortLiteral) int { // similar literals share a group
		return cmp.Or(len(a.String())-len(b.String()), cmp.Compare(a.String(), b.String()))
	})
	s.groups = slices.Collect(slices.Chunk(all, len(all)/64+1))
	for i, group := range s.groups {
		for _, l := range group {
			for c := range s.masks {
				for offset := range s.masks[c] {
					if text := l.String(); offset >= len(text) || text[offset] == fold.Lower[c] {
						s.masks[c][offset] |= 1 << i
					}
				}
			}
		}
	}
	return s
}

// scan adds the literals that occur in text to found.
func (s *shortLiterals) scan(text string, found *Set) {
	for _, id := range s.empty {
		found.add(id)
	}
	if s.single {
		s.scanBytes(text, found)
		return
	}
	missing := uint64(math.MaxUint64) // groups with a literal that hasn't been found
	for at := 0; at < len(text); at++ {
		var hits uint64
		if at, hits = s.next(text, at, missing); hits == 0 {
			hits = s.masks[text[at]][0] & missing
		}
		for ; hits != 0; hits &= hits - 1 {
			if i := bits.TrailingZeros64(hits); checkGroup(s.groups[i], text[at:], found) {
				missing &^= 1 << i
			}
		}
	}
}

// bytesPerSearch is how many bytes a loop reads in the time that a search for one byte,
// with vector instructions, takes to start.
const bytesPerSearch = 16

// scanBytes is scan for literals of one byte.
func (s *shortLiterals) scanBytes(text string, found *Set) {
	groups := uint64(1)<<len(s.groups) - 1
	if len(text) < bytesPerSearch*len(s.groups) {
		groups = 0
		for _, c := range []byte(text) {
			groups |= s.masks[c][0]
		}
	}
	for ; groups != 0; groups &= groups - 1 {
		for _, l := range s.groups[bits.TrailingZeros64(groups)] {
			if l.In(text) {
				found.add(l.id)
			}
		}
	}
}

// next returns the first position from at on where the masks allow some of the groups, and
// these groups. It returns no groups at the last two positions.
func (s *shortLiterals) next(text string, at int, groups uint64) (pos int, hits uint64) {
	if at+2 >= len(text) {
		return at, 0
	}
	two := s.masks[text[at]][0] & s.masks[text[at+1]][1] & groups // groups whose first two bytes precede
	one := s.masks[text[at+1]][0] & groups
	for i, c := range []byte(text[at+2:]) {
		m := &s.masks[c]
		if two&m[2] != 0 {
			return at + i, two & m[2]
		}
		two, one = one&m[1], m[0]&groups
	}
	return len(text) - 2, 0
}

// checkGroup adds the literals that text starts with to found. It reports whether found
// now has the whole group.
func checkGroup(group []shortLiteral, text string, found *Set) (complete bool) {
	complete = true
	for i := range group {
		switch l := &group[i]; {
		case found.Has(int(l.id)):
		case fold.HasPrefix(text, l.String()):
			found.add(l.id)
		default:
			complete = false
		}
	}
	return complete
}
