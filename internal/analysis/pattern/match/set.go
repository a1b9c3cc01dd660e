package match

// Set is a reusable set of small numbers: the literals that Scanner.Scan found.
// Its zero value is empty.
type Set struct {
	words   []uint64
	members []int32
}

// Has reports whether i is in the set.
func (s *Set) Has(i int) bool {
	word := i >> 6
	return word < len(s.words) && s.words[word]>>(i&63)&1 != 0
}

// Members returns the members in no particular order. They are valid until the
// next scan.
func (s *Set) Members() []int32 { return s.members }

// reset empties the set and makes room for numbers below n.
func (s *Set) reset(n int) {
	for _, i := range s.members {
		s.words[i>>6] = 0
	}
	s.members = s.members[:0]
	if need := (n + 63) / 64; len(s.words) < need {
		s.words = make([]uint64, need)
	}
}

// add adds i, which must not be a member yet and must be below the n passed to reset.
func (s *Set) add(i int32) {
	s.words[i>>6] |= 1 << (i & 63)
	s.members = append(s.members, i)
}
