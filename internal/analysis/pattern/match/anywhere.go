package match

import "testudo/internal/platform/fold"

// anywhere searches a text for a few fixed strings (literals) in one pass. It keeps a
// bitmap with the hash of each literal's first two bytes, and compares literals only at
// positions where the text has such a pair.
type anywhere struct {
	pairs    [pairBits / 64]uint64
	literals []string
	starts   []uint16 // for each literal, the hash of its first two bytes
}

const pairBits = 1 << 10

// minAnywhere is the minimum number of literals for which an [anywhere] is faster than
// searching for each literal separately.
const minAnywhere = 3

// newAnywhere returns a searcher for the literals. It returns nil if there are too few of
// them or one is shorter than two bytes.
func newAnywhere(literals []string) *anywhere {
	if len(literals) < minAnywhere {
		return nil
	}
	a := &anywhere{literals: literals}
	for _, l := range literals {
		if len(l) < 2 {
			return nil
		}
		h := smallHash(l[0], l[1])
		a.pairs[h/64] |= 1 << (h % 64)
		a.starts = append(a.starts, uint16(h))
	}
	return a
}

// smallHash returns a case-insensitive hash of two bytes.
func smallHash(a, b byte) uint32 {
	return (uint32(a|0x20)*37 ^ uint32(b|0x20)) % pairBits
}

// in reports whether text contains one of the literals, ignoring ASCII case.
func (a *anywhere) in(text string) bool {
	for i := 1; i < len(text); i++ {
		h := smallHash(text[i-1], text[i])
		if a.pairs[h/64]>>(h%64)&1 == 0 {
			continue
		}
		for k, l := range a.literals {
			if a.starts[k] == uint16(h) && fold.HasPrefix(text[i-1:], l) {
				return true
			}
		}
	}
	return false
}
