package engine

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/analysis/rules/scenario"
	"testudo/internal/analysis/rules/sigmawindow"
)

// This file saves and restores what the engine remembers: the events of frequency rules,
// "ignore" periods, accumulated fields, the scenarios' logins and the windows of Sigma's correlations. A snapshot and
// a worker's changes are sequences of the same records (docs/internals/formats.md#the-rules-memory).

// The kinds of records.
const (
	seedChange = iota
	eventChange
	markChange
	ignoreChange
	accumulatedChange
	hitChange
	outcomeChange
	originChange // precedes the event or the hit whose agent it names
	delayChange  // precedes a late event or hit
	loginChange
	attackChange // only in snapshots
)

// The stores to which a record can belong.
const (
	ownStore     = iota // that of the worker of the event's agent
	sharedStore         // that of all workers
	clusterStore        // the Correlator's
)

func (w *Worker) store() int {
	if w.forCluster {
		return clusterStore
	}
	return ownStore
}

func senderHash[Text string | []byte](agent Text) (hash uint32) {
	for i := range len(agent) {
		hash = hash*31 + uint32(agent[i])
	}
	return hash
}

// WorkerOf returns the index of the worker that must get the events of an agent or a device.
func WorkerOf[Text string | []byte](agent Text, workers int) int {
	return int(senderHash(agent) % uint32(workers))
}

// changes collects records. A nil *changes ignores them.
type changes struct{ recordWriter }

// begin writes the first numbers of a record, and reports whether c collects records.
func (c *changes) begin(numbers ...int) bool {
	if c != nil {
		for _, n := range numbers {
			c.number(n)
		}
	}
	return c != nil
}

func (c *changes) origin(o event.Origin) {
	if o != event.UnknownOrigin && c.begin(originChange) {
		c.hash(uint64(o))
	}
}

func (c *changes) delay(n int) {
	if n != 0 {
		c.begin(delayChange, n)
	}
}

func (c *changes) login(order int, n *scenario.Note) {
	if !c.begin(loginChange, order) {
		return
	}
	c.verdict(n)
	c.begin(int(n.Time), int(n.Delay), n.Times, int(n.ID))
	c.hash(n.Client)
	c.hash(n.Host)
	c.hash(n.Account)
	c.hash(n.Products)
	c.hash(uint64(n.Origin))
	c.texts(n.Text)
}

func (c *changes) attack(client uint64, last logtime.Moment) {
	c.begin(attackChange, int(last.Arrival), int(last.Delay))
	c.hash(client)
}

func (c *changes) event(store int, e frequency.Event, places []frequency.Place) {
	if c == nil || len(places) == 0 {
		return
	}
	c.origin(e.Origin)
	c.delay(int(e.Delay))
	c.begin(eventChange, store, int(e.Sender), int(e.ID), int(e.Time), int(e.Mark.Load()), len(places))
	for _, p := range places {
		c.hash(p.Rule.Identity)
		c.hash(p.Key)
		c.begin(p.Times, len(p.Values))
		for _, value := range p.Values {
			c.hash(value)
		}
	}
	c.texts(e.Text)
}

func (c *changes) mark(id uint64, level int) { c.begin(markChange, int(id), level) }

func (c *changes) ignoring(rule int, t *tally) {
	c.begin(ignoreChange, rule, int(t.ignoring.Load()), int(t.ignoringLate.Load()))
}

func (c *changes) accumulated(store int, a *decoder.Accumulated) {
	if c.begin(accumulatedChange, store, int(a.Sender), int(a.Last.UnixNano())) {
		c.texts(a.Key)
		c.texts(a.Values[:]...)
	}
}

func (c *changes) hit(h *sigmawindow.Hit) {
	c.origin(h.Origin)
	c.delay(int(h.Delay))
	if c.begin(hitChange, h.Order, int(h.Time), h.Count) {
		for _, bits := range []uint64{h.Rule, h.Group, h.Value, math.Float64bits(h.Sum)} {
			c.hash(bits)
		}
		c.texts(h.Evidence)
	}
}

func (c *changes) outcome(o *sigmawindow.Outcome) {
	if c.begin(outcomeChange, o.Order, int(o.From), int(o.To)) {
		c.hash(o.Rule)
		c.hash(o.Group)
	}
}

// Changes returns the records of what the worker has remembered since the last call. They are
// valid until the next event. It returns nil unless the worker is a part of a [Memory].
func (w *Worker) Changes() (records []byte) {
	if w.changes != nil && len(w.changes.recordWriter) > 0 {
		records, w.changes.recordWriter = w.changes.recordWriter, w.changes.recordWriter[:0]
	}
	return records
}

// Changes is like [Worker.Changes].
func (c *Correlator) Changes() []byte { return c.worker.Changes() }

// Memory saves and restores what an engine and its workers remember. No worker may analyse an
// event during a call of its methods.
type Memory struct {
	engine  *Engine
	workers []*Worker // in the order of WorkerOf
	cluster *Worker   // may be nil
}

// Memory makes the workers collect their changes, and returns their memory. The correlator may be nil.
func (e *Engine) Memory(workers []*Worker, correlator *Correlator) *Memory {
	m := &Memory{engine: e, workers: workers}
	for _, w := range workers {
		w.changes = new(changes)
	}
	if correlator != nil {
		m.cluster, correlator.worker.changes = correlator.worker, new(changes)
	}
	return m
}

// Snapshot returns the records from which Restore rebuilds the memory. It reads the workers'
// stores in parallel, because the analysis waits meanwhile.
func (m *Memory) Snapshot() []byte {
	workers := append(slices.Clip(m.workers), m.cluster)
	parts := make([][]byte, 1+len(workers))
	var reading sync.WaitGroup
	for i, w := range workers {
		if w != nil {
			reading.Go(func() { parts[1+i] = new(changes).snapshot(w.store(), w.memory, w.accumulator) })
		}
	}
	c, e := new(changes), m.engine
	c.begin(seedChange)
	c.hash(e.memories.seed)
	e.memories.globalMu.Lock() // Engine.Use may run
	defer e.memories.globalMu.Unlock()
	rules := e.rules.Load()
	for i, r := range rules.tree.All {
		if r.IgnoresAll() {
			c.ignoring(r.ID, rules.tallies[i])
		}
	}
	e.windows.All(c.hit)
	e.memories.logins.All(func(n *scenario.Note) { c.login(0, n) }, c.attack)
	parts[0] = c.snapshot(sharedStore, e.memories.global, e.accumulator)
	reading.Wait()
	return slices.Concat(parts...)
}

// snapshot adds the content of a store, and returns all records of c.
func (c *changes) snapshot(store int, events *frequency.Memory, fields *decoder.Accumulator) []byte {
	c.recordWriter = slices.Grow(c.recordWriter, int(events.Usage().Bytes/2))
	events.All(func(e frequency.Event, places []frequency.Place) { c.event(store, e, places) })
	fields.All(func(a *decoder.Accumulated) { c.accumulated(store, a) })
	return c.recordWriter
}

// Restore rebuilds the memory before the first event. load must call its argument with a
// snapshot, and then with the later changes in order. The number of workers and the ruleset
// may differ from those at the time of the snapshot.
func (m *Memory) Restore(load func(apply func(records []byte) error) error) error {
	backlog := &m.engine.memories.backlog
	defer backlog.Store(backlog.Swap(math.MaxInt32)) // expire nothing, because the records aren't in the order of time
	r := restorer{Memory: m, marks: map[int]*atomic.Int32{}}
	err := load(r.apply)
	slices.SortStableFunc(r.shared, func(a, b sharedChange) int { return cmp.Compare(a.order, b.order) })
	for _, change := range r.shared {
		change.apply()
	}
	return err
}

type restorer struct {
	*Memory
	recordReader
	rules  map[uint64]*frequency.Rule // by Identity
	marks  map[int]*atomic.Int32      // by the event's id
	places []frequency.Place
	shared []sharedChange
	origin event.Origin // origin of the next record
	late   int          // its delay
}

// postpone queues a sharedChange, which is applied once all records are read.
func (r *restorer) postpone(order int, apply func()) {
	r.shared = append(r.shared, sharedChange{order, apply})
}

// takeDelay returns the delay of the current record, and resets it for the next.
func (r *restorer) takeDelay() int {
	late := r.late
	r.late = 0
	return late
}

// takeOrigin returns the origin of the current record, and resets it for the next.
func (r *restorer) takeOrigin() event.Origin {
	origin := r.origin
	r.origin = event.UnknownOrigin
	return origin
}

// sharedChange is a change of the correlations' windows or of the logins. Workers commit these in any order.
type sharedChange struct {
	order int
	apply func()
}

var errChange = errors.New("unknown record")

func (r *restorer) apply(records []byte) error {
	for r.rest = records; len(r.rest) > 0; {
		switch r.number() {
		case seedChange:
			r.useSeed(r.hash())
		case originChange:
			r.origin = event.Origin(r.hash())
		case delayChange:
			r.late = r.number()
		case loginChange:
			r.login()
		case attackChange:
			last := logtime.Moment{Arrival: int64(r.number()), Delay: r.delay()}
			client := r.hash()
			r.postpone(0, func() { r.engine.memories.logins.Continue(client, last) })
		case eventChange:
			r.event()
		case markChange:
			r.mark(r.number(), r.number())
		case ignoreChange:
			rules := r.engine.rules.Load()
			rule := rules.byID[r.number()]
			since := int64(r.number())
			late := int64(r.number())
			if rule != nil {
				t := rules.tallies[rule.Index]
				t.ignoring.Store(max(t.ignoring.Load(), since))
				t.ignoringLate.Store(late)
			}
		case accumulatedChange:
			r.accumulated()
		case hitChange:
			h := &sigmawindow.Hit{
				Order:    r.number(),
				Time:     int64(r.number()),
				Count:    r.number(),
				Key:      sigmawindow.Key{Rule: r.hash(), Group: r.hash()},
				Value:    r.hash(),
				Sum:      math.Float64frombits(r.hash()),
				Evidence: r.text(),
				Origin:   r.takeOrigin(),
				Delay:    int64(r.takeDelay()),
			}
			r.postpone(h.Order, func() { r.engine.windows.Restore(h) })
		case outcomeChange:
			o := &sigmawindow.Outcome{Order: r.number(), From: int64(r.number()), To: int64(r.number()), Key: sigmawindow.Key{Rule: r.hash(), Group: r.hash()}}
			r.postpone(o.Order, func() { r.engine.windows.Forget(o) })
		default:
			return errChange
		}
	}
	return r.err
}

func (r *restorer) useSeed(seed uint64) {
	memories, rules := r.engine.memories, r.engine.rules.Load()
	memories.seed, r.rules = seed, map[uint64]*frequency.Rule{}
	rules.frequencies = memories.frequencies(rules.tree)
	for _, f := range rules.frequencies.stored() {
		r.rules[f.Identity] = f
	}
}

// mark returns an event's mark, after setting it to level unless that is 0. One worker's mark
// can be committed before another worker's event.
func (r *restorer) mark(id, level int) *atomic.Int32 {
	if r.marks[id] == nil {
		r.marks[id] = new(atomic.Int32)
	}
	if level != 0 {
		r.marks[id].Store(int32(level))
	}
	if last := &r.engine.memories.lastID; uint64(id) > last.Load() {
		last.Store(uint64(id))
	}
	return r.marks[id]
}

func (r *restorer) event() {
	store, e := r.number(), frequency.Event{Sender: uint32(r.number()), ID: uint64(r.number()), Time: int64(r.number())}
	e.Mark, r.places = r.mark(int(e.ID), r.number()), r.places[:0]
	for range r.length() {
		p := frequency.Place{Rule: r.rules[r.hash()], Key: r.hash(), Times: r.number()}
		for range r.length() {
			p.Values = append(p.Values, r.hash())
		}
		if p.Rule != nil { // nil if the rule is gone, or counts other events now
			r.places = append(r.places, p)
		}
	}
	e.Text = r.text()
	e.Origin = r.takeOrigin()
	e.Delay = logtime.Delay(r.takeDelay())
	switch {
	case r.err != nil:
	case store == sharedStore:
		r.engine.memories.global.Add(e, r.places)
	case store == ownStore:
		r.workerOf(e.Sender).memory.Add(e, r.places)
	case r.cluster != nil:
		r.cluster.memory.Add(e, r.places)
	}
}

func (r *restorer) login() {
	order := r.number()
	n := r.verdict()
	n.Time = int64(r.number())
	n.Delay = r.delay()
	n.Times = r.number()
	n.ID = uint64(r.number())
	n.Mark = r.mark(int(n.ID), 0)
	n.Client = r.hash()
	n.Host = r.hash()
	n.Account = r.hash()
	n.Products = r.hash()
	n.Origin = event.Origin(r.hash())
	n.Text = r.text()
	if r.err == nil {
		r.postpone(order, func() { r.engine.memories.logins.Add(&n) })
	}
}

func (r *restorer) accumulated() {
	store, a := r.number(), decoder.Accumulated{Sender: uint32(r.number()), Last: time.Unix(0, int64(r.number())), Key: r.text()}
	for i := range a.Values {
		a.Values[i] = r.text()
	}
	if store == sharedStore {
		r.engine.accumulator.Restore(a)
	} else {
		r.workerOf(a.Sender).accumulator.Restore(a)
	}
}

func (m *Memory) workerOf(sender uint32) *Worker { return m.workers[sender%uint32(len(m.workers))] }
