package fleetapi

import "math/bits"

// valueOf returns the value of a key, after adding a zero value if it had none.
func valueOf[K comparable, V any](m map[K]*V, key K) *V {
	v := m[key]
	if v == nil {
		v = new(V)
		m[key] = v
	}
	return v
}

// tally counts distinct agents. All additions of one agent must come before those of the next.
type tally struct {
	agents int
	last   *host
}

// add counts an agent, and reports whether it is new.
func (t *tally) add(h *host) bool {
	if t.last == h {
		return false
	}
	t.last = h
	t.agents++
	return true
}

// set is a sparse bitset. It is smallest if its numbers are added in ascending order.
type set struct {
	last    word // most sets have no other, and most additions go here
	earlier []word
}

type word struct {
	index int
	bits  uint64
}

func (s *set) isEmpty() bool { return s.last.bits == 0 }

func (s *set) add(n int) {
	if s.last.index != n/64 {
		if !s.isEmpty() {
			s.earlier = append(s.earlier, s.last)
		}
		s.last = word{index: n / 64}
	}
	s.last.bits |= 1 << (n % 64)
}

// union counts the distinct numbers of several sets, 64 at a time. Its memory is reused.
type union []uint64

// size returns the size of the union of one set of each digest.
func (u *union) size(digests []*digest, setOf func(*digest) *set) (n int) {
	clear(*u)
	for _, d := range digests {
		s := setOf(d)
		u.add(s.last)
		for _, w := range s.earlier {
			u.add(w)
		}
	}
	for _, w := range *u {
		n += bits.OnesCount64(w)
	}
	return n
}

func (u *union) add(w word) {
	for w.index >= len(*u) {
		*u = append(*u, 0)
	}
	(*u)[w.index] |= w.bits
}
