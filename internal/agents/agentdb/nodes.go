package agentdb

import (
	"context"
	"slices"

	"testudo/internal/installation/agent"
)

// EachNode calls f with the node that agents report to, "" or "unknown" for none:
// of the agents of ids that exist, in that order, or of all by ascending id when
// ids is nil. The manager itself is among all. It does not look at the file. f must
// not use the store.
func (s *Store) EachNode(ctx context.Context, ids []agent.ID, f func(id agent.ID, node string)) error {
	if ids == nil {
		return s.roster.scan(ctx, beforeAll, func(r *record) { f(r.id, r.node) })
	}
	for batch := range slices.Chunk(ids, scanBatch) {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		for _, id := range batch {
			if r, ok := s.roster.get(id); ok {
				f(id, r.node)
			}
		}
	}
	return nil
}

// Size is how many agents there are, the manager among them. It does not look at
// the file.
func (s *Store) Size() int {
	s.roster.mu.RLock()
	defer s.roster.mu.RUnlock()
	return len(s.roster.records)
}
