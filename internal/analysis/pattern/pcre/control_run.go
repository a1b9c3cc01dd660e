package pcre

import "slices"

// A subroutine call is a record in matcher.calls: these fields, and then all slots as
// they were before the call.
const (
	callInstruction = iota // index of the opCall
	callPosition
	callSlots
)

// control executes the instructions of stateful patterns.
func (m *matcher) control(in *instruction, pc int32, pos int) (next int32, at int, ok bool) {
	switch in.op {
	case opHeight:
		m.save(in.slot, len(m.stack)+1) // including the frame that save pushes
	case opCut:
		m.steps += (len(m.stack) - int(m.slots[in.slot])) / 16
		m.forget(int(m.slots[in.slot]))
	case opPeek:
		m.save(in.slot, pos)
	case opRewind:
		pos = int(m.slots[in.slot])
	case opCapture:
		m.save(in.slot, int(m.slots[in.min]))
		m.save(in.slot+1, pos)
	case opIfCaptured:
		if m.slots[in.slot+1] >= 0 {
			return in.to, pos, true
		}
	case opIfCalled:
		if call := m.caller(m.slots); call != nil && (in.min == 0 || in.min == m.calledGroup(call)) {
			return in.to, pos, true
		}
	case opCall:
		return in.to, pos, m.call(in, pc, pos)
	case opReturn:
		return m.leave(), pos, m.step()
	case opVerb:
		m.push(frameVerb, pc, pos, 0)
	case opScriptRun:
		text := m.text[m.slots[in.slot]:pos]
		m.steps += len(text)
		return pc + 1, pos, isScriptRun(text, m.regexp.utf)
	case opNotEmpty:
		return pc + 1, pos, pos != int(m.slots[in.slot])
	default: // opFail
		return 0, 0, false
	}
	return pc + 1, pos, true
}

// caller returns the record of the subroutine that runs according to slots, or nil.
func (m *matcher) caller(slots []int32) []int32 {
	at := slots[m.regexp.groups*2+slotCall]
	if at < 0 {
		return nil
	}
	return m.calls[at:][:callSlots+len(m.slots)]
}

func (m *matcher) calledGroup(call []int32) int32 { return m.regexp.program[call[callInstruction]].min }

// call begins a subroutine. The search gives up if the same group is already running at
// this position, because the recursion would never end.
func (m *matcher) call(in *instruction, pc int32, pos int) bool {
	for call := m.caller(m.slots); call != nil && int(call[callPosition]) == pos; call = m.caller(call[callSlots:]) {
		m.steps++
		m.exhausted = m.exhausted || m.calledGroup(call) == in.min
	}
	control := int32(m.regexp.groups * 2)
	at := max(m.slots[control+slotCallsEnd], 0)
	m.calls = append(append(m.calls[:at], pc, int32(pos)), m.slots...)
	m.save(control+slotCall, int(at))
	m.save(control+slotCallsEnd, len(m.calls))
	m.steps += len(m.slots) / 16
	m.exhausted = m.exhausted || len(m.calls) > maxMemoBytes/4
	return m.step() && !m.exhausted
}

// leave ends the running subroutine, and returns the instruction after its call. Captures
// revert to their earlier values. The record stays, because the search may backtrack into
// the subroutine.
func (m *matcher) leave() int32 {
	call, control := m.caller(m.slots), m.regexp.groups*2
	for slot, before := range call[callSlots:] {
		if m.slots[slot] != before && slot != control+slotCallsEnd && slot != control+slotStart {
			m.save(int32(slot), int(before))
		}
	}
	return call[callInstruction] + 1
}

// trigger carries out the verb to which the search has backtracked.
func (m *matcher) trigger(f frame) {
	in, resume := &m.regexp.program[f.at], 0
	switch {
	case in.verb == mark:
		return
	case in.verb == commit:
		resume = len(m.text) + 1
	case in.verb == skip && in.text == "":
		resume = int(f.pos)
	case in.verb == skip:
		if resume = m.findMark(in.text); resume < 0 {
			return
		}
	}
	if in.slot >= 0 {
		m.undo(int(m.slots[in.slot]))
		return
	}
	m.undo(0)
	m.resume = resume
}

// findMark returns the position of the latest (*MARK) with this name, or -1.
func (m *matcher) findMark(name string) int {
	for _, f := range slices.Backward(m.stack) {
		m.steps++
		if f.kind == frameVerb && m.regexp.program[f.at].verb == mark && m.regexp.program[f.at].text == name {
			return int(f.pos)
		}
	}
	return -1
}
