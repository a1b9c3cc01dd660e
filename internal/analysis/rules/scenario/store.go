package scenario

import (
	"sync/atomic"

	"testudo/internal/analysis/rules/frequency"
	"testudo/internal/analysis/rules/logtime"
)

// MinKept is the number of failures that a client keeps, unless a rule counts more.
const MinKept = 100

// Limits describes how much the rules need.
type Limits struct {
	Timeframe int64 // the longest, in seconds
	Rule      int   // the id of the rule with that timeframe
	Frequency int   // the highest
}

// Store holds the clients, up to a size limit. Only Usage is safe for concurrent use.
type Store struct {
	Limits Limits

	limit   int64
	backlog *atomic.Int64 // see frequency.Memory.Backlog
	clients map[uint64]*Client
	ring    Client // sentinel: ring.newer is the least recently used client

	bytes       atomic.Int64
	evicted     atomic.Uint64
	evictedFrom atomic.Int64
}

// NewStore returns a store that uses at most limit bytes.
func NewStore(limit int64, backlog *atomic.Int64) *Store {
	s := &Store{limit: limit, backlog: backlog, clients: make(map[uint64]*Client)}
	s.ring.older = &s.ring
	s.ring.newer = &s.ring
	return s
}

// Client returns the client with a key, or nil.
func (s *Store) Client(key uint64) *Client { return s.clients[key] }

// Add applies a note to its client, and forgets the clients that have expired or don't fit.
func (s *Store) Add(n *Note) {
	c := s.take(n.Client)
	oldest := n.Time - max(s.Limits.Timeframe, reminder) - s.backlog.Load()
	c.add(n, max(MinKept, s.Limits.Frequency), oldest)
	c.touched = max(c.touched, n.Time)
	if len(c.failures) > 0 || len(c.attacks) > 0 {
		s.put(c)
	} else {
		delete(s.clients, c.key)
	}
	for first := s.ring.newer; first != &s.ring; first = s.ring.newer {
		if first.touched >= oldest {
			if s.bytes.Load() <= s.limit {
				return
			}
			s.evicted.Add(uint64(max(1, len(first.failures))))
			s.evictedFrom.Store(int64(s.Limits.Rule))
		}
		s.take(first.key)
		delete(s.clients, first.key)
	}
}

// take finds or creates a client, and removes it from the LRU ring and s.bytes. It stays in s.clients.
func (s *Store) take(key uint64) *Client {
	c := s.clients[key]
	if c == nil {
		c = &Client{key: key}
		s.clients[key] = c
		return c
	}
	c.older.newer = c.newer
	c.newer.older = c.older
	s.bytes.Add(-c.size())
	return c
}

// put makes a taken client the most recently used.
func (s *Store) put(c *Client) {
	c.older = s.ring.older
	c.newer = &s.ring
	c.older.newer = c
	s.ring.older = c
	s.bytes.Add(c.size())
}

// All calls note with notes, and last with the last failure of each attack. Passing these to Add
// and Continue restores the store.
func (s *Store) All(note func(*Note), last func(client uint64, at logtime.Moment)) {
	for c := s.ring.newer; c != &s.ring; c = c.newer {
		for i := range c.attacks {
			note(&c.attacks[i].report)
			last(c.key, c.attacks[i].last)
		}
		for i := range c.breakIns {
			note(&c.breakIns[i])
		}
		for i := range c.failures {
			note(&c.failures[i])
		}
	}
}

// Continue sets the moment of the last failure of a client's newest attack.
func (s *Store) Continue(client uint64, at logtime.Moment) {
	if c := s.clients[client]; c != nil && len(c.attacks) > 0 {
		c.attacks[len(c.attacks)-1].last = at
		c.touched = max(c.touched, at.Arrival)
	}
}

// Usage returns how full the store is.
func (s *Store) Usage() frequency.Usage {
	return frequency.Usage{Bytes: s.bytes.Load(), Limit: s.limit, Evicted: s.evicted.Load(), EvictedFrom: int(s.evictedFrom.Load())}
}
