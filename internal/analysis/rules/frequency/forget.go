package frequency

import "slices"

// maxAhead is how many seconds in the future a stored event's time may be. An event
// further ahead was stored before the clock was set back. It is treated as expired,
// because it would otherwise stay in memory indefinitely.
const maxAhead = 3600

func (m *Memory) hasExpired(w *window, time, now int64) bool {
	kept := w.timeframe + m.backlog()
	return now-time > kept+m.lateness || time-now > kept+maxAhead
}

func (m *Memory) backlog() int64 {
	if m.Backlog == nil {
		return 0
	}
	return m.Backlog.Load()
}

// sweep drops the chains whose events have all expired.
func (m *Memory) sweep(now int64) {
	m.swept = now
	for identity, w := range m.windows {
		isLive := func(e entry) bool { return !m.hasExpired(w, e.Time, now) }
		for c := w.oldest(); c != nil && !slices.ContainsFunc(c.entries, isLive); c = w.oldest() {
			m.drop(w, c)
		}
		if len(w.chains) == 0 {
			delete(m.windows, identity)
		}
	}
}

// evict drops the least recently used chains of the rule that uses the most memory, so
// that a flood for one rule doesn't push out the events of other rules.
func (m *Memory) evict() {
	var largest *window
	for _, w := range m.windows {
		if largest == nil || w.bytes > largest.bytes {
			largest = w
		}
	}
	m.evictedFrom.Store(int64(largest.rule))
	for range 1 + len(largest.chains)/1000 { // evict in batches, so that the search above is rare
		c := largest.oldest()
		for _, e := range c.entries {
			if m.swept-e.Time <= largest.timeframe {
				m.evicted.Add(1)
			}
		}
		m.drop(largest, c)
	}
}

func (m *Memory) drop(w *window, c *chain) {
	for _, e := range c.entries {
		m.release(w, e.record)
	}
	m.bytes -= c.size()
	w.remove(c)
}

// release updates the byte counts after a record was removed from one chain. The record
// counts towards m's size until no chain holds it.
func (m *Memory) release(w *window, r *record) {
	w.bytes -= r.size()
	r.chains--
	if r.chains == 0 {
		m.bytes -= r.size()
	}
}

// prune removes the entries of a chain that can no longer affect a count.
func (m *Memory) prune(w *window, c *chain, r *Rule, now int64) {
	fields := len(c.valuesAt(0))
	m.pruner.reset(fields)
	m.backlogPruner.reset(fields)
	c.markLate()
	first := len(c.entries) // index of the first kept entry; kept entries are moved to the end
	for i, e := range slices.Backward(c.entries) {
		values := c.valuesAt(i)
		newer := &m.pruner
		if e.Delay.IsBacklog() {
			newer = &m.backlogPruner
		}
		if m.hasExpired(w, e.Time, now) || newer.accepted(values) >= r.Needed {
			m.release(w, e.record)
			continue
		}
		// Count this entry as a newer one that can make older entries unnecessary (see
		// pruner). Don't count an event that arrived out of order, because it may expire
		// before those older entries would have.
		if !e.late {
			newer.add(values)
		}
		first--
		c.entries[first] = e
		copy(c.valuesAt(first), values)
	}
	c.entries = slices.Delete(c.entries, 0, first)
	c.values = slices.Delete(c.values, 0, first*fields)
}
