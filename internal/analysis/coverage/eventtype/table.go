package eventtype

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"testudo/internal/installation/agent"
)

const (
	shards = 64

	// MaxAgents bounds the rows of a Table.
	MaxAgents = shards * 4096
)

// Row says which events one node has had from one agent.
type Row struct {
	ID    agent.ID       `json:"id"`
	Name  agent.NameHash `json:"name"` // tells the holders of a reused id apart
	Times Times          `json:"times"`
}

// Table holds a row for each agent. The zero value is ready to use, and is safe for concurrent use.
type Table struct {
	shards  [shards]shard
	hasNews atomic.Bool
}

type shard struct {
	mu   sync.Mutex
	rows map[agent.ID]*Row
	_    [48]byte // keeps the locks in different cache lines
}

// Note records that an event has arrived at a time in Unix seconds.
func (t *Table) Note(id agent.ID, name agent.NameHash, of Type, at int64) {
	s := &t.shards[uint(id)%shards]
	s.mu.Lock()
	defer s.mu.Unlock()
	row := s.rows[id]
	switch {
	case row == nil && len(s.rows) >= MaxAgents/shards:
		return
	case row == nil || row.Name != name:
		if s.rows == nil {
			s.rows = map[agent.ID]*Row{}
		}
		row = &Row{ID: id, Name: name}
		s.rows[id] = row
	}
	if row.Times[of] == 0 {
		t.hasNews.Store(true)
	}
	row.Times[of] = uint32(at) // also if that is earlier, because the clock may have been set back
}

// Restore adds saved rows to an empty table.
func (t *Table) Restore(rows []Row) {
	for _, row := range rows {
		for of := range row.Times.Set().All() {
			t.Note(row.ID, row.Name, of, int64(row.Times[of]))
		}
	}
	t.hasNews.Store(false)
}

// TakeNews reports whether an agent has gained a type since the last call.
func (t *Table) TakeNews() bool { return t.hasNews.Swap(false) }

// Rows returns up to limit rows with ids greater than after, sorted by id. It drops the times that
// have expired by now.
func (t *Table) Rows(now int64, after agent.ID, limit int) []Row {
	var ids []agent.ID
	for i := range t.shards {
		ids = t.shards[i].appendIDs(ids, after)
	}
	slices.SortFunc(ids, cmp.Compare)
	rows := make([]Row, 0, min(len(ids), limit))
	for _, id := range ids {
		if len(rows) == limit {
			break
		}
		if row, isCurrent := t.shards[uint(id)%shards].read(id, now); isCurrent {
			rows = append(rows, row)
		}
	}
	return rows
}

func (s *shard) appendIDs(ids []agent.ID, after agent.ID) []agent.ID {
	s.mu.Lock()
	defer s.mu.Unlock()
	for id := range s.rows {
		if id > after {
			ids = append(ids, id)
		}
	}
	return ids
}

func (s *shard) read(id agent.ID, now int64) (_ Row, isCurrent bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	row := s.rows[id]
	if row == nil {
		return Row{}, false
	}
	row.Times.Expire(now)
	if row.Times.Set() == 0 {
		delete(s.rows, id)
		return Row{}, false
	}
	return *row, true
}
