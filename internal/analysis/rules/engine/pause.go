package engine

import (
	"slices"
	"sync/atomic"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/rule"
)

// This file lets an event pause within a search, while other events are counted and snapshots are
// taken (see slow.go in package service). A paused event has no part in any count: all its
// searches come before it is remembered, and Suspend undoes its counting so far. The walk through
// the rules is then repeated, with the answers that it has got.

// Fork returns a worker that shares the memory of w, and reports its searches to meter. The forks
// of a worker must take turns: one may run while each other is idle, or is within meter.Pause and
// has called Suspend. The running event and the paused ones must have different senders.
func (w *Worker) Fork(meter *match.Meter) *Worker {
	fork := &Worker{engine: w.engine, accumulator: w.accumulator, memory: w.memory, processes: w.processes, meter: meter, changes: new(changes)}
	fork.timing.backlogs = w.timing.backlogs
	fork.timing.clock.Zones = w.timing.clock.Zones
	fork.Update()
	return fork
}

// Analyse returns the results of Process and Sigma, or of Evaluate and Sigma if the event is
// decoded. Unlike these, it may be suspended.
func (w *Worker) Analyse(e *event.Event, isDecoded bool) (v event.Verdict, findings []Finding) {
	w.scanned = false
	if isDecoded {
		w.decoders.Refine(e)
	} else {
		w.decode(e)
		v.Dropped = w.drops(e)
	}
	matches := w.matchSigma(e)
	if !v.Dropped {
		v = w.evaluate(e)
	}
	return v, w.findingsOf(e, matches)
}

// progress records the current walk through the rules.
type progress struct {
	answers []result
	known   int // how many of the answers are reused

	marks      []markChanged
	hasCounted bool // the walk depends on earlier events
	isStale    bool // these events may have changed since
}

// result is the answer to a search, or to a condition that must be tested only once.
type result struct {
	question
	holds    bool
	previous *string // previous log of check_diff
}

// question has either a pattern and a text, or a condition.
type question struct {
	pattern   *match.Pattern
	condition *rule.Condition
	text      string
}

// markChanged records that a frequency rule has marked an earlier event; see Worker.restart.
type markChanged struct {
	mark   *atomic.Int32
	event  uint64
	before int32
	level  int
}

// recall returns the answer that an earlier walk has got, or nil.
func (p *progress) recall(q question) *result {
	for i := range p.answers[:p.known] {
		if p.answers[i].question == q {
			return &p.answers[i]
		}
	}
	return nil
}

// Suspend lets other workers and snapshots use the memory, until the meter's Pause returns.
func (w *Worker) Suspend() {
	w.progress.isStale = w.progress.hasCounted
	w.undoCounting()
}

func (w *Worker) undoCounting() {
	for _, m := range slices.Backward(w.progress.marks) {
		m.mark.Store(m.before)
	}
	w.progress.marks = w.progress.marks[:0]
	w.counter.forwarded.Counts = w.counter.forwarded.Counts[:0]
	w.counter.isForwarded = false
	w.unlockGlobal()
}

// decide applies the scenarios to the result of a walk. If the event pauses after it has read
// a count, that count may be stale, so decide repeats the walk and the scenarios.
func (w *Worker) decide(walked *rule.Rule) *rule.Rule {
	p := &w.progress
	for {
		fired := w.escalate(walked)
		if fired != nil {
			w.searchAhead(fired)
		}
		if w.login.staysCounted {
			w.searchAhead(w.login.rule)
		}
		if !p.isStale {
			return fired
		}
		w.undoCounting()
		w.beginWalk()
		p.known = len(p.answers)
		walked = w.walk()
	}
}

// searchAhead runs the searches of if_matched_regex that conclude may need for a rule.
func (w *Worker) searchAhead(fired *rule.Rule) {
	if fired.Level == 0 {
		return
	}
	countedBy := fired.CountedBy
	if fired.IgnoresAll() && w.parent != nil {
		countedBy = slices.Concat(countedBy, w.parent.CountedBy)
	}
	for _, by := range countedBy {
		if c := by.Counts; c.Pattern != nil {
			w.search(c.Rule, c.Pattern, w.log())
		}
	}
	w.progress.known = len(w.progress.answers)
}

// isChangedOrFirstSeen tests check_diff or if_fts. Both store the event, so a repeated walk gets the first answer.
func (w *Worker) isChangedOrFirstSeen(r *rule.Rule, c *rule.Condition) bool {
	a := result{condition: c}
	switch earlier := w.progress.recall(a.question); {
	case earlier != nil:
		a = *earlier
	case c.Test == rule.Diff:
		a.previous = w.changedFrom(r)
		a.holds = a.previous != nil
	default:
		a.holds = w.firstSeen()
	}
	w.progress.answers = append(w.progress.answers, a)
	if a.previous != nil {
		w.previous = a.previous
		w.earlier = append(w.earlier[:0], "Previous output:", *a.previous)
		w.origins[0], w.origins[1] = w.event.Origin(), w.event.Origin()
	}
	return a.holds
}
