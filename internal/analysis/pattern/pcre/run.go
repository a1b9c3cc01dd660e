package pcre

import (
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/fold"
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
	memo

	meter    *Meter // may be nil
	reported int    // the steps that the meter has got

	calls  []int32 // records of subroutine calls; see control_run.go
	resume int     // where a verb wants the next attempt to start

	references int // how many back-references the search has tested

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
	frameState                  // memoising: instruction at is being tried at pos; end holds matcher.references at that time
	frameVerb                   // the verb at instruction frame.at was passed at pos
)

// Limits of a search.
const (
	freeSteps = 2_000 // steps before a search starts memoising

	// A search gives up after baseSteps plus an allowance for long texts (see
	// matcher.limit), but at the latest after maxSteps, which take a few seconds.
	baseSteps = 10_000_000
	maxSteps  = 100_000_000

	maxFrames    = 4 << 20 // 64 MiB
	maxMemoBytes = 64 << 20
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
		ok := true
		if m.memoising && in.join {
			var end int
			if end, ok = m.recall(in, pc, pos); end >= 0 {
				return end, true
			}
		}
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
				pos, ok = m.take(in, pc, pos)
			case opSplit:
				pc = m.branch(in, pc, pos)
				continue
			case opJump:
				pc = in.to
				continue
			case opSave:
				m.save(in.slot, pos)
			case opLoop:
				if ok = m.step(); !ok || pos == int(m.slots[in.slot]) {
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

// branch executes an opSplit, and returns the next instruction.
func (m *matcher) branch(in *instruction, pc int32, pos int) int32 {
	switch {
	case in.greed == lazy:
		m.push(frameSplit, pc+1, pos, 0)
		return in.to
	case in.follow != nil && (pos == len(m.text) || !in.follow.has(m.text[pos])):
		return in.to
	}
	m.push(frameSplit, in.to, pos, 0)
	return pc + 1
}

// rare executes the less common instructions.
func (m *matcher) rare(in *instruction, pc int32, pos int) (next int32, at int, ok bool) {
	switch in.op {
	case opBackreference:
		m.references++
		m.steps += len(m.regexp.program) / 16 // charge extra steps: the path here can't be memoised, so it may run many times
		from, to := m.slots[in.slot], m.slots[in.slot+1]
		if to >= 0 && in.fold && m.regexp.foldsUnicode {
			length := foldedPrefix(m.text[pos:], m.text[from:to], m.regexp.utf)
			m.steps += int(to-from) / 4
			return pc + 1, pos + length, length >= 0
		}
		return pc + 1, pos + int(to-from), to >= 0 && m.repeats(m.text[pos:], m.text[from:to], in.fold)
	case opBack:
		pos = m.back(pos, int(in.max))
		return pc + 1, pos, pos >= 0
	case opGrapheme:
		length := graphemeLength(m.text[pos:], m.regexp.utf)
		m.steps += length
		return pc + 1, pos + length, length > 0
	case opLook, opAtomic:
		before := len(m.stack)
		end, ok := m.run(pc+1, pos)
		if ok && m.memoising {
			m.noteSuccess(before, end)
		}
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
	return m.control(in, pc, pos)
}

// back returns the position count characters before pos. It is negative if the text has
// too few.
func (m *matcher) back(pos, count int) int {
	if !m.regexp.utf {
		return pos - count
	}
	m.steps += count / 16
	for count > 0 && pos >= 0 {
		pos--
		if pos >= 0 && utf8.RuneStart(m.text[pos]) {
			count--
		}
	}
	return pos
}

// repeats reports whether text starts with group. It counts long comparisons as steps.
func (m *matcher) repeats(text, group string, ignoreCase bool) bool {
	if len(text) < len(group) {
		return false
	}
	for from := 0; from < len(group); from += 64 {
		to := min(from+64, len(group))
		m.steps++
		if text[from:to] == group[from:to] {
			continue
		}
		if !ignoreCase || !fold.EqualFold(text[from:to], group[from:to]) {
			return false
		}
		m.steps += (to - from) / 8
	}
	return true
}

// save sets a slot and pushes a frame that restores it on backtracking.
func (m *matcher) save(slot int32, pos int) {
	if slot >= m.saveFrom {
		m.push(frameSlot, slot, int(m.slots[slot]), 0)
		m.slots[slot] = int32(pos)
	}
}

// reach returns the position after the characters of an opRun's set that follow pos, but
// after at most count of them; -1 is no limit.
func (in *instruction) reach(text string, pos, count int) int {
	if in.wide == nil {
		if count >= 0 && count < len(text)-pos {
			text = text[:pos+count]
		}
		for s := in.set; pos < len(text) && s.has(text[pos]); {
			pos++
		}
		return pos
	}
	for ; count != 0 && pos < len(text) && in.set.has(text[pos]); count-- {
		r, size := utf8.DecodeRuneInString(text[pos:])
		if r >= utf8.RuneSelf && (size == 1 || !in.wide.has(r)) {
			break
		}
		pos += size
	}
	return pos
}

// shortRun is the length up to which a repetition is faster without the memo.
const shortRun = 16

// stretch is [instruction.reach] for the opRun at pc, with the memo if possible.
func (m *matcher) stretch(in *instruction, pc int32, pos, count int) int {
	switch {
	case m.memoising && count < 0:
		return m.stretchEnd(in, pc, pos)
	case m.memoising && count > shortRun && in.wide == nil:
		return min(pos+count, m.stretchEnd(in, pc, pos))
	}
	end := in.reach(m.text, pos, count)
	m.steps += (end - pos) / 16
	return end
}

// take executes an opRun instruction, a repetition of a character class such as [a-z]*.
// It returns the text position at which matching continues.
func (m *matcher) take(in *instruction, pc int32, pos int) (int, bool) {
	more := int(in.max - in.min) // negative if there is no limit
	if in.min > 0 {
		end := m.stretch(in, pc, pos, int(in.min))
		if end-pos < int(in.min) || in.wide != nil && utf8.RuneCountInString(m.text[pos:end]) < int(in.min) {
			return 0, false
		}
		pos = end
		if more == 0 {
			return pos, true
		}
	}
	if in.greed == lazy && !m.memoising && in.wide == nil { // takeMore checks the bytes as it goes
		if more < 0 {
			more = len(m.text)
		}
		return m.takeMore(in, pc, pos, min(pos+more, len(m.text)))
	}
	end := m.stretch(in, pc, pos, more)
	switch {
	case in.greed == possessive:
		return end, true
	case m.memoising && in.greed == greedy:
		return m.takeUntried(frameFewer, pc, end, pos)
	case m.memoising:
		return m.takeUntried(frameMore, pc, pos, end)
	case in.greed == greedy:
		return m.takeFewer(in, pc, end, pos)
	default:
		return m.takeMore(in, pc, pos, end)
	}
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
		pos++
		if pos%16 == 0 {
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
	m.step()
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
		case frameState:
			m.noteFailure(f)
			continue
		case frameVerb:
			m.trigger(f)
			continue
		case frameFewer:
			if m.memoising {
				pos, ok = m.takeUntried(frameFewer, f.at, int(f.pos)-1, int(f.end))
				break
			}
			pos, ok = m.takeFewer(&m.regexp.program[f.at], f.at, int(f.pos)-1, int(f.end))
		case frameMore:
			in := &m.regexp.program[f.at]
			if m.memoising {
				pos, ok = m.takeUntried(frameMore, f.at, int(f.pos)+1, min(int(f.end), m.stretchEnd(in, f.at, int(f.pos))))
				break
			}
			pos, ok = m.takeMore(in, f.at, int(f.pos)+1, int(f.end))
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

// step counts a step, and reports whether the search may go on.
func (m *matcher) step() bool {
	m.steps++
	return m.steps <= freeSteps && len(m.stack) <= maxFrames || m.limit()
}

// limit bounds the backtracking of a long search. It turns on memoising, and returns false
// once the search has to give up.
func (m *matcher) limit() bool {
	m.report()
	if !m.memoising && !m.regexp.stateful {
		m.startMemoising()
	}
	// Allow four steps for each state, and two for each pair of positions, which a
	// back-reference may have to compare.
	length := int64(len(m.text))
	allowed := min(baseSteps+length*(4*int64(len(m.regexp.program))+2*length), maxSteps)
	if int64(m.steps) > allowed || len(m.stack) > maxFrames || m.bytes > maxMemoBytes {
		m.exhausted = true
	}
	return !m.exhausted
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
	case charBorder:
		return pos == len(text) || utf8.RuneStart(text[pos])
	}
	before := pos > 0 && wordSet.has(text[pos-1])
	after := pos < len(text) && wordSet.has(text[pos])
	return before != after == (a == wordBorder)
}
