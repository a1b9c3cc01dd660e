package engine

import (
	"slices"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
)

// shares reports whether the worker must send the events of frequency rule c to the
// Correlator. It must if the rule counts the events of all nodes together (see
// ClusterGroup).
func (w *Worker) shares(c *rule.Counts) bool {
	return w.engine.options.Share != nil && !w.forCluster && w.rules.frequencies[c.Rule.Index].overCluster
}

// share sends the current event to the Correlator through Options.Share.
func (w *Worker) share() {
	k := &w.counter
	w.event.BuildText()
	k.forwarded.Event = w.event
	k.forwarded.Delay = w.moment().Delay
	k.record = k.forwarded.appendTo(k.record[:0])
	k.forwarded = forwardedEvent{Counts: k.forwarded.Counts[:0]}
	k.isForwarded = false
	if w.changes == nil {
		w.engine.options.Share(k.record)
	} else {
		k.held = append(k.held, slices.Clone(k.record))
	}
}

// HasEventsToShare reports whether the worker holds events for Options.Share. A worker that is a
// part of a [Memory] holds them until ShareEvents is called.
func (w *Worker) HasEventsToShare() bool { return len(w.counter.held) > 0 }

// ShareEvents passes the held events to Options.Share.
func (w *Worker) ShareEvents() {
	for _, record := range w.counter.held {
		w.engine.options.Share(record)
	}
	w.counter.held = nil
}

// Correlator counts the events of all nodes for the rules in ClusterGroup. Each node
// also counts its own events, so a Correlator only adds the alerts that no single node
// has enough events for. It is not safe for concurrent use.
type Correlator struct{ worker *Worker }

// Correlator returns a new correlator with an empty memory.
func (e *Engine) Correlator() *Correlator {
	w := e.newWorker(e.memories.add(NodeLateness))
	w.forCluster = true
	return &Correlator{w}
}

// Update switches the correlator to the ruleset last passed to Engine.Use.
func (c *Correlator) Update() { c.worker.Update() }

// Count adds one event from any node to the cluster-wide counts. record is the encoded
// event, as that node passed it to Options.Share. skew is how far that node's clock is
// behind the local one.
//
// The verdict has a rule only if the event makes a frequency rule fire. If the record
// refers to rules that the local ruleset lacks, they are skipped.
func (c *Correlator) Count(record []byte, skew time.Duration) (*event.Event, event.Verdict, error) {
	s, err := parseForwarded(record)
	if err != nil {
		return nil, event.Verdict{}, err
	}
	w, e := c.worker, s.Event
	c.begin(&s, skew)
	defer w.endCounting()
	w.correlate(w.counting(), s.Sigma)
	if fired := c.fire(s.Counts); fired != nil {
		w.parent = nil // if the rule is suppressed, don't fall back to its parent: the sending node has handled that
		if v := w.settle(w.escalate(fired)); v.Rule != nil {
			return e, v, nil
		}
	}
	if r := w.rules.byID[s.Rule]; s.HasRule && r != nil {
		w.remember(r)
	}
	return e, event.Verdict{}, nil
}

// begin makes the event of another node the current one.
func (c *Correlator) begin(s *forwardedEvent, skew time.Duration) {
	w, e := c.worker, s.Event
	e.Received = e.Received.Add(skew)
	w.scanned = false
	w.begin(e)
	w.timing.isRead = true
	w.timing.delay = s.Delay
	w.findings = w.findings[:0]
}

// Findings returns those of the Sigma correlations that the last call of Count has completed.
func (c *Correlator) Findings() []Finding { return c.worker.findings }

// CloseWindows is like [Worker.CloseWindows].
func (c *Correlator) CloseWindows(now time.Time, delay time.Duration) []Finding {
	return c.worker.CloseWindows(now, delay)
}

// fire re-evaluates the frequency rules that a node tried for the current event, this time
// counting the events of all nodes. It returns the rule that fires, or nil.
func (c *Correlator) fire(attempts []attempt) *rule.Rule {
	w := c.worker
	for _, a := range attempts {
		n := w.rules.overCluster[a.Rule]
		switch {
		case n == nil:
		case a.Complete: // the sending node had enough events on its own and has raised the alert
			w.restart(n.rule.Counts, w.lookBack(n.rule.Counts))
		case w.count(n.rule.Counts):
			w.scan(w.event.Log)
			if fired := w.tryChildren(n); fired != nil {
				return fired
			}
			if !n.rule.NoAlert {
				return n.rule
			}
		}
	}
	return nil
}

// findOverCluster fills r.overCluster: for each rule that counts the events of all
// nodes (see ClusterGroup), it records where the rule first occurs in the rule tree.
func (r *rules) findOverCluster(nodes []*node) {
	for _, n := range nodes {
		if f := r.frequencies[n.rule.Index]; f != nil && f.overCluster && r.overCluster[f.ID] == nil {
			r.overCluster[f.ID] = n
		}
		r.findOverCluster(n.children)
	}
}
