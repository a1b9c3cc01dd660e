package pcre

import (
	"strings"

	"testudo/internal/analysis/fold"
)

// matcher holds the state of one search. Matchers are pooled and reused.
type matcher struct {
	regexp    *Regexp
	text      string
	slots     []int32 // positions of groups and loops, -1 if unset
	saveFrom  int32   // first slot to record; lower slots belong to unwanted capture groups
	stack     []frame
	steps     int
	memoising bool
	exhausted bool
	visited   []uint64 // when memoising: one bit for each pair of instruction and position

	fewSlots  [16]int32 // inline storage that is enough for most patterns
	fewFrames [24]frame
}

// frame is an entry on the backtracking stack: an alternative to try, or a change to
// undo.
type frame struct {
	kind frameKind
	at   int32 // index of an instruction, or of a slot for frameSlot
	pos  int32
	end  int32 // last position to try
}

// frameKind is the type of a frame.
type frameKind uint8

const (
	frameSplit frameKind = iota // resume at instruction frame.at and text position frame.pos
	frameSlot                   // restore slot frame.at to the value frame.pos
	frameFewer                  // retry a greedy repetition (opRun) with fewer characters, from pos down to end
	frameMore                   // retry a lazy opRun with more characters, from pos up to end
)

// Limits on the steps of a search.
const (
	freeSteps = 2_000     // steps before a search starts to remember visited states (memoising)
	maxSteps  = 1_000_000 // steps before a search that can't memoise gives up
)

func (m *matcher) push(kind frameKind, at int32, pos, end int) {
	m.stack = append(m.stack, frame{kind, at, int32(pos), int32(end)})
}

// run executes the program from instruction pc at text position pos and returns the end
// of the match. The match's backtrack frames stay on the stack.
func (m *matcher) run(pc int32, pos int) (int, bool) {
	base := len(m.stack)
	program, text := m.regexp.program, m.text
	for {
		in := &program[pc]
		ok := !m.memoising || m.visit(pc, pos)
		if ok {
			switch in.op {
			case opMatch, opDone:
				return pos, true
			case opText:
				if ok = strings.HasPrefix(text[pos:], in.text); ok {
					pos += len(in.text)
				}
			case opFoldedText:
				if ok = fold.HasPrefix(text[pos:], in.text); ok {
					pos += len(in.text)
				}
			case opSet:
				if ok = pos < len(text) && in.set.has(text[pos]); ok {
					pos++
				}
			case opRun:
				if m.memoising && in.max < 0 {
					pc, pos = m.takeOne(in, pc, pos)
					continue
				}
				pos, ok = m.take(in, pc, pos)
			case opSplit:
				if in.greed == lazy {
					m.push(frameSplit, pc+1, pos, 0)
					pc = in.to
					continue
				}
				m.push(frameSplit, in.to, pos, 0)
			case opJump:
				pc = in.to
				continue
			case opSave:
				m.save(in.slot, pos)
			case opLoop:
				if pos == int(m.slots[in.slot]) {
					break
				}
				if in.greed == lazy {
					m.push(frameSplit, in.to, pos, 0)
					break
				}
				m.push(frameSplit, pc+1, pos, 0)
				pc = in.to
				continue
			case opAssert:
				ok = in.assertion.holds(text, pos)
			default:
				var next int32
				if next, pos, ok = m.rare(in, pc, pos); ok {
					pc = next
					continue
				}
			}
		}
		if ok {
			pc++
			continue
		}
		if pc, pos, ok = m.backtrack(base); !ok {
			return 0, false
		}
	}
}

// rare executes the less common instructions.
func (m *matcher) rare(in *instruction, pc int32, pos int) (next int32, at int, ok bool) {
	switch in.op {
	case opBackreference:
		from, to := m.slots[in.slot], m.slots[in.slot+1]
		if to < 0 {
			return 0, 0, false
		}
		want, rest := m.text[from:to], m.text[pos:]
		if len(rest) < len(want) || rest[:len(want)] != want &&
			(!in.fold || !fold.EqualFold(rest[:len(want)], want)) {
			return 0, 0, false
		}
		return pc + 1, pos + len(want), true
	case opBack:
		return pc + 1, pos - int(in.max), pos >= int(in.max)
	case opLook, opAtomic:
		before := len(m.stack)
		end, ok := m.run(pc+1, pos)
		if in.negative {
			if ok {
				m.undo(before)
			}
			return in.to, pos, !ok && !m.exhausted
		}
		m.forget(before)
		if in.op == opAtomic {
			pos = end
		}
		return in.to, pos, ok
	}
	return 0, 0, false // the instruction is opFail, which never matches
}

// save sets a slot and pushes a frame that restores it on backtracking.
func (m *matcher) save(slot int32, pos int) {
	if slot >= m.saveFrom {
		m.push(frameSlot, slot, int(m.slots[slot]), 0)
		m.slots[slot] = int32(pos)
	}
}

// take executes an opRun instruction, a repetition of a character class such as [a-z]*.
// It returns the text position at which matching continues.
func (m *matcher) take(in *instruction, pc int32, pos int) (int, bool) {
	text := m.text
	limit := len(text)
	if in.max >= 0 && int(in.max) < limit-pos {
		limit = pos + int(in.max)
	}
	if in.greed == lazy {
		return m.takeMore(in, pc, pos, limit)
	}
	end := pos
	for end < limit && in.set.has(text[end]) {
		end++
	}
	m.steps += (end - pos) / 16
	if in.greed == possessive {
		return end, true
	}
	return m.takeFewer(in, pc, end, pos)
}

// takeOne executes an unbounded repetition (opRun) one character at a time. It replaces
// take while the matcher is memoising, so that matcher.visit records every position.
func (m *matcher) takeOne(in *instruction, pc int32, pos int) (int32, int) {
	switch {
	case pos == len(m.text) || !in.set.has(m.text[pos]):
		return pc + 1, pos
	case in.greed == lazy:
		m.push(frameSplit, pc, pos+1, 0)
		return pc + 1, pos
	case in.greed == possessive:
		return pc, pos + 1
	}
	m.push(frameSplit, pc+1, pos, 0)
	return pc, pos + 1
}

// takeFewer ends a greedy opRun at the highest position in [low, end] at which the rest
// of the pattern could continue.
func (m *matcher) takeFewer(in *instruction, pc int32, end, low int) (int, bool) {
	if in.follow != nil {
		for end >= low && (end == len(m.text) || !in.follow.has(m.text[end])) {
			end--
		}
	}
	if end < low {
		return 0, false
	}
	if end > low {
		m.push(frameFewer, pc, end, low)
	}
	return end, true
}

// takeMore ends a lazy opRun at the lowest position in [pos, limit] at which the rest
// of the pattern could continue.
func (m *matcher) takeMore(in *instruction, pc int32, pos, limit int) (int, bool) {
	for in.follow != nil && (pos == len(m.text) || !in.follow.has(m.text[pos])) {
		if pos == limit || !in.set.has(m.text[pos]) {
			return 0, false
		}
		if pos++; pos%16 == 0 {
			m.steps++
		}
	}
	if pos < limit && in.set.has(m.text[pos]) {
		m.push(frameMore, pc, pos, limit)
	}
	return pos, true
}

// backtrack pops frames above base until it finds one from which matching can resume.
func (m *matcher) backtrack(base int) (pc int32, pos int, ok bool) {
	if m.steps++; m.steps > freeSteps && !m.memoising {
		m.limit()
	}
	for len(m.stack) > base && !m.exhausted {
		top := len(m.stack) - 1
		f := m.stack[top]
		m.stack = m.stack[:top]
		switch f.kind {
		case frameSplit:
			return f.at, int(f.pos), true
		case frameSlot:
			m.slots[f.at] = f.pos
			continue
		case frameFewer:
			pos, ok = m.takeFewer(&m.regexp.program[f.at], f.at, int(f.pos)-1, int(f.end))
		case frameMore:
			pos, ok = m.takeMore(&m.regexp.program[f.at], f.at, int(f.pos)+1, int(f.end))
		}
		if ok {
			return f.at + 1, pos, true
		}
	}
	return 0, 0, false
}

// undo pops the stack down to size and restores the slots.
func (m *matcher) undo(size int) {
	for i := len(m.stack) - 1; i >= size; i-- {
		if f := m.stack[i]; f.kind == frameSlot {
			m.slots[f.at] = f.pos
		}
	}
	m.stack = m.stack[:size]
}

// forget discards the backtrack points above index size of the stack. It keeps the
// frames that restore slots.
func (m *matcher) forget(size int) {
	kept := size
	for _, f := range m.stack[size:] {
		if f.kind == frameSlot {
			m.stack[kept] = f
			kept++
		}
	}
	m.stack = m.stack[:kept]
}

// limit keeps a search from backtracking without end. It is called once the search has
// taken more than freeSteps steps. If the pattern allows it, limit turns on memoising,
// so that no state is tried twice. Otherwise it aborts the search after maxSteps steps.
func (m *matcher) limit() {
	if !m.regexp.pure {
		m.exhausted = m.steps > maxSteps
		return
	}
	words := (len(m.regexp.program)*(len(m.text)+1) + 63) / 64
	if cap(m.visited) < words {
		m.visited = make([]uint64, words)
	}
	m.visited = m.visited[:words]
	clear(m.visited)
	m.memoising = true
}

// visit marks a pair of instruction and position and reports whether it is new. A
// repeated pair can be skipped, because it would fail again.
func (m *matcher) visit(pc int32, pos int) bool {
	bit := int(pc)*(len(m.text)+1) + pos
	word, mask := bit/64, uint64(1)<<(bit%64)
	seen := m.visited[word]&mask != 0
	m.visited[word] |= mask
	return !seen
}

// holds reports whether the assertion holds before the character at pos.
func (a assertion) holds(text string, pos int) bool {
	switch a {
	case textStart:
		return pos == 0
	case lineStart:
		return pos == 0 || text[pos-1] == '\n' && pos < len(text)
	case textEnd:
		return pos == len(text)
	case lastLineEnd:
		return pos == len(text) || pos == len(text)-1 && text[pos] == '\n'
	case lineEnd:
		return pos == len(text) || text[pos] == '\n'
	}
	before := pos > 0 && wordSet.has(text[pos-1])
	after := pos < len(text) && wordSet.has(text[pos])
	return before != after == (a == wordBorder)
}
