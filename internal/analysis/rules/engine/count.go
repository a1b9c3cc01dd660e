package engine

import (
	"slices"
	"strings"
	"sync/atomic"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/portscan"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/scenario"
)

// maxEarlier is the maximum number of earlier events whose logs a verdict includes.
const maxEarlier = 11

// counter is scratch space for evaluating frequency rules on one event.
type counter struct {
	own, global []frequency.Place // buckets to store the event in: this worker's, and those shared by all
	values      []uint64
	counted     []*frequency.Event
	targets     portscan.Tally
	failures    []*scenario.Note // that the last scenario has counted
	seen        int              // events that the last lookBack counted, plus this one; 0 if this one lacks a same_* field
	isIgnored   bool             // the last lookBack found an ignore period for the event's key
	locked      bool             // this worker has locked the shared events; see lockGlobal

	forwarded   forwardedEvent
	isForwarded bool // a cluster-wide rule counts the event, so send it to the Correlator
	sharesLogin bool // the master needs the event for the scenarios
	record      []byte
	held        [][]byte // see HasEventsToShare
}

// place returns the bucket in which a frequency rule counts the current event. It
// returns false if the event lacks one of the rule's same_* fields, or the target that it counts.
func (w *Worker) place(c *rule.Counts) (frequency.Place, bool) {
	seed := w.engine.memories.seed
	p := frequency.Place{Rule: &w.rules.frequencies[c.Rule.Index].Rule, Key: 1}
	if !c.Global {
		p.Key = frequency.Mix(p.Key, hashText(seed, w.event.AgentID))
	}
	if c.Regex {
		p.Key = frequency.Mix(p.Key, hashText(seed, w.category()))
	}
	for _, s := range c.Same {
		text, ok := w.text(s)
		if !ok {
			return p, false
		}
		p.Key = frequency.Mix(p.Key, hashText(seed, text))
		if s == rule.Subject(event.SrcIP) && isLoopback(text) && c.Rule.IsShipped() { // on each device it is another client
			p.Key = frequency.Mix(p.Key, hashText(seed, w.event.Device()))
		}
	}
	if w.rules.trusted.of(c.Rule).countsApart && w.isTrusted() {
		p.Key = frequency.Mix(p.Key, hashText(seed, trustedPrefix))
	}
	if slices.ContainsFunc(c.Different, w.lacksPlace) { // an unknown country isn't another country
		return p, false
	}
	from := len(w.counter.values)
	isCounted := true
	if c.DistinctTargets {
		w.counter.values, isCounted = w.target(w.counter.values)
	} else {
		w.counter.values = w.differing(w.counter.values, c)
	}
	p.Values = w.counter.values[from:]
	return p, isCounted
}

// differing appends the hashes of the rule's different_* fields.
func (w *Worker) differing(values []uint64, c *rule.Counts) []uint64 {
	if c.DifferentDynamic { // extra value: two events that both lack dynamic fields must not count as different
		values = append(values, uint64(1-min(1, len(w.event.Dynamic))))
	}
	for _, s := range c.Different {
		value := uint64(0)
		if text, ok := w.text(s); ok {
			value = hashText(w.engine.memories.seed, text) | 1
		}
		values = append(values, value)
	}
	return values
}

// count reports whether a frequency rule has enough earlier events within its
// timeframe.
func (w *Worker) count(c *rule.Counts) bool {
	k := &w.counter
	w.progress.hasCounted = true
	newest := w.lookBack(c)
	complete := k.seen > c.Earlier+1 && !w.isReportedByOtherRule(c.Rule)
	if c.Rule.Login == rule.Guessing {
		w.login.productCount = max(w.login.productCount, k.seen)
	}
	if k.seen > 0 && w.shares(c) {
		k.forwarded.Counts = append(k.forwarded.Counts, attempt{c.Rule.ID, complete})
		k.isForwarded = true
	}
	if !complete {
		return false
	}
	w.restart(c, newest)
	w.login.productTimeframe = c.Timeframe
	shown := min(len(k.counted), maxEarlier)
	if c.Regex {
		shown = min(shown, c.Earlier)
	}
	for i := len(w.earlier); i < shown; i++ { // keep the logs that a parent frequency rule has added, and fill up to shown
		w.earlier = append(w.earlier, k.counted[i].Text)
		w.origins[i] = k.counted[i].Origin
	}
	return true
}

// lookBack finds the earlier events that count towards a frequency rule and stores
// them in w.counter.counted. It returns the newest of these events, or nil.
func (w *Worker) lookBack(c *rule.Counts) (newest *frequency.Event) {
	k := &w.counter
	k.values, k.counted, k.seen = k.values[:0], k.counted[:0], 0
	p, ok := w.place(c)
	k.isIgnored = ok && w.ignoresKey(c, &p)
	if !ok || k.isIgnored {
		return nil
	}
	now := w.moment()
	m := w.memoryOf(c)
	if c.DistinctTargets {
		return w.countTargets(m, &p, now)
	}
	k.counted, newest = m.Count(&p, now, k.counted)
	k.seen = len(k.counted) + 1
	if len(c.Different) == 0 && c.CountsOwnEvents && c.Rule.Level > 0 {
		k.seen += w.event.Repeats
	}
	return newest
}

// restart makes a frequency rule count from zero again after it has fired. To do so, it
// marks the current event and the newest counted event with the rule's level. When a
// rule of that level or a lower one counts earlier events, it stops at the mark.
func (w *Worker) restart(c *rule.Counts, newest *frequency.Event) {
	w.mark = c.Rule.Level
	if c.Earlier > 0 && newest != nil {
		w.markEvent(newest, w.mark)
	}
}

func (w *Worker) markEvent(e *frequency.Event, level int) {
	before := e.Mark.Swap(int32(level))
	w.progress.marks = append(w.progress.marks, markChanged{mark: e.Mark, event: e.ID, before: before, level: level})
}

// notRemembered is the result of rememberShared for an event that no frequency rule counts.
var notRemembered frequency.Event

// remember stores the current event for the frequency rules that count matches of r.
func (w *Worker) remember(r *rule.Rule) { w.rememberOwn(w.rememberShared(r)) }

// rememberShared is the part of remember that needs the shared memory. It returns the event, which the
// caller must pass to rememberOwn.
func (w *Worker) rememberShared(r *rule.Rule) frequency.Event {
	k := &w.counter
	k.own, k.global, k.values = k.own[:0], k.global[:0], k.values[:0]
	for _, by := range r.CountedBy {
		c := by.Counts
		if w.forCluster && !w.rules.frequencies[c.Rule.Index].overCluster {
			continue
		}
		if c.Pattern != nil && !w.search(c.Rule, c.Pattern, w.log()) {
			continue
		}
		p, ok := w.place(c)
		if !ok || w.ignoresKey(c, &p) {
			continue
		}
		p.Times = by.Times
		if !r.Context { // the alert of a rule that counts stands for all repeats
			p.Times *= 1 + w.event.Repeats
		}
		if w.isShared(c) {
			k.global = append(k.global, p)
		} else {
			k.own = append(k.own, p)
		}
		if w.shares(c) {
			k.forwarded.Rule = r.ID
			k.forwarded.HasRule = true
			k.isForwarded = true
		}
	}
	if len(k.own)+len(k.global) == 0 {
		return notRemembered
	}
	if len(k.global) > 0 {
		w.lockGlobal() // before the id is drawn, so that ids follow the order in the shared store
	}
	e := w.newRemembered()
	if len(k.global) > 0 {
		w.lockGlobal().Add(e, k.global)
		w.changes.event(sharedStore, e, k.global)
	}
	return e
}

func (w *Worker) rememberOwn(e frequency.Event) {
	if e.Mark != nil {
		w.memory.Add(e, w.counter.own)
		w.changes.event(w.store(), e, w.counter.own)
	}
}

// newRemembered returns the current event in the form in which it is stored, with a new id.
func (w *Worker) newRemembered() frequency.Event {
	w.event.BuildText()
	e := frequency.Event{
		Time:   w.now,
		Text:   strings.Clone(w.event.Full),
		Mark:   new(atomic.Int32),
		Sender: senderHash(w.event.AgentID),
	}
	e.Mark.Store(int32(w.mark))
	e.Delay = w.moment().Delay
	e.Origin = w.event.Origin()
	e.ID = w.engine.memories.lastID.Add(1)
	return e
}

// isShared reports whether a rule counts the current event together with the events of
// other workers.
func (w *Worker) isShared(c *rule.Counts) bool {
	return !w.forCluster && (c.Global || w.event.AgentID == event.NodeID)
}

// memoryOf returns the store in which a rule counts the current event. It locks a shared one.
func (w *Worker) memoryOf(c *rule.Counts) *frequency.Memory {
	if w.isShared(c) {
		return w.lockGlobal()
	}
	return w.memory
}

// lockGlobal locks and returns the store of recent events that all workers share. The
// lock is held until the event is stored. If it were released between counting an event and
// storing it, two workers could each miss the other's event.
func (w *Worker) lockGlobal() *frequency.Memory {
	if !w.counter.locked {
		w.engine.memories.globalMu.Lock()
		w.counter.locked = true
	}
	return w.engine.memories.global
}

func (w *Worker) unlockGlobal() {
	if w.counter.locked {
		w.counter.locked = false
		w.engine.memories.globalMu.Unlock()
	}
}

// endCounting saves the marks, unlocks the shared memory, and sends the event to the
// Correlator if a rule counts it across the cluster. It runs after every event, even
// after a panic.
func (w *Worker) endCounting() {
	for _, m := range w.progress.marks {
		w.changes.mark(m.event, m.level)
	}
	w.progress.marks = w.progress.marks[:0]
	w.unlockGlobal()
	if w.counter.isForwarded {
		w.share()
	}
	if w.counter.sharesLogin {
		w.shareLogin()
	}
}
