package agentdb

import (
	"context"
	"maps"
	"time"

	"testudo/internal/installation/agent"
)

// Absence is one period in which an agent isn't connected. It ends with any sign of life.
type Absence struct {
	ID        agent.ID
	Name      string
	Groups    string // separated by commas
	Keepalive int64  // the time of the last keep-alive before the absence
}

// GroupLists returns the number of agents for each distinct, comma-separated list of groups.
func (s *Store) GroupLists() map[string]int {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return maps.Collect(s.roster.groupLists())
}

// EachAbsent visits the agents that have groups, and are disconnected or have never connected. since is
// the time of the disconnection or the enrolment. visit must not call the Store.
func (s *Store) EachAbsent(ctx context.Context, visit func(a Absence, since time.Time)) error {
	return s.roster.scan(ctx, agent.Manager, func(r *record) {
		if r.grouped && !r.isConnected() {
			since := time.Unix(max(r.addedAt, r.keepalive, r.disconnectedAt), 0)
			visit(Absence{r.id, r.name, r.group, r.keepalive}, since)
		}
	})
}

// IsConnected reports whether an agent is active or pending, as far as this node knows.
func (s *Store) IsConnected(id agent.ID) bool {
	r, exists := s.roster.get(id)
	return exists && r.isConnected()
}
