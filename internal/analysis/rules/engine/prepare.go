package engine

import (
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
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
	if w.matcher != nil && !accumulates(e) {
		p.matches = append(p.matches, w.matcher.Match(e)...)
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
	matches := p.matches
	if w.matcher != nil && accumulates(e) {
		matches = w.matcher.Match(e)
	}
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

// evaluateDecided is like evaluate, but takes the result of the walk from p.
func (w *Worker) evaluateDecided(e *event.Event, p *Prepared) event.Verdict {
	w.begin(e)
	defer w.endCounting()
	w.parent = p.parent
	return w.settle(w.decide(p.fired))
}
