package agentdb

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"testudo/internal/installation/agent"
)

// State holds the columns by which agents are counted. NULL strings are "".
type State struct {
	Status        agent.Status
	Node, Version string
	ConfigSynced  bool  // group_config_status is "synced"
	code          int32 // status_code, or nullCode
}

func (r *record) state() State { return State{r.status, r.node, r.version, r.configSynced, r.code} }

// System is an agent's operating system. NULL strings are "".
type System struct{ Name, Platform, Version string }

// groupText is the column "group" of an agent's row.
type groupText struct {
	text   string
	hashed bool // see record.grouped
}

// Clone copies the strings, which may be slices of a large message and would keep all of it in
// memory.
func (s State) Clone() State {
	s.Status, s.Node, s.Version = agent.Status(strings.Clone(string(s.Status))), strings.Clone(s.Node), strings.Clone(s.Version)
	return s
}

// Clone is like State.Clone.
func (s System) Clone() System {
	return System{strings.Clone(s.Name), strings.Clone(s.Platform), strings.Clone(s.Version)}
}

// Clone is like State.Clone.
func (g groupText) Clone() groupText { return groupText{strings.Clone(g.text), g.hashed} }

// Count is the number of agents that have a value, not counting the manager.
type Count[V any] struct {
	Value  V
	Agents int

	first   agent.ID // the lowest id with the value
	stale   bool     // first has lost the value, so it is only a lower bound
	manager bool     // the manager has the value too
}

// tally stores each distinct value once, and counts its agents. An agent's entry holds only the
// value's index in rows. The index of a value that no agent has any longer is reused.
type tally[V interface {
	comparable
	Clone() V
}] struct {
	rows   []Count[V]
	index  map[V]uint32
	unused []uint32
}

// add counts an agent under v, and returns the index of v.
func (t *tally[V]) add(id agent.ID, v V) uint32 {
	i, known := t.index[v]
	if !known {
		if n := len(t.unused); n > 0 {
			i, t.unused = t.unused[n-1], t.unused[:n-1]
		} else {
			i, t.rows = uint32(len(t.rows)), append(t.rows, Count[V]{})
		}
		if t.index == nil {
			t.index = make(map[V]uint32)
		}
		t.rows[i].Value = v.Clone()
		t.index[t.rows[i].Value] = i
	}
	row := &t.rows[i]
	if id == agent.Manager {
		row.manager = true
	} else {
		row.Agents++
		if row.Agents == 1 || id <= row.first {
			row.first, row.stale = id, false
		}
	}
	return i
}

// remove undoes add.
func (t *tally[V]) remove(id agent.ID, i uint32) {
	row := &t.rows[i]
	if id == agent.Manager {
		row.manager = false
	} else {
		row.Agents--
		row.stale = row.stale || id == row.first
	}
	if row.Agents == 0 && !row.manager {
		delete(t.index, row.Value)
		*row, t.unused = Count[V]{}, append(t.unused, i)
	}
}

// put counts an agent under v, and returns the index of v. If the agent exists, i is the index
// of its previous value.
func (t *tally[V]) put(id agent.ID, exists bool, i uint32, v V) uint32 {
	if exists {
		if t.rows[i].Value == v {
			return i
		}
		t.remove(id, i)
	}
	return t.add(id, v)
}

// findFirsts corrects the stale first ids. It searches from the lowest of them, only as far as
// needed. indexOf returns an entry's index in this tally.
func (t *tally[V]) findFirsts(r *records, indexOf func(*entry) uint32) {
	stale, after := 0, agent.ID(math.MaxInt32)
	for i := range t.rows {
		if row := &t.rows[i]; row.stale && row.Agents > 0 {
			stale, after = stale+1, min(after, row.first)
		}
	}
	for b, e := range r.entries(after, anyTrait) {
		if row := &t.rows[indexOf(e)]; row.stale && b.id(e) != agent.Manager {
			row.first, row.stale = b.id(e), false
			stale--
			if stale == 0 {
				return
			}
		}
	}
}

// sortedCounts returns the values that agents have, ordered by their first ids.
func sortedCounts[V any](rows []Count[V]) []Count[V] {
	list := slices.DeleteFunc(slices.Clone(rows), func(c Count[V]) bool { return c.Agents == 0 })
	slices.SortFunc(list, func(a, b Count[V]) int { return cmp.Compare(a.first, b.first) })
	return list
}

// matching returns for each index whether match accepts its value, and the number of agents
// with such a value, including the manager.
func (t *tally[V]) matching(match func(V) bool) (accepted []bool, agents int) {
	accepted = make([]bool, len(t.rows))
	for i := range t.rows {
		if row := &t.rows[i]; match(row.Value) {
			accepted[i], agents = true, agents+row.Agents
			if row.manager {
				agents++
			}
		}
	}
	return accepted, agents
}
