package pcre

import "slices"

// This file lets the DFA skip most of a text for patterns such as [0-9a-f]{32}. Their matches are
// long runs of bytes from a small alphabet, so one other byte rules out many positions.

const (
	// minRun is the length from which skipping is faster than the DFA, and maxRun the length
	// beyond which it gains no more.
	minRun, maxRun = 6, 64
	// Larger automata have fixed texts to search for, and measuring them would take long.
	maxMeasuredWidth, maxMeasuredProgram = 16, 1000
)

// measureRun returns the number of bytes that every match has at least, up to maxRun. It returns
// 0 if skipping doesn't pay.
func (d *dfa) measureRun() int {
	if d.anchored || d.width > maxMeasuredWidth || len(d.program) > maxMeasuredProgram {
		return 0
	}
	n, threads := nfa{program: d.program, visited: make([]uint32, len(d.program))}, []thread{{}}
	for length := range maxRun {
		var all []thread // the threads after any byte
		for _, symbol := range d.symbols {
			for before := range contexts {
				next, matched := n.advance(threads, before, symbol)
				if matched && length < minRun {
					return 0
				} else if matched {
					return length
				}
				all = append(all, next...)
			}
		}
		n.next = all
		threads = slices.Clone(n.survivors())
	}
	return maxRun
}

// firstRun returns the first position from start on at which d.run bytes of the alphabet follow,
// or -1. It reads backwards from where that run would end.
func (d *dfa) firstRun(text string, start int) int {
	for start+d.run <= len(text) {
		i := start + d.run
		for i > start && d.alphabet.has(text[i-1]) {
			i--
		}
		if i == start {
			return start
		}
		start = i
	}
	return -1
}
