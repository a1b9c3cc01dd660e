package match

// CanHave reports whether a matching text can have the byte c at the given index. It is
// a prefilter for choosing among many patterns: true may be wrong, but false is
// certain.
func (p *Pattern) CanHave(at int, c byte) bool {
	r, ok := p.program.(*osRegex)
	if !ok {
		return true
	}
	for i := range r.alternatives {
		if r.alternatives[i].canHave(at, c) {
			return true
		}
	}
	return false
}

// canHave implements CanHave by following the steps from the start while each consumes
// exactly one character.
func (a *alternative) canHave(at int, c byte) bool {
	if !a.start {
		return true
	}
	for p := 0; ; p, at = p+1, at-1 {
		if a.steps[p].kind == stepMark {
			p++
		}
		switch st := &a.steps[p]; {
		case st.kind < stepLetter || st.kind == stepStar:
			return true
		case at == 0:
			return st.accepts(c)
		case st.kind == stepPlus:
			return true
		}
	}
}
