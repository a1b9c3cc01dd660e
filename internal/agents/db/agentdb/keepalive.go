package agentdb

import (
	"context"
	"slices"
	"time"

	"testudo/internal/installation/agent"
)

// AgentState is the information that the listener needs to handle an agent's
// keep-alive.
type AgentState struct {
	Known  bool   // the database has the agent
	Groups string // comma-separated, ordered by priority; "" if none

	// UpToDate is true if the agent is active at the node passed to Store.AgentState,
	// and the agent's row still holds the data from its last keep-alive. If the next
	// keep-alive has the same data, the caller only needs to call UpdateSeen.
	UpToDate bool
}

// AgentState returns an agent's state, or the zero value for an unknown agent. node is
// the name of the node that received the keep-alive. AgentState answers from memory.
func (s *Store) AgentState(_ context.Context, id agent.ID, node string) (AgentState, error) {
	r, ok := s.roster.get(id)
	if !ok {
		return AgentState{}, nil
	}
	return AgentState{Known: true, Groups: r.group, UpToDate: r.status == agent.Active && r.node == node && r.fingerprint != 0}, nil
}

// seenBatch is how many agents UpdateSeen changes in one operation. Small batches keep
// other writes from waiting long.
const seenBatch = 1024

// Seen is a keep-alive whose content is stored already.
type Seen struct {
	ID agent.ID
	At time.Time // time of its arrival; by the time of the write, the agent may be at another node
}

// UpdateSeen advances the last keep-alive of active agents. It ignores unknown
// agents and agents in any other state.
func (s *Store) UpdateSeen(ctx context.Context, agents []Seen, sync string) error {
	for batch := range slices.Chunk(agents, seenBatch) {
		err := s.write(ctx, false, func(t *tx) error {
			for _, seen := range batch {
				r, ok := t.get(seen.ID)
				isActiveAgent := ok && r.status == agent.Active && seen.ID != agent.Manager
				if !isActiveAgent || t.isBefore(seen.At.Unix(), r.keepalive) {
					continue
				}
				mark, _ := parseMark(t.syncToStore(seen.ID, sync))
				if err := t.setKeepaliveMark(seen.ID, seen.At.Unix(), mark); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// UpdateArrival records that an agent has connected to the named node, and sets it to
// pending. This lets other nodes learn where the agent is before its first keep-alive.
func (s *Store) UpdateArrival(ctx context.Context, id agent.ID, node, sync string) error {
	return s.write(ctx, false, func(t *tx) error {
		sync := t.syncToStore(id, sync)
		err := t.exec("UPDATE agent SET last_keepalive = ?1, connection_status = 'pending', sync_status = ?2, node_name = ?3,"+
			" disconnection_time = 0, status_code = 0 WHERE id = ?4", t.time, sync, node, int64(id))
		if err != nil {
			return err
		}
		if r := t.edit(id); r != nil {
			if r.node != node {
				r.node = node
				r.clearFingerprints()
			}
			r.keepalive, r.disconnectedAt, r.code = t.time, 0, 0
			r.setStatus(string(agent.Pending), sync)
		}
		return nil
	})
}
