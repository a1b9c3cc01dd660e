package pcre

// setFollow computes instruction.follow for repetitions and branches.
func (c *compiler) setFollow() {
	for i := range c.program {
		if in := &c.program[i]; in.op == opRun && in.greed != possessive || in.op == opSplit && in.greed != lazy {
			in.follow = charsAt(c.program, int32(i)+1)
		}
	}
}

// maxLook is the maximum number of instructions that charsAt examines.
const maxLook = 400

// charsAt returns the possible first bytes of a match that starts at instruction pc. It
// returns nil if they are unknown or the match can be empty.
func charsAt(program []instruction, pc int32) *set {
	var s set
	left := maxLook
	if !addChars(program, pc, &s, &left) {
		return nil
	}
	return new(s)
}

// secondCharsAt returns the possible second bytes of a match that starts at instruction
// pc, or nil if they are unknown.
func secondCharsAt(program []instruction, pc int32) *set {
	for program[pc].op == opSave {
		pc++
	}
	switch in := &program[pc]; {
	case in.op == opSet, in.op == opText && len(in.text) == 1, in.op == opFoldedText && len(in.text) == 1:
		return charsAt(program, pc+1)
	case in.op == opText || in.op == opFoldedText:
		return new(singleton(in.text[1], in.op == opFoldedText))
	case in.op == opRun && in.min > 1:
		return in.set
	case in.op == opRun && in.min == 1:
		s := charsAt(program, pc+1)
		if s != nil {
			s.addAll(*in.set)
		}
		return s
	}
	return nil
}

func addChars(program []instruction, pc int32, s *set, left *int) bool {
	for ; *left > 0; *left-- {
		in := &program[pc]
		pc++
		switch in.op {
		case opFail:
			return true
		case opText, opFoldedText:
			s.addAll(singleton(in.text[0], in.op == opFoldedText))
			return true
		case opSet, opRun:
			s.addAll(*in.set)
			if in.op == opSet || in.min > 0 {
				return true
			}
		case opSplit, opLoop:
			*left--
			if !addChars(program, in.to, s, left) {
				return false
			}
		case opJump, opLook:
			pc = in.to
		case opSave, opAssert, opHeight, opCapture:
		default:
			return false
		}
	}
	return false
}

// firstAfterVerbs returns the character, in one or both cases, that must follow the verbs
// at the start of a pattern, or nil. PCRE2 skips to such a character before it runs the
// verbs, so (*COMMIT)a matches "ba".
func firstAfterVerbs(program []instruction) *set {
	pc := int32(0)
	for program[pc].op == opSave || program[pc].op == opVerb {
		pc++
	}
	if s := charsAt(program, pc); s != nil && len(s.lowerCased(1)) == 1 {
		return s
	}
	return nil
}
