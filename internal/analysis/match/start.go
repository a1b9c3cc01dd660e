package match

// CanHave reports whether a text with c at an index can fit. It is for choosing
// among many patterns: yes can be wrong, no is certain.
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

// canHave follows the steps from the start for as long as each takes one character.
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
