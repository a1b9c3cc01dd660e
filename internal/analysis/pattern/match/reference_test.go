package match

import "testudo/internal/platform/fold"

// machine is the reference implementation of alternative.run. It matches one
// alternative of an OS_Regex pattern character by character, without precomputed steps.
type machine struct {
	*alternative
	text      string
	capturing bool  // the pattern has groups, and the caller wants them
	set       []int // position in text of each parenthesis of the pattern

	p          int  // position in items
	last       int  // index in text of the last character matched so far, or unset
	repeating  bool // a repetition has begun
	restart    int  // index in text at which the pattern's first item matched, or unset
	backtracks [maxBacktracks]backtrack
	backCount  int
}

// run reports whether the alternative matches. If so, m.last is the index of the
// match's last character.
func (m *machine) run() bool {
	m.restart = unset
	for s := 0; s < len(m.text); s++ {
		switch next, result := m.step(s); result {
		case plainMatched:
			return true
		case plainRefused:
			return false
		case goOn:
			s = next
		}
	}
	return m.finish()
}

// result is the outcome of a step.
type result uint8

const (
	goOn result = iota // undecided: continue after the text position that step returned
	plainMatched
	plainRefused
)

// step processes the character at s.
func (m *machine) step(s int) (int, result) {
	c := fold.Lower[m.text[s]]
	for {
		if m.p == len(m.items) {
			if !m.end {
				return s, plainMatched
			}
			return m.fail(s)
		}
		if m.items[m.p].kind == markItem {
			m.mark(m.p, s)
			m.p++
			if m.p == len(m.items) {
				if !m.end {
					return s, plainMatched
				}
				return m.fail(s)
			}
		}
		at := m.items[m.p]
		switch {
		case at.kind == classItem && at.class.accepts(c):
			m.accept(s, c)
			return s, goOn
		case at.kind == classItem:
			if m.repeating && m.last != unset && m.endsAfter(m.p) {
				m.last = s
				if !m.end {
					return s, plainMatched
				}
				m.repeating = false
				return m.fail(s)
			}
			quantifier := m.kind(m.p + 1)
			if quantifier != starItem && (quantifier != plusItem || !m.repeating) {
				m.repeating = false
				return m.fail(s)
			}
			if quantifier == starItem {
				m.last = s - 1
			}
			m.p += 2
			m.repeating = false
		case at.letter == c:
			m.p++
			if m.restart == unset {
				m.restart = s
			}
			m.last = s
			return s, goOn
		default:
			return m.fail(s)
		}
	}
}

// accept consumes the character c at position s. The character class at m.p must match c.
func (m *machine) accept(s int, c byte) {
	quantifier := m.kind(m.p + 1)
	switch {
	case quantifier != plusItem && quantifier != starItem:
		m.p++
		if m.restart == unset {
			m.restart = s
		}
		m.last = s
		return
	case quantifier == plusItem && !m.repeating:
		if m.kind(m.p+2) == markItem {
			if s+1 == len(m.text) {
				m.mark(m.p+2, s+1)
			} else {
				m.mark(m.p+2, s)
			}
		}
		m.repeating = true
		m.last = s
		return
	}
	m.repeating = true
	next := m.p + 2
	over := m.kind(next) == markItem
	if over {
		next++
	}
	if next >= len(m.items) { // the repetition is the last item
		if over {
			m.mark(next-1, s+1)
		}
		return
	}
	switch n := m.items[next]; {
	case n.kind == classItem && n.class.accepts(c):
	case n.kind != classItem && n.letter == c:
		m.repeating = false
	default:
		m.last = s
		return
	}
	if over {
		m.mark(next-1, s)
	}
	if m.backCount < maxBacktracks {
		m.backtracks[m.backCount] = backtrack{m.p, s}
		m.backCount++
	}
	m.p = next
	if k := m.kind(next + 1); k != plusItem && k != starItem {
		m.p++
	}
	m.last = s
}

// fail resumes at the latest backtrack point, or else restarts at a later position.
func (m *machine) fail(s int) (int, result) {
	if m.backCount > 0 {
		m.backCount--
		b := m.backtracks[m.backCount]
		m.p = b.step
		return b.at, goOn
	}
	if m.start {
		return s, plainRefused
	}
	if m.restart != unset {
		s = m.restart
		m.restart = unset
	}
	m.p = 0
	m.last = unset
	return s, goOn
}

// finish reports whether the alternative matches at the end of the text, that is,
// whether the remaining items can match nothing.
func (m *machine) finish() bool {
	if m.capturing {
		for m.kind(m.p) == classItem && m.kind(m.p+1) == starItem {
			m.p += 2
		}
		if m.kind(m.p) == markItem {
			m.mark(m.p, len(m.text))
		}
	}
	return m.last != unset && m.canEnd()
}

func (m *machine) canEnd() bool {
	if m.atEnd() {
		return true
	}
	if m.repeating && m.skip(classItem) && (m.skip(plusItem) || m.skip(starItem)) {
		if m.atEnd() || m.skip(classItem) && m.skip(starItem) && m.atEnd() {
			return true
		}
	}
	return m.skip(classItem) && m.skip(starItem) && m.atEnd()
}

// atEnd reports whether the pattern is used up, after skipping one parenthesis if that
// is the current item.
func (m *machine) atEnd() bool {
	m.skip(markItem)
	return m.p >= len(m.items)
}

// skip advances m.p if the current item is of this kind, and reports whether it was.
func (m *machine) skip(kind itemKind) bool {
	if m.kind(m.p) != kind {
		return false
	}
	m.p++
	return true
}

// none is the kind reported for an index past the last item.
const none itemKind = 255

// kind returns the kind of item p.
func (m *machine) kind(p int) itemKind {
	if p >= len(m.items) {
		return none
	}
	return m.items[p].kind
}

// endsAfter reports whether item p is the last of the pattern, or is followed only by
// one item that isn't a character class.
func (m *machine) endsAfter(p int) bool {
	return p+1 == len(m.items) || p+2 == len(m.items) && m.items[p+1].kind != classItem
}

// mark records the text position of the parenthesis at item p.
func (m *machine) mark(p, s int) {
	if !m.capturing {
		return
	}
	n := 0
	for _, i := range m.items[:p] {
		if i.kind == markItem {
			n++
		}
	}
	m.set[n] = s
}

// groups returns the captured strings, stopping at the first incomplete group. It
// returns ok == false if a group ends two or more characters before it starts.
func (m *machine) groups() (found []string, ok bool) {
	for i := 0; i+1 < len(m.set); i += 2 {
		from, to := m.set[i], m.set[i+1]
		if from == unset || to == unset {
			break
		}
		if from-to >= 2 {
			return nil, false
		}
		found = append(found, m.text[from:max(from, to)])
	}
	return found, true
}
