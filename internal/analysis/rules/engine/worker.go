package engine

import (
	"fmt"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/pattern/match"
	"testudo/internal/analysis/rules/ancestry"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/sigma"
)

// Worker analyses the events of a fixed subset of the agents.
type Worker struct {
	engine      *Engine
	rules       *rules
	decoders    *decoder.Worker
	accumulator *decoder.Accumulator
	memory      *frequency.Memory // recent events of the worker's agents; nil in a Preparer
	processes   *ancestry.Table   // recent Linux processes of the worker's senders; nil in a Preparer
	forCluster  bool              // set in a Correlator's worker, which stores the events of all agents
	matcher     *sigma.Matcher    // nil without Sigma rules
	changes     *changes          // nil unless the worker is a part of a Memory
	meter       *match.Meter      // nil unless the worker is a fork or a Preparer

	// Trace, if set, receives a line for each step through the rules: "Trying rule: ID
	// - TEXT", "*Rule ID matched", "*Trying child rules".
	Trace func(line string)

	// State of the current event.
	event    *event.Event
	now      int64     // arrival time in Unix seconds
	found    match.Set // the patterns' literal strings that the scanner found in the log
	scanned  bool      // found is up to date
	texts    texts
	matched  uint       // counts the rules that have matched
	fired    *rule.Rule // nil until the walk is settled
	parent   *rule.Rule // parent of the rule that fired
	mark     int        // level of the last frequency rule that reached its threshold with this event, or 0
	earlier  []string   // texts for Verdict.Earlier
	previous *string    // the previous log found by check_diff, for Verdict.Previous

	origins  [maxEarlier]event.Origin // the agent of each text in earlier
	counter  counter
	login    loginState
	timing   timing
	progress progress
	findings []Finding
	process  ancestry.Record
	scratch  []byte // buffer for a lower-cased value, or a description

	candidates bitmap // child rules still to try: a stack with one bitmap per tree level

	noIndex  bool      // try all children, without the indexes
	recorder *recorder // nil outside of Explain
	prepared *Prepared // nil outside of Prepare and probe
	probing  *probe    // nil outside of probe
}

// maxAccumulated is the number of ids that a worker's accumulator remembers.
const maxAccumulated = 4096

// maxProcessBytes bounds a worker's table of Linux processes. It holds about 40,000.
const maxProcessBytes = 8 << 20

// Worker returns a new worker. A worker is not safe for concurrent use.
func (e *Engine) Worker() *Worker { return e.newWorker(e.memories.add(workerLateness)) }

func (e *Engine) newWorker(m *frequency.Memory) *Worker {
	w := &Worker{engine: e, accumulator: decoder.NewAccumulator(maxAccumulated), memory: m}
	w.processes = ancestry.New(maxProcessBytes)
	w.timing.backlogs = new(logtime.Backlogs)
	w.timing.clock.Zones = e.options.Zones
	w.Update()
	return w
}

// Update switches the worker to the ruleset last passed to Engine.Use. It is cheap if
// the ruleset hasn't changed.
func (w *Worker) Update() {
	newest := w.engine.rules.Load()
	if newest == w.rules {
		return
	}
	w.rules, w.decoders, w.texts = newest, newest.decoders.Worker(), texts{}
	w.decoders.HasRule = newest.isForwardable
	w.decoders.Meter = w.meter
	if w.memory != nil {
		newest.frequencies.update(w.memory)
	}
	w.matcher, w.findings = nil, nil
	if newest.sigma.Rules != nil {
		w.matcher = newest.sigma.Matcher()
		w.matcher.Meter = w.meter
	}
}

// Process decodes a parsed event, fills in accumulated fields and applies the rules. It
// copies any strings that it keeps, so the caller may reuse the event's buffer
// afterwards.
func (w *Worker) Process(e *event.Event) event.Verdict {
	w.decode(e)
	if w.drops(e) {
		return event.Verdict{Dropped: true}
	}
	return w.evaluate(e)
}

func (w *Worker) decode(e *event.Event) {
	w.decodeLine(e)
	w.scanned = true
	w.accumulate(e)
}

func (w *Worker) drops(e *event.Event) bool {
	return w.engine.options.DropFirewall && IsIncompleteFirewall(e)
}

func accumulates(e *event.Event) bool { return e.Decoder != nil && e.Decoder.Accumulate }

// accumulate fills in the fields that the event's decoder carries over from earlier events.
func (w *Worker) accumulate(e *event.Event) {
	if !accumulates(e) {
		return
	}
	a, store := w.accumulator, ownStore
	if e.AgentID == event.NodeID {
		w.engine.accumulatorMu.Lock()
		defer w.engine.accumulatorMu.Unlock()
		a, store = w.engine.accumulator, sharedStore
	}
	a.Backlog = time.Duration(w.engine.memories.backlog.Load()) * time.Second
	if entry := a.Complete(e); entry != nil {
		entry.Sender = senderHash(e.AgentID)
		w.changes.accumulated(store, entry)
	}
}

// Evaluate applies the rules to an event that is already decoded. It scans the log for
// literals only on demand, because the rules for modules' messages mostly test fields, not
// the log.
func (w *Worker) Evaluate(e *event.Event) event.Verdict {
	w.scanned = false
	w.decoders.Refine(e)
	if w.recorder != nil {
		e.BuildText() // an explanation shows it
	}
	return w.evaluate(e)
}

// scan finds the literals in the current event's log.
func (w *Worker) scan(log string) {
	w.rules.scanners[rule.Log].Scan(log, &w.found)
	w.scanned = true
}

// begin resets the per-event state.
func (w *Worker) begin(e *event.Event) {
	w.event, w.now = e, e.Received.Unix()
	w.texts.reset(e, w.rules.tree.Subjects)
	e.UseLocator(w.rules.locator)
	w.progress.answers = w.progress.answers[:0]
	w.progress.known = 0
	w.beginTiming()
	w.beginWalk()
}

// beginWalk resets the results of a walk through the rules.
func (w *Worker) beginWalk() {
	w.progress.hasCounted, w.progress.isStale = false, false
	w.candidates = w.candidates[:0] // a panic during an earlier event may have left entries
	w.login = loginState{}
	w.fired, w.parent = nil, nil
	w.mark, w.earlier, w.previous = 0, w.earlier[:0], nil
}

// evaluate applies the rules. The caller has set w.scanned for this event.
func (w *Worker) evaluate(e *event.Event) event.Verdict {
	w.begin(e)
	defer w.endCounting()

	if e.ForwardedRule != 0 { // 0 means "not forwarded", so don't look up a rule with id 0
		if r := w.rules.byID[e.ForwardedRule]; r != nil {
			w.searchAhead(r)
			return w.conclude(r, 0)
		}
	}
	return w.settle(w.decide(w.walk()))
}

// walk returns the rule that fires for the current event, or nil.
func (w *Worker) walk() *rule.Rule {
	for _, root := range w.rules.byCategory[w.category()] {
		if fired := w.try(root); fired != nil {
			return fired
		}
	}
	return nil
}

// settle counts a result of walk, and returns its verdict.
func (w *Worker) settle(fired *rule.Rule) event.Verdict {
	w.fired = fired
	if fired == nil {
		return w.verdict()
	}
	return w.conclude(fired, w.rules.tallies[fired.Index].hits.Add(1))
}

// category returns the type of the event's decoder, which selects the root rules to
// try.
func (w *Worker) category() string {
	if d := w.event.Decoder; d != nil {
		return d.Type
	}
	return "syslog"
}

// decoder returns the name of the event's decoder, for <decoded_as>. It returns "" if
// no decoder matched.
func (w *Worker) decoder() string {
	if d := w.event.Decoder; d != nil {
		return d.Name
	}
	return ""
}

// try returns the rule that fires at or below a tree node, or nil.
func (w *Worker) try(n *node) *rule.Rule {
	r := n.rule
	if w.Trace != nil {
		w.Trace(fmt.Sprintf("Trying rule: %d - %s", r.ID, r.Description))
	}
	held, matched := w.matches(r)
	if w.recorder != nil {
		w.record(r, held, matched)
	}
	if w.probing != nil {
		w.probing.note(n, held)
	}
	if !matched {
		return nil
	}
	if w.Trace != nil {
		w.Trace(fmt.Sprintf("*Rule %d matched", r.ID))
	}
	w.matched++
	matchedBefore := w.matched
	if len(n.children) > 0 {
		if w.Trace != nil {
			w.Trace("*Trying child rules")
		}
		if fired := w.tryChildren(n); fired != nil {
			if w.parent == nil {
				w.parent = r
			}
			return fired
		}
	}
	isDeepest := w.matched == matchedBefore
	if (isDeepest || raisesAlerts(r)) && w.probing == nil {
		w.event.Reach = max(w.event.Reach, n.reach)
	}
	if r.NoAlert {
		return nil
	}
	return r
}
