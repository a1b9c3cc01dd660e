package engine

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/ancestry"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/sigma"
)

// Prepared holds the part of an event's analysis that doesn't depend on earlier events. A value
// can be reused for the next event.
type Prepared struct {
	rules   *rules
	found   match.Set
	scanned bool

	isDecided     bool // no rule on the way asked about earlier events, so fired is final
	fired, parent *rule.Rule
	matches       []sigma.Match

	process       ancestry.Record // valid if hasProcess
	hasProcess    bool
	needsAncestry bool // a Sigma rule asked for the process's ancestors, so matches isn't final
}

// Preparer returns a stateless worker that supports only [Worker.Prepare]. It reports its
// searches to meter.
func (e *Engine) Preparer(meter *match.Meter) *Worker {
	w := &Worker{engine: e, meter: meter}
	w.Update()
	return w
}

// Prepare does as much of Process and Sigma as it can without the engine's state. So any number
// of workers may prepare events in any order, while one worker passes them to Finish in their
// true order. If e has a decoder, Prepare works like Evaluate.
func (w *Worker) Prepare(e *event.Event, p *Prepared) {
	p.rules = w.rules
	w.scanned = e.Decoder == nil
	if w.scanned {
		w.decodeLine(e)
	} else {
		w.decoders.Refine(e)
	}
	p.isDecided = !accumulates(e) && e.ForwardedRule == 0 && !w.drops(e)
	p.matches = p.matches[:0]
	if p.isDecided {
		gaveUp := e.GaveUp
		w.prepared = p
		w.begin(e)
		p.fired = w.walk()
		w.prepared = nil
		p.parent = w.parent
		if !p.isDecided {
			e.GaveUp = gaveUp // Finish may take another way through the rules
		}
	}
	p.found, w.found, p.scanned = w.found, p.found, w.scanned
	p.hasProcess = false
	if w.matcher != nil && !accumulates(e) {
		p.hasProcess = w.matcher.ReportedProcess(e, &p.process)
		p.matches = append(p.matches, w.matcher.Match(e)...)
		p.needsAncestry = w.matcher.NeededAncestry()
	}
}

// postpones reports whether a question about earlier events must wait for Finish.
func (w *Worker) postpones() bool {
	if w.prepared != nil {
		w.prepared.isDecided = false
	}
	return w.prepared != nil
}

// CanFinish reports whether an event was prepared with the ruleset that w uses.
func (w *Worker) CanFinish(p *Prepared) bool { return p.rules == w.rules }

// Finish completes the analysis of a prepared event, for which CanFinish must hold. It returns the
// results of [Worker.Analyse], and may be suspended likewise.
func (w *Worker) Finish(e *event.Event, p *Prepared) (v event.Verdict, findings []Finding) {
	p.found, w.found = w.found, p.found
	w.scanned = p.scanned
	w.accumulate(e)
	matches := w.finishSigma(e, p)
	switch {
	case w.drops(e):
		v.Dropped = true
	case p.isDecided:
		v = w.evaluateDecided(e, p)
	default:
		v = w.evaluate(e)
	}
	return v, w.findingsOf(e, matches)
}

// finishSigma is like matchSigma, but takes the matches from p unless they depend on earlier events.
func (w *Worker) finishSigma(e *event.Event, p *Prepared) []sigma.Match {
	if accumulates(e) {
		return w.matchSigma(e)
	}
	if !p.hasProcess {
		return p.matches
	}
	e.Ancestry = w.processes.Add(e, &p.process)
	if p.needsAncestry {
		return w.matcher.Match(e)
	}
	return p.matches
}

// evaluateDecided is like evaluate, but takes the result of the walk from p.
func (w *Worker) evaluateDecided(e *event.Event, p *Prepared) event.Verdict {
	w.begin(e)
	defer w.endCounting()
	w.parent = p.parent
	return w.settle(w.decide(p.fired))
}
