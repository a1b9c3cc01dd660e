package memory

import "maps"

// Sizes on the heap, rounded up. TestMemory_CountsItsBytes compares them with the
// runtime's figures.
const (
	recordBytes = 80  // with its mark
	chainBytes  = 144 // with its slot in a map
	entryBytes  = 16
	valueBytes  = 8
)

// record is an event in one memory.
type record struct {
	Event
	chains int // that hold it
}

// size allows for the allocator, which rounds texts up by an eighth at most.
func (r *record) size() int64 { return int64(recordBytes + len(r.Text) + len(r.Text)/8) }

// entry is a record in one chain.
type entry struct {
	*record
	times int32
	late  bool // an entry before it has a later time, as of the last markLate
}

// chain holds the events that one rule can count together, oldest first. It is never
// empty.
type chain struct {
	key          uint64
	entries      []entry
	values       []uint64 // Place.Values of all entries, one after the other
	older, newer *chain   // in the window's ring
}

// size returns the bytes of the chain without its records.
func (c *chain) size() int64 {
	return int64(chainBytes + entryBytes*cap(c.entries) + valueBytes*cap(c.values))
}

func (c *chain) valuesAt(i int) []uint64 {
	n := len(c.values) / len(c.entries)
	return c.values[i*n : (i+1)*n]
}

// isSpent returns whether every count stops at the newest entry, as after an alert.
func (c *chain) isSpent(r *Rule) bool {
	return len(c.values) == 0 && int(c.entries[len(c.entries)-1].Mark.Load()) >= r.Level
}

func (c *chain) markLate() {
	latest := c.entries[0].Time
	for i, e := range c.entries {
		c.entries[i].late, latest = e.Time < latest, max(latest, e.Time)
	}
}

// window holds the chains of one rule.
type window struct {
	rule      int
	timeframe int64
	chains    map[uint64]*chain
	peak      int   // most chains that the map has held
	ring      chain // sentinel: ring.newer is the least recently used chain
	bytes     int64 // of all records, which other windows may hold too
}

func newWindow(r *Rule) *window {
	w := &window{rule: r.ID, timeframe: r.Timeframe, chains: make(map[uint64]*chain)}
	w.ring.older, w.ring.newer = &w.ring, &w.ring
	return w
}

// touch makes a chain the most recently used one. It adds a new chain.
func (w *window) touch(c *chain) {
	if c.older == nil {
		w.chains[c.key] = c
		w.peak = max(w.peak, len(w.chains))
	} else {
		c.older.newer, c.newer.older = c.newer, c.older
	}
	c.older, c.newer = w.ring.older, &w.ring
	c.older.newer, c.newer.older = c, c
}

// oldest returns the least recently used chain, nil if there is none.
func (w *window) oldest() *chain {
	if len(w.chains) == 0 {
		return nil
	}
	return w.ring.newer
}

func (w *window) remove(c *chain) {
	c.older.newer, c.newer.older = c.newer, c.older
	delete(w.chains, c.key)
	if len(w.chains) < w.peak/2 { // maps never shrink
		smaller := make(map[uint64]*chain, len(w.chains))
		maps.Copy(smaller, w.chains)
		w.chains, w.peak = smaller, len(smaller)
	}
}
