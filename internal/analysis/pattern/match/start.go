package match

// CanHave reports whether a text that matches p can have the byte c at the given index.
// Callers use it to rule out patterns without running them. A result of false is
// certain; true only means "possibly".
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

// canHave implements CanHave for one alternative of the pattern. It walks along the
// pattern's elements up to index at. If one of them has no fixed width, the position is
// unknown and it returns true.
func (a *alternative) canHave(at int, c byte) bool {
	if !a.start {
		return true
	}
	for p := 0; ; p, at = p+1, at-1 {
		if a.kind(p) == markItem {
			p++
		}
		switch kind, next := a.kind(p), a.kind(p+1); {
		case kind == noItem || kind == markItem || next == starItem:
			return true
		case at == 0:
			return a.items[p].accepts(c)
		case next == plusItem:
			return true
		}
	}
}
