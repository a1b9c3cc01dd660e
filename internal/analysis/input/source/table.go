package source

import (
	"cmp"
	"hash/maphash"
	"maps"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/event"
)

// Times in seconds. A forward jump of the clock counts as time without lines.
const (
	sweepEvery  = 60
	keepIdle    = 7 * 24 * 3600 // how long a source without lines stays in the table
	keepCrowded = 3600          // the same if other sources need its room
)

// maxKey bounds the bytes of each text in a key. Locations that differ only later count as one.
const maxKey = 512

// maxKeys bounds the keys under which one source is found at once, such as the names of a dated file.
const maxKeys = 64

// Table holds the sources of one node. It is safe for concurrent use.
type Table struct {
	// Agents returns the number of enrolled agents. Set it before the first line; nil stands for none.
	Agents func() int

	node        string
	started     int64
	shards      []Shard
	sampleBytes atomic.Int64
	newRules    atomic.Int64 // when the ruleset has last changed

	mu    sync.Mutex // taken after a shard's
	quota Quota
	full  map[Sender]int64 // when each sender or class last had no room
}

// Shard is the part of a Table that one worker of the analysis writes.
type Shard struct {
	table *Table

	mu       sync.Mutex
	entries  map[uint64]*entry // by the hash of the key; comparing its texts would cost two more cache misses
	byID     map[string]*entry
	refusing map[Sender]bool // the senders and classes without room, until the next sweep
	swept    int64
	shape    []byte

	_ [64]byte // keeps the workers' locks in different cache lines
}

// key holds the parts of an event that decide its source. Several keys can have the same source.
type key struct{ agent, location, device, log string }

func keyOf(e *event.Event) key {
	log := cmp.Or(e.ShippedLog, channelOf(e))
	return key{
		agent:    e.AgentID,
		location: e.Location[:min(len(e.Location), maxKey)],
		device:   e.Device(),
		log:      log[:min(len(log), maxKey)],
	}
}

var keySeed = maphash.MakeSeed()

func (k key) hash() uint64 { return maphash.Comparable(keySeed, k) }

// NewTable returns the table of the named node.
func NewTable(node string, shards int) *Table {
	t := &Table{node: node, started: time.Now().Unix(), shards: make([]Shard, shards), quota: Quota{}, full: map[Sender]int64{}}
	for i := range t.shards {
		t.shards[i] = Shard{table: t, entries: map[uint64]*entry{}, byID: map[string]*entry{}, refusing: map[Sender]bool{}}
	}
	return t
}

// NoteNewRules records that the ruleset has changed, so that the latest lines may be understood better.
func (t *Table) NoteNewRules() { t.newRules.Store(time.Now().Unix()) }

// Shard returns one of the table's shards.
func (t *Table) Shard(i int) *Shard { return &t.shards[i] }

// Count counts a line that has passed the rules.
func (s *Shard) Count(e *event.Event, grade Grade) {
	k := keyOf(e).hash()
	s.mu.Lock()
	defer s.mu.Unlock()
	n := s.entries[k]
	if n == nil {
		n = s.add(k, e)
	}
	if n == nil {
		return
	}
	if weight := n.count(e, grade); weight > 0 {
		s.shape = AppendShape(s.shape[:0], e)
		n.countShape(s.shape[:min(len(s.shape), maxShape)], e.Full, weight, &s.table.sampleBytes)
	}
}

// senderOf returns the Sender of an event's source, without the cost of identify.
func (t *Table) senderOf(e *event.Event) Sender {
	switch {
	case e.AgentID != event.NodeID:
		return Sender{OfAgents, e.AgentID}
	case e.IsSyslog():
		return Sender{OfDevices, e.Location}
	case isShipped(e):
		return Sender{OfShippers, e.Location}
	case e.IsFromSender():
		return Sender{OfNodes, e.Location}
	case e.Host != "":
		return Sender{OfDevices, t.node}
	}
	return Sender{OfNodes, t.node}
}

// add returns the entry for a new key, or nil if the table has no room.
func (s *Shard) add(k uint64, e *event.Event) *entry {
	now := e.Received.Unix()
	s.sweep(now)
	if sender := s.table.senderOf(e); s.refusing[Sender{Class: sender.Class}] || s.refusing[sender] {
		return nil
	}
	source := identify(e, s.table.node)
	if !source.IsValid() {
		return nil
	}
	id := source.Key()
	n := s.byID[id]
	if n == nil {
		if !s.takeRoom(source.Sender(), now) {
			return nil
		}
		n = &entry{Source: source, id: id, first: now, last: now, isSystemLog: source.isSystemLog()}
		n.wider = widerKey(e, source, s.table.node)
		n.previous.start = now
		n.current.start = now
		s.byID[id] = n
	}
	if len(n.keys) == maxKeys {
		delete(s.entries, n.keys[0])
		n.keys = slices.Delete(n.keys, 0, 1)
	}
	n.keys = append(n.keys, k)
	s.entries[k] = n
	return n
}

func (s *Shard) takeRoom(sender Sender, now int64) bool {
	t := s.table
	agents := 0
	if t.Agents != nil {
		agents = t.Agents()
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	full, ok := t.quota.Take(sender, agents)
	if !ok {
		s.refusing[full] = true
		t.full[full] = now
	}
	return ok
}

// sweep removes the idle sources, unless it has done so lately.
func (s *Shard) sweep(now int64) {
	if max(now-s.swept, s.swept-now) < sweepEvery {
		return
	}
	previous := s.swept
	s.swept = now
	clear(s.refusing)
	t := s.table
	t.mu.Lock()
	defer t.mu.Unlock()
	present := max(now, time.Now().Unix()) // now may be the time of an event that has waited
	for _, n := range s.byID {
		if n.last > present { // the clock has gone back; keep the length of the silence
			n.last = present - max(previous-n.last, 0)
		}
		idle := now - n.last
		sender := n.Sender()
		isCrowded := t.full[sender] != 0 || t.full[Sender{Class: sender.Class}] != 0
		if idle > keepIdle || isCrowded && idle > keepCrowded {
			s.remove(n)
		}
	}
	maps.DeleteFunc(t.full, func(_ Sender, at int64) bool { return now-at > keepCrowded })
}

// remove deletes an entry. The caller holds the locks of the shard and of the table.
func (s *Shard) remove(n *entry) {
	delete(s.byID, n.id)
	for _, k := range n.keys {
		delete(s.entries, k)
	}
	s.table.quota.Release(n.Sender())
	for _, shape := range n.shapes {
		s.table.sampleBytes.Add(-int64(len(shape.Sample)))
	}
}

// each calls visit with every entry, while its shard is locked.
func (t *Table) each(visit func(*entry)) {
	for i := range t.shards {
		s := &t.shards[i]
		s.mu.Lock()
		s.sweep(time.Now().Unix())
		for _, n := range s.byID {
			visit(n)
		}
		s.mu.Unlock()
	}
}

// Rows returns up to limit sources whose keys sort after the given one, in the order of their keys.
func (t *Table) Rows(after string, limit int) []Row {
	ids := t.keys(after, limit)
	positions := make(map[string]int, len(ids))
	for i, id := range ids {
		positions[id] = i
	}

	now := time.Now().Unix()
	rows := make([]Row, len(ids))
	t.each(func(n *entry) {
		i, isWanted := positions[n.id]
		if !isWanted {
			return
		}
		row := n.row(now, t.started)
		row.IsImproved = row.IsImproved && t.newRules.Load() >= n.previous.start
		if t.newRules.Load() > n.lastMissed { // the new rules may know them
			row.MissedLogins = 0
		}
		rows[i].Add(row)
	})
	if slices.ContainsFunc(rows, func(r Row) bool { return r.Kind == "" }) { // a sweep has removed a source meanwhile
		return t.Rows(after, limit)
	}
	return rows
}

// keys returns the first keys that sort after the given one.
func (t *Table) keys(after string, limit int) (ids []string) {
	last := "~" // above all keys, until there are enough
	trim := func() {
		sort.Strings(ids)
		ids = slices.Compact(ids)
		if len(ids) >= limit {
			ids = ids[:limit]
			last = ids[limit-1]
		}
	}
	t.each(func(n *entry) {
		if after < n.id && n.id < last {
			ids = append(ids, n.id)
		}
		if len(ids)/2 > limit {
			trim()
		}
	})
	trim()
	return ids
}

// Shapes returns the commonest shapes of the sources with these keys.
func (t *Table) Shapes(ids []string) map[string][]Shape {
	found := map[string][]Shape{}
	for _, id := range ids {
		found[id] = nil
	}
	t.each(func(n *entry) {
		known, isWanted := found[n.id]
		if !isWanted {
			return
		}
		var own []Shape
		for _, s := range n.shapes {
			if s.Lines > 0 {
				s.Shape.Shape = strings.TrimSpace(s.Shape.Shape)
				own = append(own, s.Shape)
			}
		}
		found[n.id] = MergeShapes(known, own)
	})
	return found
}

// Full returns the senders and classes of which the table has left sources out within the last hour.
func (t *Table) Full() []Sender {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Collect(maps.Keys(t.full))
}
