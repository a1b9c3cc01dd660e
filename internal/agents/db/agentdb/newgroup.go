package agentdb

import (
	"context"
	"slices"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
)

// announceIfNew calls Options.NewGroup if this node is the master, and the cluster lacks the group.
//
// A database without the default group is being rebuilt from the groups' directories, so its groups
// aren't new. The caller that rebuilds it adds the default group last.
func (s *Store) announceIfNew(ctx context.Context, name string) error {
	lease, isTermOver := s.lease()
	if s.o.NewGroup == nil || !s.master.Load() || isTermOver {
		return nil
	}
	names, err := s.GroupNames(ctx)
	if err != nil || slices.Contains(names, name) || !slices.Contains(names, agent.DefaultGroup) {
		return err
	}
	if lease != nil {
		if err := lease.Commit(ctx); err != nil { // a restore may have ended the term, and brought the group back
			return err
		}
		if _, exists := lease.Get(ledger.Groups, name); exists {
			return nil
		}
	}
	s.o.NewGroup(ctx, name)
	return nil
}
