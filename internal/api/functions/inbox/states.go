package inbox

import (
	"context"
	"iter"
	"slices"
	"sync"

	"testudo/internal/installation/agent"
)

// Version identifies a state of a Store. Within one epoch, a Store only grows.
type Version struct {
	Epoch   string `json:"epoch"`
	Entries int    `json:"entries"`
}

// Source supplies a node's GroupStates. Store and Copy implement it.
type Source interface {
	// GroupStates returns states that are at least as new as a version.
	GroupStates(ctx context.Context, since Version) (*GroupStates, error)
}

// change is the part of an entry that searches need. It has no names of users, and no notes.
type change struct {
	Key       Key        `json:"key"`
	Action    Action     `json:"action"`
	Selection *Selection `json:"cover,omitempty"` // for Close and Reopen

	StaysTaken bool `json:"stays_taken,omitempty"` // see Sight
}

// setsOwner reports whether the change takes or releases its group.
func (c change) setsOwner() bool {
	return c.Action == Take || c.Action == Release || c.Action == Close && !c.StaysTaken
}

// GroupStates holds the state of all groups. It is safe for concurrent use.
type GroupStates struct {
	mu      sync.RWMutex
	agents  map[agentKey]*Group
	devices map[Key]*Group
}

// agentKey is a Key without a host, which is much quicker to hash (BenchmarkInbox in alertsearch).
type agentKey struct {
	rule  int32
	agent agent.ID
}

// Group holds the state of one group, and never changes. Nil is a group that nobody has touched.
type Group struct {
	isTaken bool
	newest  int64 // no change covers a later alert
	changes []StateChange
}

// StateChange closes or reopens some alerts. The latest change that covers an alert decides.
type StateChange struct {
	*Selection
	Closes bool
	newest int64 // like Group.newest, for the changes up to this one
}

func newGroupStates() *GroupStates {
	return &GroupStates{agents: map[agentKey]*Group{}, devices: map[Key]*Group{}}
}

func (m *GroupStates) get(key Key) *Group {
	if key.Host != "" {
		return m.devices[key]
	}
	return m.agents[agentKey{key.Rule, key.Agent}]
}

func (m *GroupStates) apply(c change) {
	if c.Action == Note {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	var g Group
	if old := m.get(c.Key); old != nil {
		g = *old
	}
	if c.setsOwner() {
		g.isTaken = c.Action == Take
	}
	if c.Selection != nil {
		_, last := c.Selection.Period()
		g.newest = max(g.newest, last)
		g.changes = append(g.changes, StateChange{Selection: c.Selection, Closes: c.Action == Close, newest: g.newest})
	}
	if c.Key.Host != "" {
		m.devices[c.Key] = &g
	} else {
		m.agents[agentKey{c.Key.Rule, c.Key.Agent}] = &g
	}
}

// Append appends the groups of n keys to groups.
func (m *GroupStates) Append(groups []*Group, n int, key func(i int) Key) []*Group {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for i := range n {
		groups = append(groups, m.get(key(i)))
	}
	return groups
}

// Each visits all groups that anybody has touched. Changes wait meanwhile.
func (m *GroupStates) Each(visit func(Key, *Group)) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	for key, g := range m.agents {
		visit(Key{Rule: key.rule, Agent: key.agent}, g)
	}
	for key, g := range m.devices {
		visit(key, g)
	}
}

// IsTaken reports whether a user has taken the group.
func (g *Group) IsTaken() bool { return g != nil && g.isTaken }

// Since returns the changes that can cover alerts from a time on, the latest first.
func (g *Group) Since(ms int64) iter.Seq[StateChange] {
	return func(yield func(StateChange) bool) {
		for _, m := range slices.Backward(g.changes) {
			if m.newest < ms || !yield(m) {
				return
			}
		}
	}
}

// MayBeClosed reports whether any of the group's alerts from a time on can be closed.
func (g *Group) MayBeClosed(ms int64) bool { return g != nil && ms <= g.newest }

// IsClosed reports whether an alert is closed; g must not be nil. matches reports whether
// the alert matches a selection's query. Reopening ignores the query, which errs on the safe side.
func (g *Group) IsClosed(a *Alert, matches func(*Selection) bool) bool {
	for m := range g.Since(a.Time) {
		if m.has(a) && (m.Query == "" || !m.Closes || matches(m.Selection)) {
			return m.Closes
		}
	}
	return false
}
