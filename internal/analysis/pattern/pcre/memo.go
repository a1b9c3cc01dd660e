package pcre

import (
	"math/bits"
	"slices"
)

// A state is a pair of instruction and text position. Its result says whether matching from
// it succeeds, and where the match ends. Success means reaching the end of the innermost
// look-around or atomic group, or else the end of the pattern. A memoising search stores
// the results of the states in which several paths meet, so that it explores each of them
// once.
//
// Only a back-reference makes a result depend on the path that led to the state. Such a
// result isn't stored.

// memo holds the results of the states that a search has explored.
type memo struct {
	rows     []row // by instruction
	outcomes []outcome
	bytes    int // size of the rows and outcomes in use
}

// row holds the known results for one instruction, by text position. Each field is
// allocated when first needed.
type row struct {
	failed    bitset  // positions that are known to fail, indexed by matcher.index
	succeeded []int32 // for each position, 1 + index in memo.outcomes; 0 if no success is recorded
	members   bitset  // for opRun: the positions whose character is in the set
}

// outcome is an element of a linked list that records a successful match from some state.
// The list holds the slots that were set along the way, followed by the end position of the
// match.
type outcome struct {
	slot, value int32
	next        int32 // 1 + index in memo.outcomes; 0 if value is the end of the match
}

// markJoins sets the join flag on each instruction that several paths can reach at the same
// text position.
func markJoins(program []instruction) {
	for i, in := range program {
		switch in.op {
		case opRun:
			program[i+1].join = true
		case opJump, opLoop, opAtomic:
			program[in.to].join = true
		case opSplit:
			program[in.to].join = program[in.to].join || program[in.to-1].op != opJump
		}
	}
}

// firstReferenced returns the index of the first instruction after which a back-referenced
// group may have been captured. It returns len(program) if the pattern has no
// back-reference.
func firstReferenced(program []instruction) int32 {
	referenced := make(map[int32]bool)
	for _, in := range program {
		if in.op == opBackreference {
			referenced[in.slot] = true
		}
	}
	first := int32(len(program))
	for i, in := range program {
		switch {
		case in.op == opBackreference, in.op == opSave && referenced[in.slot]:
			first = min(first, int32(i))
		case in.op == opLoop && int32(i) > first && in.to <= first:
			first = in.to - 1
		}
	}
	return first
}

// startMemoising empties the memo and turns it on.
func (m *matcher) startMemoising() {
	if m.rows == nil {
		m.rows = make([]row, len(m.regexp.program))
	}
	for i := range m.rows {
		r := &m.rows[i]
		r.failed.words, r.members.words, r.succeeded = r.failed.words[:0], r.members.words[:0], r.succeeded[:0]
	}
	m.outcomes, m.bytes, m.memoising = m.outcomes[:0], 0, true
}

// index converts a text position to its index in row.failed, or back again. After a greedy
// repetition the order is reversed, because the search tries those positions from right to
// left, and bitset.nextMissing scans upwards.
func (m *matcher) index(pc int32, pos int) int {
	if before := &m.regexp.program[max(pc-1, 0)]; before.op == opRun && before.greed == greedy {
		return len(m.text) - pos
	}
	return pos
}

// failed returns the states of an instruction that are known to fail.
func (m *matcher) failed(pc int32) *bitset {
	s := &m.rows[pc].failed
	if len(s.words) == 0 {
		m.allocate(s)
	}
	return s
}

func (m *matcher) allocate(s *bitset) {
	s.reset(len(m.text) + 1)
	m.bytes += len(s.words) * 8
	m.steps += len(s.words)
}

// recall looks up a state in the memo. If the state is known to succeed, recall restores
// the slots that it set and returns the end of the match. Otherwise end is -1, and ok is
// false for a known failure and true if the state must be explored.
func (m *matcher) recall(in *instruction, pc int32, pos int) (end int, ok bool) {
	m.steps++
	if m.failed(pc).has(m.index(pc, pos)) {
		return -1, false
	}
	if in.loop >= 0 && int(m.slots[in.loop]) == pos {
		return -1, true // don't memoise: while a loop iteration is empty, the loop can't repeat, so results differ
	}
	succeeded := m.rows[pc].succeeded
	if len(succeeded) == 0 || succeeded[pos] == 0 {
		m.push(frameState, pc, pos, m.references)
		return -1, true
	}
	o := m.outcomes[succeeded[pos]-1]
	for ; o.next != 0; o = m.outcomes[o.next-1] {
		m.save(o.slot, int(o.value))
	}
	return int(o.value), true
}

// isGeneral reports whether the result of the state in f is the same however the matcher
// reached that state, so that it can be memoised.
func (m *matcher) isGeneral(f frame) bool {
	return int(f.end) == m.references || f.at <= m.regexp.firstReferenced
}

// noteFailure stores that the state in f has failed.
func (m *matcher) noteFailure(f frame) {
	if m.isGeneral(f) {
		m.failed(f.at).add(m.index(f.at, int(f.pos)))
	}
}

// noteSuccess memoises a successful match: the states on the stack from index base upwards
// lead to a match that ends at position end.
func (m *matcher) noteSuccess(base, end int) {
	first := len(m.outcomes)
	m.outcomes = append(m.outcomes, outcome{slot: -1, value: int32(end)})
	used := first
	for _, f := range slices.Backward(m.stack[base:]) {
		switch {
		case f.kind == frameSlot && int(f.at) < m.regexp.groups*2:
			if !slices.ContainsFunc(m.outcomes[first:], func(o outcome) bool { return o.slot == f.at }) {
				m.outcomes = append(m.outcomes, outcome{f.at, m.slots[f.at], int32(len(m.outcomes))})
			}
		case f.kind == frameState && m.isGeneral(f):
			r := &m.rows[f.at]
			if len(r.succeeded) == 0 {
				r.succeeded = append(r.succeeded, make([]int32, len(m.text)+1)...)
				m.bytes += len(r.succeeded) * 4
			}
			used = len(m.outcomes)
			r.succeeded[f.pos] = int32(used)
		}
	}
	m.outcomes = m.outcomes[:used]
	m.bytes += (used - first) * 12
}

// stretchEnd returns the first position at or after pos that the opRun at pc can't consume.
func (m *matcher) stretchEnd(in *instruction, pc int32, pos int) int {
	s := &m.rows[pc].members
	if len(s.words) == 0 {
		m.allocate(s)
		for i := 0; i < len(m.text); i++ {
			for end := in.reach(m.text, i, -1); i < end; i++ {
				s.add(i)
			}
		}
		m.steps += len(m.text) / 8
	}
	return s.nextMissing(pos)
}

// takeUntried chooses where the repetition (opRun) at pc ends: at the first position
// between pos and last from which the rest of the pattern isn't known to fail. kind gives
// the direction of the search.
func (m *matcher) takeUntried(kind frameKind, pc int32, pos, last int) (int, bool) {
	failed, follow := m.failed(pc+1), m.regexp.program[pc].follow
	for i, limit := m.index(pc+1, pos), m.index(pc+1, last); i <= limit; failed.add(i) {
		if i = failed.nextMissing(i); i > limit {
			break
		}
		if pos = m.index(pc+1, i); follow == nil || pos < len(m.text) && follow.has(m.text[pos]) {
			if pos != last {
				m.push(kind, pc, pos, last)
			}
			return pos, true
		}
		m.steps++
	}
	return 0, false
}

// bitset is a set of small numbers. Its nextMissing method skips long runs of consecutive
// members quickly.
type bitset struct {
	words []uint64
	full  []uint64 // one bit for each word that has all bits set
}

// reset empties the set and makes room for the numbers up to size.
func (s *bitset) reset(size int) {
	s.words = append(s.words[:0], make([]uint64, size/64+1)...)
	s.full = append(s.full[:0], make([]uint64, len(s.words)/64+1)...)
}

func (s *bitset) has(i int) bool { return s.words[i>>6]>>(i&63)&1 != 0 }

func (s *bitset) add(i int) {
	word := i >> 6
	if s.words[word] |= 1 << (i & 63); ^s.words[word] == 0 {
		s.full[word>>6] |= 1 << (word & 63)
	}
}

// nextMissing returns the lowest number from i on that isn't in the set.
func (s *bitset) nextMissing(i int) int {
	if missing := ^s.words[i>>6] >> (i & 63); missing != 0 {
		return i + bits.TrailingZeros64(missing)
	}
	word := i>>6 + 1
	for ^s.full[word>>6]>>(word&63) == 0 {
		word = word&^63 + 64
	}
	word += bits.TrailingZeros64(^s.full[word>>6] >> (word & 63))
	return word<<6 + bits.TrailingZeros64(^s.words[word])
}
