package match

import (
	"strings"

	"testudo/internal/analysis/fold"
)

// unset marks an unknown text position. It isn't -1 because that is a valid end of an
// empty match.
const unset = -2

// maxBacktracks is the number of backtrack points that a search remembers.
const maxBacktracks = 4

// maxReread is the number of characters that a search may read again before it gives
// up. Nested backtracking could otherwise take n^4 steps on a text of n characters.
const maxReread = 2_000_000

// backtrack is a backtrack point: the repetition at step could have continued after
// position at.
type backtrack struct{ step, at int }

// history is the backtracking state of a search. It is one large struct so that the
// compiler keeps it in memory, which leaves the registers free for the inner loop.
type history struct {
	backtracks [maxBacktracks]backtrack
	reread     int // characters read again
}

// goBack accounts for moving from position s back to at, and returns at. It returns ok
// == false once the search exceeds maxReread.
func (h *history) goBack(s, at int) (position int, ok bool) {
	h.reread += s - at
	return at, h.reread <= maxReread
}

// run searches text for the alternative and returns the index of the match's last
// character. When capturing, it stores the positions of the parentheses in marks;
// otherwise marks is nil.
//
// This isn't a full backtracking search. A repetition stops at the first character that
// the next item accepts, and only a few backtrack points are remembered. Wazuh's
// results depend on these details, so run follows its algorithm exactly. See
// reference_test.go for the same algorithm without optimisations.
func (a *alternative) run(text string, capturing bool, marks []int32) (last int, ok bool) {
	var h history
	restart, repeating := unset, false // where the first item matched; whether a repetition has begun
	p, s, backs := 0, 0, 0             // step index, text position, number of backtrack points
	for ok = true; ok && s < len(text); {
		if p == 0 && a.prefix != "" {
			if restart = a.findPrefix(text, s); restart < 0 {
				return 0, false
			}
			repeating = repeating && (restart == s || a.steps[0].kind == stepLetter) // for a leading class, skipping characters clears repeating
			p, s = len(a.prefix), restart+len(a.prefix)
			last = s - 1
			continue
		}
		st := &a.steps[p]
		if st.kind == stepMark {
			setMark(marks, st.mark, s)
			p, st = p+1, &a.steps[p+1]
		}
		switch accepts := st.accepts(text[s]); {
		case accepts && st.kind < stepPlus:
			if restart == unset {
				restart = s
			}
			p, last, s = p+1, s, s+1
			continue
		case accepts && st.kind == stepPlus && !repeating:
			st.setFirst(marks, s, len(text))
			repeating, last, s = true, s, s+1
			continue
		case accepts:
			end, next := st.repeat(text, s, marks)
			if !next {
				if !st.open {
					last = end - 1
				}
				repeating, s = true, end
				continue
			}
			if backs < maxBacktracks {
				h.backtracks[backs] = backtrack{p, end}
				backs++
			}
			repeating = st.nextClass != 0
			p, last, s = int(st.to), end, end+1
			continue
		case st.kind == stepEnd && !a.end:
			return last, true
		case st.class == 0: // a letter or the end of the pattern didn't match
		case repeating && last != unset && st.tail:
			last, repeating = s, false
			if !a.end {
				return last, true
			}
		case st.kind == stepStar || st.kind == stepPlus && repeating:
			if st.kind == stepStar {
				last = s - 1
			}
			p, repeating = p+2, false // skip the class and its quantifier, and retry this character
			continue
		default:
			repeating = false
		}
		switch {
		case backs > 0:
			backs--
			p = h.backtracks[backs].step
			s, ok = h.goBack(s, h.backtracks[backs].at)
		case a.start:
			return 0, false
		case restart != unset:
			s, ok = h.goBack(s, restart)
			p, last, restart = 0, unset, unset
		default:
			p, last = 0, unset
		}
		s++
	}
	return last, ok && last != unset && a.finish(p, len(text), repeating, capturing, marks)
}

// findPrefix returns the first position at or after s where the alternative's prefix
// occurs, or -1.
func (a *alternative) findPrefix(text string, s int) int {
	i := a.needle.Index(text[s:])
	if i < 0 {
		return i
	}
	return s + i
}

// possible is a quick prefilter. It returns false only if text can't match.
func (a *alternative) possible(text string) bool {
	if a.start {
		return fold.HasPrefix(text, a.prefix)
	}
	return a.prefix != "" || a.needle.In(text)
}

// setMark records the position of a parenthesis. It does nothing if marks is nil or
// mark is -1.
func setMark(marks []int32, mark int16, at int) {
	if uint(mark) < uint(len(marks)) {
		marks[mark] = int32(at)
	}
}

// setFirst is called when a class with + has matched its first character, at s. It
// records the position of the parenthesis that follows the +, if there is one.
func (st *step) setFirst(marks []int32, s, length int) {
	if s+1 == length {
		s++
	}
	setMark(marks, st.mark, s)
}

// repeat consumes the characters from s on that the step's class accepts. If one of
// them is also accepted by the next item, it stops there and returns that position with
// next == true. Otherwise it returns the position of the first character outside the
// class.
func (st *step) repeat(text string, s int, marks []int32) (end int, next bool) {
	if st.open {
		for s < len(text) && st.class.accepts(text[s]) {
			s++
		}
		setMark(marks, st.mark, s)
		return s, false
	}
	if st.until >= 0 {
		i := strings.IndexByte(text[s:], byte(st.until))
		if i < 0 {
			return len(text), false
		}
		s += i // the loop below returns in its first iteration
	}
	for ; s < len(text); s++ {
		c := text[s]
		bits := classBits[c]
		if bits&st.class == 0 {
			return s, false
		}
		if bits&st.nextClass != 0 || st.nextLetter.is(c) {
			setMark(marks, st.mark, s)
			return s, true
		}
	}
	return s, false
}

// finish is called when the text runs out while the search is at step p. It reports
// whether the alternative matches nevertheless. The length is that of the text.
func (a *alternative) finish(p, length int, repeating, capturing bool, marks []int32) bool {
	st := &a.steps[p]
	ends := &st.ends
	if capturing {
		ends = &st.endsCapturing
		setMark(marks, st.endMark, length)
	}
	if repeating {
		return ends[1]
	}
	return ends[0]
}
