package removedagents

import (
	"slices"
	"strings"

	"testudo/internal/installation/agent"
)

// Keys answers questions about the agents in client.keys. keystore.Holders implements it.
type Keys interface {
	Has(id agent.ID) bool
	IsFormer(id agent.ID, name agent.NameHash) bool
	IsSameAgent(id agent.ID, a, b agent.NameHash) bool
}

// Rows answers questions about the agents in the database. agentdb.Store implements it.
type Rows interface {
	Has(id agent.ID) bool
	PresentGroups(id agent.ID) []string
}

// Resolver finds the agent that an alert belongs to, from the alert's agent id and name. The name 0 stands for the
// id's latest holder, if that holder is certain.
type Resolver struct {
	Table *Table
	Keys  Keys
	Rows  Rows // nil if the database is external
}

// LastGroups returns the groups that an agent had at its removal. Without a record it returns nil and false. If
// the agent is back, as after a restore, and has groups again, it returns the present groups and false.
func (r Resolver) LastGroups(id agent.ID, name agent.NameHash) (groups []string, isRemoved bool) {
	holders := r.Table.Holders(id)
	i := slices.IndexFunc(holders, func(a Agent) bool { return a.Name == name })
	if i < 0 {
		i = slices.IndexFunc(holders, func(a Agent) bool { return r.Keys.IsSameAgent(id, a.Name, name) })
	}
	if name == 0 && len(holders) == 1 && !r.Keys.IsFormer(id, holders[0].Name) {
		i = 0
	}
	if i < 0 {
		return nil, false
	}
	if present, isBack := r.presentGroups(id); isBack && !r.Keys.IsFormer(id, name) {
		return present, false
	}
	return strings.FieldsFunc(holders[i].Groups, func(c rune) bool { return c == ',' }), true
}

func (r Resolver) presentGroups(id agent.ID) (groups []string, exists bool) {
	if r.Rows == nil {
		return nil, r.Keys.Has(id)
	}
	groups = r.Rows.PresentGroups(id)
	return groups, len(groups) > 0
}

// IsFormer reports whether another agent has the id, or may have had it last. Permissions for the id then don't
// cover the named agent's alerts.
func (r Resolver) IsFormer(id agent.ID, name agent.NameHash) bool {
	if name == 0 || r.Keys.Has(id) {
		return r.Keys.IsFormer(id, name)
	}
	isOther := func(a Agent) bool { return !r.Keys.IsSameAgent(id, a.Name, name) }
	return slices.ContainsFunc(r.Table.Holders(id), isOther)
}

// IsForgotten reports whether an id belongs to no agent, and has no record either.
func (r Resolver) IsForgotten(id agent.ID) bool {
	// Look for the row first, because the record is written before the row is deleted.
	isPresent := id == agent.Manager || r.Keys.Has(id) || r.Rows != nil && r.Rows.Has(id)
	return !isPresent && len(r.Table.Holders(id)) == 0
}

// Names returns the names of the removed agents that have had an id.
func (r Resolver) Names(id agent.ID) (names []agent.NameHash) {
	for _, a := range r.Table.Holders(id) {
		names = append(names, a.Name)
	}
	return names
}
