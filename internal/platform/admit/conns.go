package admit

import (
	"maps"
	"slices"
	"sync"
	"time"
)

// Conns is a table of open connections that tracks which one has been idle longest. A
// server at its connection limit evicts that one to make room for a new one, so clients
// that connect and send nothing can't lock others out. The server decides what counts
// as idle, and closes the connections itself.
//
// The zero value is an empty table that is safe for concurrent use.
type Conns[C comparable] struct {
	// OnLen, if set before first use, receives the number of connections whenever it
	// changes. It runs under the table's lock and must not use the table.
	OnLen func(n int)

	mu             sync.Mutex
	open           map[C]*connEntry[C]
	oldest, newest *connEntry[C] // ends of the list of idle connections
}

// connEntry is one connection. It holds its own list links, so that marking a connection
// idle after each request allocates nothing.
type connEntry[C comparable] struct {
	conn       C
	idleSince  time.Time // zero unless the entry is in the idle list
	evicted    bool
	prev, next *connEntry[C]
}

// Add adds c, which must not be in the table, as an idle connection. It returns false
// and adds nothing if the table already holds limit connections.
func (t *Conns[C]) Add(c C, limit int) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if len(t.open) >= limit {
		return false
	}
	if t.open == nil {
		t.open = make(map[C]*connEntry[C])
	}
	e := &connEntry[C]{conn: c}
	t.open[c] = e
	t.link(e)
	t.reportLen()
	return true
}

// Remove removes c if it is in the table.
func (t *Conns[C]) Remove(c C) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.open[c]; e != nil {
		t.unlink(e)
		delete(t.open, c)
		t.reportLen()
	}
}

// MarkIdle records that c is idle from now on. It does nothing if c has been evicted or
// removed.
func (t *Conns[C]) MarkIdle(c C) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if e := t.open[c]; e != nil && !e.evicted {
		t.unlink(e)
		t.link(e)
	}
}

// MarkBusy protects c from eviction until the next MarkIdle. It returns false if c has
// already been evicted or removed.
func (t *Conns[C]) MarkBusy(c C) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	e := t.open[c]
	if e == nil || e.evicted {
		return false
	}
	t.unlink(e)
	return true
}

// Evict returns the longest-idle connection for which eligible returns true; a nil
// eligible accepts all. ok is false if there is none. The caller must close the
// connection. Evict never returns it again, but it counts against the limit until
// Remove is called.
//
// eligible runs under the table's lock and must not use the table.
func (t *Conns[C]) Evict(eligible func(c C, idleSince time.Time) bool) (c C, ok bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for e := t.oldest; e != nil; e = e.next {
		if eligible == nil || eligible(e.conn, e.idleSince) {
			t.unlink(e)
			e.evicted = true
			return e.conn, true
		}
	}
	return c, false
}

// Len returns the number of connections in the table.
func (t *Conns[C]) Len() int {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.open)
}

// All returns the connections in the table, in no particular order.
func (t *Conns[C]) All() []C {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.open))
}

// link appends e to the idle list.
func (t *Conns[C]) link(e *connEntry[C]) {
	e.idleSince, e.prev = time.Now(), t.newest
	if t.newest == nil {
		t.oldest = e
	} else {
		t.newest.next = e
	}
	t.newest = e
}

// unlink takes e out of the idle list if it is in it.
func (t *Conns[C]) unlink(e *connEntry[C]) {
	if e.idleSince.IsZero() {
		return
	}
	if e.prev == nil {
		t.oldest = e.next
	} else {
		e.prev.next = e.next
	}
	if e.next == nil {
		t.newest = e.prev
	} else {
		e.next.prev = e.prev
	}
	e.idleSince, e.prev, e.next = time.Time{}, nil, nil
}

func (t *Conns[C]) reportLen() {
	if t.OnLen != nil {
		t.OnLen(len(t.open))
	}
}
