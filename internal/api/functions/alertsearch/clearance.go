package alertsearch

import (
	"context"
	"slices"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
)

// This file decides whose alerts a user may read, and which groups an alert is in. An id may have
// passed from one agent to another, so both decisions use the id and the name.

// RemovedAgents knows the agents that the database has forgotten; see removedagents.Resolver.
type RemovedAgents interface {
	LastGroups(id agent.ID, name agent.NameHash) (groups []string, isRemoved bool)
	Names(id agent.ID) []agent.NameHash
	IsForgotten(id agent.ID) bool
}

type noneRemoved struct{}

func (noneRemoved) LastGroups(agent.ID, agent.NameHash) ([]string, bool) { return nil, false }
func (noneRemoved) Names(agent.ID) []agent.NameHash                      { return nil }
func (noneRemoved) IsForgotten(agent.ID) bool                            { return false }

// clearance is a predicate for agents, such as "the user may read it". nil accepts all. The name 0 stands
// for the id's latest holder.
type clearance func(agent.ID, agent.NameHash) bool

func (c clearance) hidesRow(row *Row) bool {
	return c != nil && !c(row.Agent, agent.HashName(row.AgentName))
}

// VisibleTo returns a predicate that accepts the agents that p may read. Unless group is empty, they must also be
// in that group. A removed agent is in its last groups. The result is nil if every agent passes.
func (s *Store) VisibleTo(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID, agent.NameHash) bool, error) {
	return s.clearanceOf(ctx, p, group)
}

// clearanceOf implements VisibleTo. It caches Agents.Visible, which is slow with many agents, but
// sees at once that an agent is removed or is back.
func (s *Store) clearanceOf(ctx context.Context, p rbac.Permissions, group string) (clearance, error) {
	return s.visible.get(ctx, string(p.JSON())+group, func(ctx context.Context) (clearance, error) {
		isVisible, err := s.cfg.Agents.Visible(ctx, p, group)
		if isVisible == nil || err != nil {
			return nil, err
		}
		existing, err := s.cfg.GroupNames()
		if err != nil {
			return nil, err
		}
		isDeleted := func(name string) bool {
			_, exists := slices.BinarySearch(existing, name)
			return !exists
		}
		return func(id agent.ID, name agent.NameHash) bool {
			groups, isRemoved := s.cfg.Removed.LastGroups(id, name)
			hasRecord := isRemoved || groups != nil
			if !hasRecord {
				return isVisible(id) && !s.cfg.IsFormer(id, name)
			}
			groups = slices.DeleteFunc(groups, isDeleted)
			isInGroup := group == "" || group == "*" || slices.Contains(groups, group)
			return isInGroup && p.AllowsAgent(agentRead, id.String(), groups, s.cfg.IsFormer(id, name))
		}, nil
	})
}

// visibleIDs returns a predicate that accepts the ids that a visible agent has or had. It is nil if all are visible.
func (f *filter) visibleIDs() func(agent.ID) bool {
	if f.visible == nil {
		return nil
	}
	return func(id agent.ID) bool {
		isVisible := func(name agent.NameHash) bool { return f.visible(id, name) }
		return isVisible(0) || slices.ContainsFunc(f.store.cfg.Removed.Names(id), isVisible)
	}
}

// setRowGroups sets row.Groups and row.IsRemoved. present has the groups of the id's present holder.
func (s *Store) setRowGroups(row *Row, present []string) {
	name := agent.HashName(row.AgentName)
	row.Groups, row.IsRemoved = s.cfg.Removed.LastGroups(row.Agent, name)
	row.IsRemoved = row.IsRemoved || s.cfg.IsFormer(row.Agent, name) || s.cfg.Removed.IsForgotten(row.Agent)
	if !row.IsRemoved {
		row.Groups = present
	}
}

// maxRememberedAgents bounds the answers of one kind that a scanner remembers.
const maxRememberedAgents = 1 << 16

// agentCache remembers the answers of a slow function, by an agent's id and name. Its zero value is ready.
type agentCache[T any] struct{ answers map[uint64]T }

// get returns the answer of ask for a source of a block.
func (c *agentCache[T]) get(b *alertindex.Block, source int, ask func(agent.ID, agent.NameHash) T) T {
	id := b.Agent(source)
	name := agent.HashName(string(b.Name(source)))
	key := uint64(name)<<32 | uint64(uint32(id))
	answer, isKnown := c.answers[key]
	if isKnown {
		return answer
	}
	if c.answers == nil || len(c.answers) == maxRememberedAgents {
		c.answers = map[uint64]T{}
	}
	answer = ask(id, name)
	c.answers[key] = answer
	return answer
}

// agentSet remembers the answers of a slow test.
type agentSet struct {
	test     clearance
	answers  agentCache[bool]
	bySource []alertquery.Truth // for the current block; Maybe if not asked yet
}

func (s *agentSet) nextBlock() { s.bySource = s.bySource[:0] }

// has reports whether the test accepts a source of the current block.
func (s *agentSet) has(b *alertindex.Block, source int) bool {
	for source >= len(s.bySource) {
		s.bySource = append(s.bySource, alertquery.Maybe)
	}
	if s.bySource[source] == alertquery.Maybe {
		s.bySource[source] = alertquery.Known(s.test == nil || s.answers.get(b, source, s.test))
	}
	return s.bySource[source] == alertquery.Yes
}
