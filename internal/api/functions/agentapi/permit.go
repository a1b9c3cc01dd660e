package agentapi

import (
	"context"
	"errors"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// errNoDatabase is returned by the agent functions on a node without an agent database.
var errNoDatabase = errcode.New(errcode.Unspecified, "this node has no agent database")

// permit is the set of agents that a request may read.
type permit struct {
	all     bool       // all agents are permitted; ids is then empty
	ids     []agent.ID // the permitted agents, all of which exist
	except  []agent.ID // all other agents, for a shorter NOT IN clause; nil if the request named agents
	unknown []string   // IDs in the request that belong to no agent
	denied  []string   // named in the request but not permitted
}

// readable returns the named agents that the user may read, or all readable agents if
// named is nil. It fails if all named agents are denied.
func (a *API) readable(ctx context.Context, c *dapi.Call, named []string) (permit, error) {
	if a.cfg.Database == nil {
		return permit{}, errNoDatabase
	}
	if named == nil && c.Permissions.AllowsAll(agentRead, agentID) {
		return permit{all: true}, nil
	}
	var all []agent.ID
	verdict, err := c.Permissions.Filter(rbac.Query{
		Action: agentRead, Type: agentID, Named: named,
		All: func() (ids []string, err error) {
			err = a.cfg.Database.EachNode(ctx, nil, func(id agent.ID, _ string) {
				all, ids = append(all, id), append(ids, id.String())
			})
			return ids, err
		},
		Members: func(group string) ([]string, error) { return a.members(ctx, group) },
	})
	if err != nil {
		return permit{}, err
	}
	if verdict.Refused() {
		return permit{}, rbac.Denied(agentID, verdict.Denied...)
	}
	p := permit{denied: verdict.Denied}
	if named != nil {
		return p, a.splitByExistence(ctx, &p, verdict.Allowed)
	}
	// verdict.Allowed keeps the order of the full agent list, so a single loop can
	// split that list into permitted and denied agents.
	for _, id := range all {
		if len(p.ids) < len(verdict.Allowed) && verdict.Allowed[len(p.ids)] == id.String() {
			p.ids = append(p.ids, id)
		} else {
			p.except = append(p.except, id)
		}
	}
	return p, nil
}

// isEmpty reports whether p contains no agents.
func (p *permit) isEmpty() bool { return !p.all && len(p.ids) == 0 }

// restrict limits w to the agents in p.
func (p *permit) restrict(w *query.Where) error {
	switch {
	case p.all:
		return nil
	case p.except != nil && len(p.except) < len(p.ids):
		return w.NotIn("id", int64IDs(p.except))
	}
	return w.In("id", int64IDs(p.ids))
}

// splitByExistence adds each allowed ID to p.ids if the agent exists, and to p.unknown
// otherwise.
func (a *API) splitByExistence(ctx context.Context, p *permit, allowed []string) error {
	ids := make([]agent.ID, 0, len(allowed))
	for _, text := range allowed {
		if id, err := agent.ParseID(text); err == nil && id.String() == text {
			ids = append(ids, id)
		}
	}
	known := make(map[string]bool, len(ids))
	if len(ids) > 0 {
		err := a.cfg.Database.EachNode(ctx, ids, func(id agent.ID, _ string) {
			known[id.String()] = true
			p.ids = append(p.ids, id)
		})
		if err != nil {
			return err
		}
	}
	for _, text := range allowed {
		if !known[text] {
			p.unknown = append(p.unknown, text)
		}
	}
	return nil
}

// members returns the IDs of the agents in a group. As in Wazuh, the group "*" has every
// agent but the manager, even those without a group.
func (a *API) members(ctx context.Context, group string) (ids []string, err error) {
	s := query.Statement{SQL: "SELECT id FROM agent WHERE id > 0 ORDER BY 1", Columns: 1}
	if group != "*" {
		if err := a.checkCaughtUp(); err != nil {
			return nil, err
		}
		s.SQL = "SELECT id_agent FROM belongs JOIN `group` ON `group`.id = id_group WHERE `group`.name = ? ORDER BY 1"
		s.Args = []any{group}
	}
	err = a.cfg.Database.Rows(ctx, s, func(r Row) error {
		ids = append(ids, agent.ID(r.Int64(0)).String())
		return nil
	})
	return ids, dbError(err)
}

// checkCaughtUp fails on a starting worker, whose answer would silently lack agents, or ignore a
// policy that denies their group.
func (a *API) checkCaughtUp() error {
	if a.cfg.IsCatchingUp != nil && a.cfg.IsCatchingUp() {
		return errcode.New(errcode.CatchingUp, "it hasn't got all agents and their groups yet")
	}
	return nil
}

// addFailures records the unknown and the denied agents in r as failed items. The
// denied ones come last, as in every reply (docs/internals/dapi.md#permissions).
func (p *permit) addFailures(r *result.Affected) {
	if len(p.unknown) > 0 {
		r.Fail(errcode.New(errcode.UnknownAgent, nil), errcode.TextIDs(p.unknown...)...)
	}
	if len(p.denied) > 0 {
		r.Fail(rbac.Denied(agentID, p.denied...), errcode.TextIDs(p.denied...)...)
	}
}

// int64IDs converts agent IDs to SQL arguments.
func int64IDs(ids []agent.ID) []int64 {
	list := make([]int64, len(ids))
	for i, id := range ids {
		list[i] = int64(id)
	}
	return list
}

// dbError wraps a database error in errcode.DatabaseRefused. It returns nil, API errors
// and context errors unchanged.
func dbError(err error) error {
	var numbered *errcode.Error
	if err == nil || errors.As(err, &numbered) || errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	return errcode.Wrap(errcode.DatabaseRefused, nil, err)
}
