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

// add reports whether the agent is new.
func (t *tally) add(h *host) bool {
	if t.last == h {
		return false
	}
	t.last = h
	t.agents++
	return true
}

// set is a sparse bitset. It is smallest if its numbers are added in ascending order.
type set []word

type word struct {
	index int
	bits  uint64
}

func (s *set) add(n int) {
	if len(*s) == 0 || (*s)[len(*s)-1].index != n/64 {
		*s = append(*s, word{index: n / 64})
	}
	(*s)[len(*s)-1].bits |= 1 << (n % 64)
}

// union counts the distinct numbers of several sets, 64 at a time. Its memory is reused.
type union []uint64

// size returns the size of the union of one set of each digest.
func (u *union) size(digests []*digest, setOf func(*digest) set) (n int) {
	words := *u
	clear(words)
	for _, d := range digests {
		for _, w := range setOf(d) {
			for w.index >= len(words) {
				words = append(words, 0)
			}
			n += bits.OnesCount64(w.bits &^ words[w.index])
			words[w.index] |= w.bits
		}
	}
	*u = words
	return n
}
