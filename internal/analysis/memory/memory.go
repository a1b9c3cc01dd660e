// Package memory keeps the events that frequency rules count.
//
// Events that a rule can count together form a chain: they have the agent and the
// compared fields in common. A chain holds only events that can still decide a count,
// and goes when the rule's timeframe has passed. So other events, however many, don't
// displace it until the memory is full.
//
// Rules and chains are known by hashes of ids and texts, never by pointers: the memory
// outlives a change of the ruleset.
package memory

import (
	"slices"
	"sync/atomic"
	"time"
)

// Rule says how a frequency rule counts.
type Rule struct {
	Identity  uint64 // hash of the id and of the events and fields that the rule compares
	ID        int
	Level     int
	Needed    int   // earlier events that complete a count; at least 1
	Timeframe int64 // seconds
}

// Event is an event that rules can count.
type Event struct {
	Time int64 // arrival in seconds
	Text string

	// Mark is the level of the last rule that completed a count here. Rules up to this
	// level don't look past the event. All memories that hold the event share it.
	Mark *atomic.Int32
}

// Place is the position of an event among the events of one rule.
type Place struct {
	Rule   *Rule
	Key    uint64   // hash of the fields that must be the same
	Values []uint64 // hashes of the fields that must differ, 0 for a missing field
	Times  int      // how often the event counts; only Add reads it
}

// Memory holds chains of events within a limit of bytes. Only Usage is safe for
// concurrent use.
type Memory struct {
	limit    int64
	lateness int64              // seconds
	windows  map[uint64]*window // by Rule.Identity
	swept    int64              // time of the last sweep
	bytes    int64
	pruner   pruner

	published   atomic.Int64 // bytes, for Usage
	evicted     atomic.Uint64
	evictedFrom atomic.Int64 // id of a rule
}

// New returns a memory that takes at most limit bytes. It keeps events beyond their
// timeframe for a processor or node that is behind the others by up to lateness.
func New(limit int64, lateness time.Duration) *Memory {
	return &Memory{limit: limit, lateness: int64(lateness.Seconds()), windows: make(map[uint64]*window)}
}

// Update makes the memory keep the events of a rule for its changed timeframe.
func (m *Memory) Update(r *Rule) {
	if w := m.windows[r.Identity]; w != nil {
		w.timeframe = r.Timeframe
	}
}

// Add remembers an event in some chains. It keeps e.Text and copies the places.
func (m *Memory) Add(e Event, places []Place) {
	if len(places) == 0 {
		return
	}
	if e.Time != m.swept {
		m.sweep(e.Time)
	}
	r := &record{Event: e, chains: len(places)}
	m.bytes += r.size()
	for i := range places {
		m.link(r, &places[i])
	}
	for m.bytes > m.limit {
		m.evict()
	}
	m.published.Store(m.bytes)
}

// link appends a record to the chain of a place.
func (m *Memory) link(r *record, p *Place) {
	w := m.windows[p.Rule.Identity]
	if w == nil {
		w = newWindow(p.Rule)
		m.windows[p.Rule.Identity] = w
	}
	c := w.chains[p.Key]
	if c != nil && c.isSpent(p.Rule) {
		m.drop(w, c)
		c = nil
	}
	if c == nil {
		c = &chain{key: p.Key}
	} else {
		m.bytes -= c.size()
	}
	w.touch(c)
	if len(c.entries) == cap(c.entries) && len(c.entries) > p.Rule.Needed {
		m.prune(w, c, p.Rule, r.Time)
		c.entries = slices.Grow(c.entries, len(c.entries)/2) // so that pruning stays rare
	}
	c.entries = append(c.entries, entry{record: r, times: int32(p.Times)})
	c.values = append(c.values, p.Values...)
	w.bytes += r.size()
	m.bytes += c.size()
}

// Count looks for Rule.Needed earlier events of a place, newest first, and appends the
// texts of the events found to texts. It stops at an event that is marked with the
// rule's level or a higher one.
func (m *Memory) Count(p *Place, now int64, texts []string) (found []string, newest *Event) {
	w := m.windows[p.Rule.Identity]
	if w == nil {
		return texts, nil
	}
	c := w.chains[p.Key]
	if c == nil {
		return texts, nil
	}
	missing := p.Rule.Needed
	for i := len(c.entries) - 1; i >= 0 && missing > 0; i-- {
		e := c.entries[i]
		// Events of several processors or nodes aren't in the order of their times.
		if distance(now, e.Time) > p.Rule.Timeframe || len(p.Values) > 0 && !differ(p.Values, c.valuesAt(i)) {
			continue
		}
		if int(e.Mark.Load()) >= p.Rule.Level {
			break
		}
		if newest == nil {
			newest = &e.Event
		}
		for range min(int(e.times), missing) {
			texts = append(texts, e.Text)
			missing--
		}
	}
	return texts, newest
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

// differ returns whether no field is present and equal in two events.
func differ(a, b []uint64) bool {
	for i := range a {
		if a[i] == b[i] && a[i] != 0 {
			return false
		}
	}
	return true
}

// Usage tells how full a memory is.
type Usage struct {
	Bytes, Limit int64
	Evicted      uint64 // events that a rule has lost because the memory was full
	EvictedFrom  int    // id of the last such rule
}

// Usage returns how full the memory is.
func (m *Memory) Usage() Usage {
	return Usage{Bytes: m.published.Load(), Limit: m.limit, Evicted: m.evicted.Load(), EvictedFrom: int(m.evictedFrom.Load())}
}
