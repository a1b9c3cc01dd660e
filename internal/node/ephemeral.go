package node

import (
	"context"
	"strings"

	"testudo/internal/agents/db/agentstatus"
	"testudo/internal/agents/groups"
	"testudo/internal/agents/monitor"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/feature/ephemeral"
	"testudo/internal/installation/agent"
)

// isEphemeral returns a function that reports whether all of an agent's groups are ephemeral. A removed
// agent counts with its last groups. With an external database, no agent is ephemeral.
func (db *database) isEphemeral(b *base) func(agent.ID) bool {
	return func(id agent.ID) bool {
		if db.store == nil {
			return false
		}
		names := db.store.PresentGroups(id)
		if len(names) == 0 {
			names, _ = db.resolver(b).LastGroups(id, 0)
		}
		return groups.ExpiryOf(b.home, names...) > 0
	}
}

// countEphemeral returns agentstatus.Config.CountEphemeral.
func (db *database) countEphemeral(b *base) func(context.Context) (connected, total int) {
	if db.store == nil {
		return nil
	}
	return func(ctx context.Context) (int, int) { return ephemeral.Count(ctx, db.store, b.expiryOf) }
}

// expiryOf returns the expiry of an agent whose groups are in a comma-separated list.
func (b *base) expiryOf(list string) groups.Expiry {
	return groups.ExpiryOf(b.home, strings.Split(list, ",")...)
}

// masterEphemeral builds the task that removes the expired agents of ephemeral groups.
func (s *roleRunner) masterEphemeral(_ context.Context, r *role) (rolePart, error) {
	if s.db.store == nil {
		return rolePart{}, nil
	}
	cluster := r.master.cluster
	purge := monitor.RemoveThrough(s.cfg.Home, true)
	end := &ephemeral.Master{
		Agents:   s.db.store,
		Cluster:  cluster,
		ExpiryOf: s.expiryOf,
		Grace:    agentstatus.Grace(s.cfg.Agents.DisconnectionTime),
		IsDeaf: func() bool {
			isOnlyNode := len(cluster.Names()) == 1
			return s.db.states.HaveMostFallenSilent() || isOnlyNode && !s.isReady()
		},
		Clock: s.clock,
		Remove: func(ctx context.Context, id agent.ID, name string) error {
			if err := purge(ctx, id); err != nil {
				return err
			}
			s.audit.expiredEphemeral(id, name)
			return nil
		},
		Log: s.taskLog("Ephemeral groups"),
	}
	return rolePart{exchanges: []member.Exchange{end}, lateTasks: []task{{"ephemeral groups", end.Run}}}, nil
}

func (s *roleRunner) workerEphemeral(context.Context, *role) (rolePart, error) {
	if s.db.store == nil {
		return rolePart{}, nil
	}
	return rolePart{exchanges: []member.Exchange{ephemeral.Worker{IsConnected: s.db.store.IsConnected}}}, nil
}
