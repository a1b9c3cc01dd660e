package pcre

import (
	"cmp"
	"math/bits"
	"slices"
	"sort"
	"sync"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// set is a set of bytes.
type set [4]uint64

// Sets of bytes that the matchers need.
var (
	allBytes          = set{}.inverse()
	continuationBytes = set{2: allBytes[2]} // all but the first byte of a UTF-8 sequence
	digitSet          = digits.bytes()
	wordSet           = wordChars.bytes()
)

func (s *set) has(c byte) bool { return s[c>>6]>>(c&63)&1 != 0 }

func (s *set) add(c byte) { s[c>>6] |= 1 << (c & 63) }

func (s *set) size() int {
	return bits.OnesCount64(s[0]) + bits.OnesCount64(s[1]) + bits.OnesCount64(s[2]) + bits.OnesCount64(s[3])
}

func (s *set) addRange(from, to byte) {
	for c := int(from); c <= int(to); c++ {
		s.add(byte(c))
	}
}

func (s *set) addAll(other set) {
	for i := range s {
		s[i] |= other[i]
	}
}

func (s *set) overlaps(other set) bool {
	return s[0]&other[0]|s[1]&other[1]|s[2]&other[2]|s[3]&other[3] != 0
}

// inverse returns the bytes that aren't in s.
func (s set) inverse() set { return set{^s[0], ^s[1], ^s[2], ^s[3]} }

// lowerCased returns each distinct byte of s in lower case, or nil if there are more than
// limit.
func (s *set) lowerCased(limit int) (texts []string) {
	if s.size() > 2*limit {
		return nil
	}
	for c := range 256 {
		if s.has(byte(c)) && (fold.Lower[c] == byte(c) || !s.has(fold.Lower[c])) {
			texts = append(texts, string(fold.Lower[c:c+1]))
		}
	}
	if len(texts) > limit {
		return nil
	}
	return texts
}

// singleton returns the set of one byte. With ignoreCase, a lower-case letter brings its
// capital.
func singleton(c byte, ignoreCase bool) (s set) {
	s.add(c)
	if ignoreCase && fold.IsLetter(c) {
		s.add(c - 'a' + 'A')
	}
	return s
}

// span is a range of characters, including both ends.
type span struct{ from, to rune }

// runes is a set of characters. Its methods need it sorted, except for sorted itself.
type runes []span

// ranges returns a set built from pairs of characters, each giving the first and last
// of a range.
func ranges(pairs string) (s runes) {
	for ends := range slices.Chunk([]rune(pairs), 2) {
		s = append(s, span{ends[0], ends[1]})
	}
	return s.sorted()
}

// tables returns the characters of some Unicode tables.
func tables(all ...*unicode.RangeTable) (s runes) {
	add := func(from, to, stride rune) {
		for ; stride > 1 && from < to; from += stride {
			s = append(s, span{from, from})
		}
		s = append(s, span{from, to})
	}
	for _, t := range all {
		for _, r := range t.R16 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
		for _, r := range t.R32 {
			add(rune(r.Lo), rune(r.Hi), rune(r.Stride))
		}
	}
	return s.sorted()
}

// where returns the characters that pass a test. It takes some milliseconds.
func where(test func(rune) bool) (s runes) {
	for r := range unicode.MaxRune + 1 {
		if !test(r) {
			continue
		}
		if last := len(s) - 1; last >= 0 && s[last].to == r-1 {
			s[last].to = r
		} else {
			s = append(s, span{r, r})
		}
	}
	return s
}

// sorted sorts s in place, and merges the spans that touch.
func (s runes) sorted() runes {
	slices.SortFunc(s, func(a, b span) int { return cmp.Compare(a.from, b.from) })
	merged := s[:0]
	for _, next := range s {
		if last := len(merged) - 1; last >= 0 && next.from <= merged[last].to+1 {
			merged[last].to = max(merged[last].to, next.to)
		} else {
			merged = append(merged, next)
		}
	}
	return merged
}

func (s runes) with(other runes) runes { return slices.Concat(s, other).sorted() }

func (s runes) without(other runes) runes { return s.inverse().with(other).inverse() }

func (s runes) inverse() (others runes) {
	from := rune(0)
	for _, r := range s {
		if r.from > from {
			others = append(others, span{from, r.from - 1})
		}
		from = r.to + 1
	}
	if from <= unicode.MaxRune {
		others = append(others, span{from, unicode.MaxRune})
	}
	return others
}

func (s runes) has(r rune) bool {
	i := sort.Search(len(s), func(i int) bool { return s[i].to >= r })
	return i < len(s) && s[i].from <= r
}

// casedRunes returns the characters that have another case, in order.
var casedRunes = sync.OnceValue(func() (all []rune) {
	for r := range rune(unicode.CaseRanges[len(unicode.CaseRanges)-1].Hi + 1) {
		if unicode.SimpleFold(r) != r {
			all = append(all, r)
		}
	}
	return all
})

// folded returns s with the other cases of its letters: of all Unicode letters if
// anyScript is set, else of the ASCII letters.
func (s runes) folded(anyScript bool) runes {
	more := slices.Clone(s)
	for _, r := range s {
		if !anyScript {
			for c := max(r.from, 'A'); c <= min(r.to, 'z'); c++ {
				if fold.IsLetter(fold.Lower[c]) {
					more = append(more, span{c ^ 0x20, c ^ 0x20})
				}
			}
			continue
		}
		cased := casedRunes()
		for i, _ := slices.BinarySearch(cased, r.from); i < len(cased) && cased[i] <= r.to; i++ {
			for other := unicode.SimpleFold(cased[i]); other != cased[i]; other = unicode.SimpleFold(other) {
				more = append(more, span{other, other})
			}
		}
	}
	return more.sorted()
}

// bytes returns the characters below 256.
func (s runes) bytes() (b set) {
	for _, r := range s {
		if r.from <= 0xff {
			b.addRange(byte(r.from), byte(min(r.to, 0xff)))
		}
	}
	return b
}

// leadBytes returns the first bytes of the characters in UTF-8.
func (s runes) leadBytes() (b set) {
	lead := func(r rune) byte {
		if !utf8.ValidRune(r) {
			return 0xed // a surrogate
		}
		return string(r)[0]
	}
	for _, r := range s {
		b.addRange(lead(r.from), lead(r.to))
	}
	b[2] = 0
	return b
}

// texts returns each character in UTF-8, or nil if there are more than limit.
func (s runes) texts(limit int) (all []string) {
	for _, r := range s {
		for c := r.from; c <= r.to; c++ {
			if all = append(all, string(c)); len(all) > limit || !utf8.ValidRune(c) {
				return nil
			}
		}
	}
	return all
}
