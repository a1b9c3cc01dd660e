package node

import (
	"context"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/removedsync"
)

// newRemovedAgents opens this node's record of the removed agents as b.removed.
func newRemovedAgents(ctx context.Context, b *base) *service {
	b.removed = removedagents.Open(ctx, b.ownTables.Store(removedagents.State))
	s := new(service)
	s.run("removed agents", b.removed.Run)
	return s
}

// resolver returns a Resolver, which finds the present or removed agent that an alert belongs to.
func (db *database) resolver(b *base) removedagents.Resolver {
	r := removedagents.Resolver{Table: b.removed, Keys: b.holders}
	if db.store != nil {
		r.Rows = db.store
	}
	return r
}

func (s *roleRunner) masterRemovedAgents(context.Context, *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{removedsync.Master{Table: s.removed, Log: s.log}}}, nil
}

func (s *roleRunner) workerRemovedAgents(context.Context, *role) (rolePart, error) {
	return rolePart{exchanges: []member.Exchange{removedsync.Worker{Table: s.removed}}}, nil
}
