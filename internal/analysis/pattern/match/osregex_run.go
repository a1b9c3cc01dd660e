package match

import (
	"strings"

	"testudo/internal/platform/fold"
)

// unset marks an unknown text position. It can't be -1, because an empty match at the
// start of the text has -1 as the index of its last character.
const unset = -2

// maxBacktracks is the number of backtrack points that a search remembers.
const maxBacktracks = 4

// backtrack is a point to which a failed search can return, to let a repetition (* or
// +) consume more characters. step is the repetition's index in the pattern's steps,
// and at is the text position where it stopped.
type backtrack struct{ step, at int }

// history is the backtracking state of a search. It is one large struct so that the
// compiler keeps it in memory, which leaves the registers free for the inner loop.
type history struct {
	backtracks [maxBacktracks]backtrack
	reread     int       // number of characters reread after backtracking
	deadEnds   *deadEnds // nil until reread exceeds freeReread
	meter      *Meter    // may be nil
	reported   int       // the part of reread that the meter has got
}

// goBack is called when the search has failed at position s and returns to position at. It
// counts the characters that will be read again, and returns at. backs is the number of
// backtrack points. ok is false if the search has to give up.
func (h *history) goBack(s, at, backs int, f failure) (position int, ok bool) {
	h.reread += s - at
	return at, h.reread <= freeReread || h.limit(backs, f)
}

// gaveUp reports whether the search was aborted because it exceeded maxReread.
func (h *history) gaveUp() bool { return h.reread > maxReread }

// limit records a failed attempt of a long search as a dead end. It reports whether the
// search is still within maxReread and may continue.
func (h *history) limit(backs int, f failure) bool {
	if h.deadEnds == nil {
		h.deadEnds = &deadEnds{visits: make(map[level][]int32)}
	}
	h.deadEnds.fail(backs, f)
	h.meter.Add(failureWork+(h.reread-h.reported)*rereadWork, h.deadEnds.bytes)
	h.reported = h.reread
	return h.reread <= maxReread
}

// run searches text for the alternative and returns the index of the match's last
// character. When capturing, it stores the positions of the parentheses in marks;
// otherwise marks is nil. h must be new.
//
// This isn't a full backtracking search. A repetition stops at the first character that
// the next item accepts, and only a few backtrack points are remembered. Wazuh's
// results depend on these details, so run follows its algorithm exactly. See
// reference_test.go for the same algorithm without optimisations.
func (a *alternative) run(text string, capturing bool, marks []int32, h *history) (last int, ok bool) {
	a.compiled.Do(a.compile)

	restart, repeating := unset, false // text position where this attempt began; whether a * or + has begun to match
	p, s, backs := 0, 0, 0             // step index, text position, number of backtrack points
	for ok = true; ok && s < len(text); {
		if p == 0 && a.prefix != "" {
			if restart = a.findPrefix(text, s); restart < 0 {
				return 0, false
			}
			repeating = repeating && (restart == s || a.steps[0].kind == stepLetter) // if the pattern starts with a class, skipped text ends the repetition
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
			p, s = a.skipSingles(p+1, text, s+1)
			last = s - 1
			continue
		case accepts && st.kind == stepPlus && !repeating:
			st.setFirst(marks, s, len(text))
			repeating, last, s = true, s, s+1
			continue
		case accepts && h.deadEnds != nil && h.deadEnds.has(a, level{p, backs}, text, s, restart != unset):
			repeating = h.deadEnds.known.repeating
		case accepts:
			end, next := st.repeat(text, s, marks)
			if !next {
				if !st.open {
					last = end - 1
				}
				repeating, s = true, end
				if s < len(text) && !st.open { // the class has refused text[s], so the next item gets it
					p, repeating = p+2, false
				}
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
		case st.class == 0: // the step is a literal character or the pattern's end: backtrack below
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
			s, ok = h.goBack(s, h.backtracks[backs-1].at, backs, failure{repeating, restart != unset})
			p, backs = h.backtracks[backs-1].step, backs-1
		case a.start:
			return 0, false
		case restart != unset:
			s, ok = h.goBack(s, restart, 0, failure{repeating, true})
			p, last, restart = 0, unset, unset
		default:
			p, last = 0, unset
		}
		s++
	}
	return last, ok && last != unset && a.finish(p, len(text), repeating, capturing, marks)
}

// skipSingles advances from step p and position s for as long as the steps match one character each.
func (a *alternative) skipSingles(p int, text string, s int) (step, position int) {
	for ; s < len(text); p, s = p+1, s+1 {
		if st := &a.steps[p]; st.kind != stepLetter && st.kind != stepOne || !st.accepts(text[s]) {
			break
		}
	}
	return p, s
}

// findPrefix returns the first position at or after s where the alternative's prefix
// occurs, or -1.
func (a *alternative) findPrefix(text string, s int) int {
	if a.start && s == 0 { // a.possible has matched the prefix
		return 0
	}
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
func setMark(marks []int32, mark int32, at int) {
	if uint(mark) < uint(len(marks)) {
		marks[mark] = int32(at)
	}
}

// setFirst is called when a character class with + has matched its first character, at
// text position s. If a parenthesis follows the +, setFirst records its position in
// marks. length is the length of the text.
func (st *step) setFirst(marks []int32, s, length int) {
	if s+1 == length {
		s++
	}
	setMark(marks, st.mark, s)
}

// repeat runs a repetition (* or +): starting at position s, it consumes characters of
// the step's class. If it reaches one that the pattern's next item also accepts, it
// returns that position with next == true. Otherwise it returns the position of the
// first character outside the class.
func (st *step) repeat(text string, s int, marks []int32) (end int, next bool) {
	if st.open {
		if st.class == anything {
			s = len(text)
		}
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
		s += i // skip to the character at which the loop below stops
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

// finish reports whether the alternative matches although the text has ended while the
// search is still at step p. length is the length of the text.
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
