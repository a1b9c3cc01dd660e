package pcre

import "testudo/internal/platform/fold"

// setFollow computes, for each opRun, the set of characters that can follow it.
func (c *compiler) setFollow() {
	for i := range c.program {
		if c.program[i].op == opRun {
			c.program[i].follow = c.charsAt(int32(i) + 1)
		}
	}
}

// maxLook is the maximum number of instructions that charsAt examines.
const maxLook = 100

// charsAt returns the possible first characters of a match that starts at instruction
// pc. It returns nil if they are unknown or the match can be empty.
func (c *compiler) charsAt(pc int32) *set {
	s := new(set)
	left := maxLook
	if !c.addChars(pc, s, &left) {
		return nil
	}
	return s
}

// secondCharsAt returns the possible second characters of a match that starts at
// instruction pc, or nil if they are unknown.
func (c *compiler) secondCharsAt(pc int32) *set {
	for c.program[pc].op == opSave {
		pc++
	}
	switch in := &c.program[pc]; {
	case in.op == opSet, in.op == opText && len(in.text) == 1, in.op == opFoldedText && len(in.text) == 1:
		return c.charsAt(pc + 1)
	case in.op == opText || in.op == opFoldedText:
		s := singleton(in.text[1], in.op == opFoldedText && fold.IsLetter(in.text[1]))
		return &s
	}
	return nil
}

func (c *compiler) addChars(pc int32, s *set, left *int) bool {
	for ; *left > 0; *left-- {
		in := &c.program[pc]
		pc++
		switch in.op {
		case opFail:
			return true
		case opText, opFoldedText:
			s.addAll(singleton(in.text[0], in.op == opFoldedText && fold.IsLetter(in.text[0])))
			return true
		case opSet:
			s.addAll(*in.set)
			return true
		case opRun:
			s.addAll(*in.set)
		case opSplit, opLoop:
			if !c.addChars(in.to, s, left) {
				return false
			}
		case opJump, opLook:
			pc = in.to
		case opSave, opAssert:
		default:
			return false
		}
	}
	return false
}
