package agentdb

import (
	"context"

	"testudo/internal/agents/db/removedagents"
	"testudo/internal/installation/agent"
)

// This file hands the agents that leave the database over to Options.Removed.

// noteRemoval remembers an agent whose row or groups the transaction deletes. It skips an agent that has never
// connected and has no group.
func (t *tx) noteRemoval(id agent.ID) {
	r, exists := t.get(id)
	groups := t.waitingGroups(id)
	if groups == "" && r.grouped {
		groups = r.group
	}
	if exists && (groups != "" || r.status != agent.NeverConnected) {
		t.removals = append(t.removals, removedagents.Agent{ID: id, Name: agent.HashName(r.name), Groups: groups})
	}
}

// recordRemovals stores the transaction's removals before its commit. Until Store.endRemovals, PresentGroups
// returns no groups for these agents, because a query may already miss their rows.
func (t *tx) recordRemovals(ctx context.Context) {
	if len(t.removals) == 0 || t.s.o.Removed == nil {
		return
	}
	t.s.o.Removed.Add(ctx, t.removals, t.s.master.Load())
	leaving := make(map[agent.ID]bool, len(t.removals))
	for _, a := range t.removals {
		leaving[a.ID] = true
	}
	t.s.leaving.Store(&leaving)
}

func (s *Store) endRemovals() { s.leaving.Store(nil) }

// PresentGroups returns an agent's groups from memory. It returns none for an unknown agent.
func (s *Store) PresentGroups(id agent.ID) []string {
	if leaving := s.leaving.Load(); leaving != nil && (*leaving)[id] {
		return nil
	}
	if r, _ := s.roster.get(id); r.grouped {
		return splitGroups(r.group)
	}
	return nil
}
