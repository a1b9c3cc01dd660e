package service

import (
	"slices"
	"time"
)

// This file shares a worker's time with the events that it has set aside because their searches take long. So a
// slow pattern delays only its own sender (docs/reference/patterns.md#slow-events).
//
// A worker runs each batch in a coroutine, which pauses within a search once one event has used a pcre.Slice of work.
// The worker then holds that sender's queue, puts the rest of the batch back, and starts another coroutine. Only one
// coroutine runs at a time, so they share the worker's memory without locks. Slow events get as much time as the last
// batch took, and all idle time.
//
// A paused event holds no lock, and stays first in its sender's queue. So it counts in the backlog, and a stop or a
// crash finds it unfinished. pause.go in package engine says why it has no part in any count.

const (
	// maxSlow bounds the slow events of a worker. At the bound, it takes no new events.
	maxSlow = 128
	// maxSpare bounds the idle analysers that a worker keeps.
	maxSpare = 4

	// The oldest slow event may use as much memory as a search can. If the others hold
	// maxSlowBytes together, only searches below smallSearchBytes go on beside it.
	maxSlowBytes     = 16 << 20
	smallSearchBytes = 256 << 10

	// slowTurn is the longest time that slow events get between two batches.
	slowTurn = 2 * time.Millisecond
)

// slowEvent is an event whose analyser has paused. The later events of its sender wait in the spool.
type slowEvent struct {
	*analyser
	release func() // see spool.Spool.Hold
	turns   int
}

// continueSlow works on the slow events for about the given time.
func (w *worker) continueSlow(duration time.Duration) {
	if len(w.slow) == 0 {
		return
	}
	w.busy.Lock()
	defer w.busy.Unlock()
	for end := time.Now().Add(duration); len(w.slow) > 0 && time.Now().Before(end); {
		i := w.nextSlow()
		e := &w.slow[i]
		e.turns++
		w.advance(e.analyser)
		if !e.isPaused {
			e.release()
			w.retire(e.analyser)
			w.slow = slices.Delete(w.slow, i, i+1)
		}
	}
}

// nextSlow returns the index of the slow event whose turn it is. Every other turn goes to the
// oldest, so that each event ends. The rest go to the event that has had the fewest, so that a
// search of milliseconds doesn't wait for a search of seconds.
func (w *worker) nextSlow() (next int) {
	w.isOldestDue = !w.isOldestDue
	if w.isOldestDue {
		return 0
	}
	bytes := 0
	for _, e := range w.slow[1:] {
		bytes += e.searchBytes
	}
	for i, e := range w.slow {
		mayGrow := bytes < maxSlowBytes || e.searchBytes < smallSearchBytes
		if mayGrow && e.turns < w.slow[next].turns {
			next = i
		}
	}
	return next
}

// updateRules switches the idle analysers to the newest ruleset. The caller holds w.busy.
func (w *worker) updateRules() {
	w.engine.Update()
	if w.preparer != nil {
		w.preparer.Update()
	}
	for _, a := range w.spare {
		a.engine.Update()
	}
}

// idleAnalyser returns an analyser without an event. The caller holds w.busy.
func (w *worker) idleAnalyser() *analyser {
	last := len(w.spare) - 1
	if last < 0 {
		return newAnalyser(w)
	}
	a := w.spare[last]
	w.spare = slices.Delete(w.spare, last, last+1)
	return a
}

// retire keeps or ends an analyser that has finished its events. The caller holds w.busy.
func (w *worker) retire(a *analyser) {
	if len(w.spare) == maxSpare {
		a.stop()
		return
	}
	w.spare = append(w.spare, a)
}

// stopAnalysers ends all analysers. The slow events stay in the spool.
func (w *worker) stopAnalysers() {
	w.busy.Lock()
	defer w.busy.Unlock()
	for _, e := range w.slow {
		e.stop()
	}
	for _, a := range w.spare {
		a.stop()
	}
	w.slow, w.spare = nil, nil
}
