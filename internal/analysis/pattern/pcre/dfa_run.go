package pcre

import (
	"strings"
	"sync/atomic"
)

// cursor is the progress of a search with the DFA.
type cursor struct {
	state state
	pos   int // the next byte to read
	idle  int // the last known position at which no match was under way
}

// find looks for the first match that starts at or after start. If there is none, it
// returns from == -1. Otherwise no match starts before from, and find has seen the end of
// one at "to". If the cache is full, sure is false and "to" is the end of the text.
func (d *dfa) find(text string, start int) (from, to int, sure bool) {
	if d.run > 0 {
		if start = d.firstRun(text, start); start < 0 {
			return -1, 0, true
		}
	}
	c := d.cache.Load()
	body := strings.TrimSuffix(text, "\n")
	at := cursor{d.idleAt(text, start), start, start}
	if !d.anchored && len(body)-start >= firstStretch+lanes*minLane {
		d.walk(c, &at, body[:start+firstStretch])
		for !d.isFinal(at.state) && len(body)-at.pos >= lanes*minLane {
			lane := min((len(body)-at.pos)/lanes, maxLane)
			if !d.skipBlock(c, &at, body, lane) {
				d.walk(c, &at, body[:at.pos+lanes*lane])
			}
		}
	}
	d.walk(c, &at, body)
	if at.pos < len(text) && !d.isFinal(at.state) {
		at.state, at.pos = d.step(c, at.state, d.width-2), len(text)
	}
	switch d.step(c, at.state, d.width-1) {
	case rowMatched * d.width:
		return at.idle, at.pos, true
	case rowDead * d.width:
		return -1, 0, true
	}
	if c.missed.Add(int64(len(text)-at.idle)) > retryFactor*int64(d.limit) {
		d.cache.CompareAndSwap(c, d.newCache())
	}
	return at.idle, len(text), false
}

func (d *dfa) isFinal(s state) bool { return s < rowIdle*d.width }

// walk moves the cursor to the end of text, or until its state is final.
func (d *dfa) walk(c *cache, at *cursor, text string) {
	for at.pos < len(text) && !d.isFinal(at.state) {
		d.walkKnown(*c.table.Load(), at, text)
		if at.pos < len(text) {
			at.state = d.step(c, at.state, state(d.class[text[at.pos]]))
			at.pos++
		}
	}
}

// walkKnown is the inner loop of walk. It stops before a transition that is unknown or
// leads to a final state.
func (d *dfa) walkKnown(table []atomic.Uint32, at *cursor, text string) {
	s, pos, idle := at.state, at.pos, at.idle
	firstIdle, firstBusy := rowIdle*d.width, rowBusy*d.width
	for ; pos < len(text); pos++ {
		if s < firstBusy {
			idle = pos
		}
		next := table[s+state(d.class[text[pos]])].Load()
		if next < firstIdle {
			break
		}
		s = next
	}
	*at = cursor{s, pos, idle}
}

// Each look-up in the table waits for the one before, which leaves the processor mostly
// idle. So a text is read in blocks of four lanes, whose look-ups overlap.
const (
	lanes            = 4
	minLane, maxLane = 12, 128 // bytes
	firstStretch     = 16      // bytes that are read first, in case the text matches at once
)

// skipBlock moves the cursor over a block in which no match ends. It returns false, and
// leaves the cursor alone, if a match does end there or the cache is full.
//
// The state at the start of a lane isn't known until the lane before is done. So all lanes
// start with the state of the first as a guess, and crossLane corrects the results.
func (d *dfa) skipBlock(c *cache, at *cursor, text string, lane int) bool {
	ends := runLanes(*c.table.Load(), &d.class, at.state, text[at.pos:], lane)
	s, idle := at.state, at.idle
	for i, end := range ends {
		pos := at.pos + i*lane
		if end == rowUnknown {
			again := cursor{state: at.state, pos: pos}
			d.walk(c, &again, text[:pos+lane])
			end = again.state
		}
		if s < rowBusy*d.width {
			idle = pos
		}
		if s = d.crossLane(c, text[pos:pos+lane], s, at.state, end); d.isFinal(s) {
			return false
		}
	}
	*at = cursor{s, at.pos + lanes*lane, idle}
	return true
}

// crossLane returns the state to which text leads from s, given that it leads from guess to
// end. The two usually meet after a few bytes.
func (d *dfa) crossLane(c *cache, text string, s, guess, end state) state {
	table := *c.table.Load()
	for i := 0; s != guess; i++ {
		if i == len(text) {
			return s
		}
		column := state(d.class[text[i]])
		next := table[s+column].Load()
		if next == rowUnknown {
			if next = d.step(c, s, column); next == rowUnknown {
				return next
			}
			table = *c.table.Load()
		}
		s, guess = next, table[guess+column].Load()
	}
	return end
}

// runLanes returns the states to which the four lanes at the start of text lead.
func runLanes(table []atomic.Uint32, class *[256]uint8, start state, text string, lane int) [lanes]state {
	first, second, third, fourth := text[:lane], text[lane:][:lane], text[2*lane:][:lane], text[3*lane:][:lane]
	a, b, c, d := start, start, start, start
	for i := range lane {
		a = table[a+state(class[first[i]])].Load()
		b = table[b+state(class[second[i]])].Load()
		c = table[c+state(class[third[i]])].Load()
		d = table[d+state(class[fourth[i]])].Load()
	}
	return [lanes]state{a, b, c, d}
}
