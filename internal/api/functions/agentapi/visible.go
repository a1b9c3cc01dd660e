package agentapi

import (
	"context"
	"strconv"
	"strings"

	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
)

// Visible returns a predicate that accepts the agents that p may read and that are in
// group. An empty group selects all agents, and the predicate is nil if every agent passes.
// It uses a snapshot of the agents and groups, taken during this call.
//
// It doesn't know the groups of a removed agent; package alertsearch adds them. A removed agent passes
// only if p allows it by its ID or by a wildcard, and no later entry of p denies a group.
func (a *API) Visible(ctx context.Context, p rbac.Permissions, group string) (func(agent.ID) bool, error) {
	if group == "" && p.AllowsAll(agentRead, agentID) {
		return nil, nil
	}
	if a.cfg.Database == nil {
		return nil, errNoDatabase
	}
	members := func(group string) ([]string, error) { return a.members(ctx, group) }
	passes := map[agent.ID]bool{}
	verdict, err := p.Filter(rbac.Query{Action: agentRead, Type: agentID, Members: members, All: func() (ids []string, err error) {
		if group != "" {
			return members(group)
		}
		err = a.cfg.Database.EachNode(ctx, nil, func(id agent.ID, _ string) {
			passes[id], ids = false, append(ids, id.String())
		})
		return ids, err
	}})
	if err != nil {
		return nil, err
	}
	for _, text := range verdict.Allowed {
		if id, err := agent.ParseID(text); err == nil {
			passes[id] = true
		}
	}
	return func(id agent.ID) bool {
		ok, known := passes[id]
		return ok || !known && group == "" && p.Allows(agentRead, agentID+":"+id.String())
	}, nil
}

// GroupsOf returns the groups of each agent in ids. Agents without groups are left out. It
// doesn't check permissions.
func (a *API) GroupsOf(ctx context.Context, ids []agent.ID) (map[agent.ID][]string, error) {
	groups := map[agent.ID][]string{}
	if a.cfg.Database == nil || len(ids) == 0 {
		return groups, nil
	}
	s := query.Statement{
		SQL:     "SELECT id, `group` FROM agent WHERE `group` <> '' AND id IN (" + joinIDs(ids) + ") ORDER BY id",
		Columns: 2,
	}
	err := a.cfg.Database.Rows(ctx, s, func(r Row) error {
		groups[agent.ID(r.Int64(0))] = strings.Split(string(r.AppendText(nil, 1)), ",")
		return nil
	})
	return groups, dbError(err)
}

// joinIDs returns ids as a list for SQL.
func joinIDs(ids []agent.ID) string {
	list := make([]string, len(ids))
	for i, id := range ids {
		list[i] = strconv.Itoa(int(id))
	}
	return strings.Join(list, ",")
}
