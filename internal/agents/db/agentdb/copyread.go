package agentdb

import (
	"context"
	"slices"
	"strconv"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/setdiff"
	"testudo/internal/platform/sqlitedb"
)

// Every worker keeps a copy of the master's states in its own rows, so that it has them if it
// becomes the master (docs/internals/agent-sync.md#copies-of-the-states). This file reads the
// copies, and copywrite.go stores them.

// asCopy returns the agent's state without its row.
func (r *record) asCopy() agentreport.Copy {
	return agentreport.Copy{
		ID:          r.id,
		Connection:  r.connection(),
		Key:         uint64(r.key),
		Description: r.description(),
		Fingerprint: r.fingerprint,
	}
}

// description hashes the cached columns that a Connection lacks. Unlike the fingerprint, it is known
// after a restart.
func (r *record) description() uint64 {
	text := make([]byte, 0, 256)
	for _, part := range [...]string{r.node, r.ip, r.version, r.system.Name, r.system.Platform, r.system.Version} {
		text = append(text, part...)
		text = append(text, 0)
	}
	return setdiff.Hash(strconv.AppendBool(text, r.configSynced))
}

// inBlock calls visit for the agents of a block, except the manager. The roster is locked meanwhile.
func (r *roster) inBlock(first agent.ID, visit func(*record)) {
	for c := range r.after(max(first-1, agent.Manager)) {
		if agentreport.BlockOf(c.id) != first {
			return
		}
		visit(c)
	}
}

// AppendBlocks appends the blocks that have agents to dst.
func (s *Store) AppendBlocks(dst []agentreport.Block) []agentreport.Block {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	for _, b := range s.roster.blocks {
		dst = append(dst, agentreport.Block{First: b.base, Version: b.seq})
	}
	return dst
}

// BlockSum hashes the states of a block's agents that have ever connected, with their times moved
// by lead seconds.
func (s *Store) BlockSum(first agent.ID, lead int64) (sum uint64) {
	var text []byte
	s.roster.inBlock(first, func(r *record) {
		if r.status == agent.NeverConnected {
			return
		}
		c := r.asCopy()
		c.Connection = c.Shifted(lead)
		c.Fingerprint = 0
		text = agentreport.AppendCopies(text[:0], c)
		sum += setdiff.Hash(text)
	})
	return sum
}

// BlockCopies returns the states of all agents of a block, without their rows.
func (s *Store) BlockCopies(first agent.ID) (copies []agentreport.Copy) {
	s.roster.inBlock(first, func(r *record) { copies = append(copies, r.asCopy()) })
	return copies
}

// ChangedCopies is like BlockCopies, for the agents that have ever connected and have changed after
// the block's version since.
func (s *Store) ChangedCopies(b agentreport.Block, since uint32) (copies []agentreport.Copy) {
	s.roster.inBlock(b.First, func(r *record) {
		hasChanged := b.Version-r.seq < b.Version-since // holds even if the versions wrap around
		if hasChanged && r.status != agent.NeverConnected {
			copies = append(copies, r.asCopy())
		}
	})
	return copies
}

// WholeCopies returns the states of agents with their rows. It stops once the rows have maxBytes,
// and returns the remaining ids.
func (s *Store) WholeCopies(ctx context.Context, ids []agent.ID, maxBytes int) (copies []agentreport.Copy, rest []agent.ID, err error) {
	// Read the records first, so that a row is never older than its fingerprint.
	for _, id := range ids {
		if r, ok := s.roster.get(id); ok {
			copies = append(copies, r.asCopy())
		}
	}
	if len(copies) == 0 {
		return nil, nil, nil
	}

	err = s.read(ctx, func(c *sqlitedb.Conn) error {
		rows, err := newReportWriter(c)
		for i := 0; err == nil && i < len(copies); i++ {
			if maxBytes <= 0 {
				rest = append(rest, copies[i].ID)
				continue
			}
			copies[i].Row, err = rows.appendAgent(nil, copies[i].ID)
			maxBytes -= len(copies[i].Row)
		}
		return err
	})
	return copies[:len(copies)-len(rest)], rest, err
}

// EachState calls f for the agents of ids that exist, for a caller that sends them commands. A worker
// can't reach the agents of which it has only copies, so they count as disconnected.
func (s *Store) EachState(_ context.Context, ids []agent.ID, f func(id agent.ID, status agent.Status, version string)) error {
	sorted := slices.Sorted(slices.Values(ids))
	for _, id := range slices.Compact(sorted) {
		r, exists := s.roster.get(id)
		if r.isConnected() && s.isElsewhere(&r) {
			r.status = agent.Disconnected
		}
		if exists {
			f(id, r.status, r.version)
		}
	}
	return nil
}
