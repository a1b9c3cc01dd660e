package agentapi

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// syncRequired is the sync status of an agent whose groups must be sent to the workers.
const syncRequired = "syncreq"

type assignArgs struct {
	Groups      nameList `json:"group_list" required:"true"`
	Agents      nameList `json:"agent_list"`
	Replace     bool     `json:"replace"`
	ReplaceList nameList `json:"replace_list"` // groups that Replace may remove agents from
}

// assignAgents implements assign_agents_to_group. With Replace, it also removes the
// agents from all other groups.
func (x *Changes) assignAgents(ctx context.Context, c *dapi.Call, a assignArgs) (result.Result, error) {
	group, err := groupToChange(c, "assign_agents_to_group", a.Groups)
	if err != nil {
		return nil, err
	}
	leavable := &scope{}
	if a.Replace {
		if leavable, err = x.resolveScope(ctx, c, modifyMember, groupID, a.ReplaceList); err != nil {
			return nil, err
		}
	}
	s, err := x.movable(ctx, c, group, a.Agents)
	if err != nil {
		return nil, err
	}
	if !x.isGroup(group) {
		return nil, errcode.New(errcode.GroupAbsent, nil)
	}
	r := newAssignResult(group, a.Replace)
	w, err := x.beginMembership(ctx, s, r)
	if err != nil {
		return nil, err
	}
	defer w.unlock()
	// Check again under the lock, or ensureRow would bring back a group that was just deleted.
	if !x.isGroup(group) {
		return nil, errcode.New(errcode.GroupAbsent, nil)
	}
	mode := agentdb.GroupsAppend
	if a.Replace {
		mode = agentdb.GroupsOverride
	}
	var data []agentdb.AgentGroups
	for _, id := range w.ids {
		if code, ok := mayJoin(w.groups[id], group, a.Replace, leavable.ids); !ok {
			fail(r, code, id.String())
			continue
		}
		data = append(data, agentdb.AgentGroups{ID: id, Groups: []string{group}})
	}
	x.ensureRow(ctx, w.db, group)
	in := func(now []string) bool { return slices.Contains(now, group) && (!a.Replace || len(now) == 1) }
	if err := w.set(ctx, r, mode, data, errcode.TooManyGroups, in); err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent, errcode.AlreadyInGroup, errcode.SingleGroup)
	return r, nil
}

// groupToChange returns the single group that a request names. It fails on a worker.
func groupToChange(c *dapi.Call, function string, named nameList) (string, error) {
	group, err := named.single(function, "group_list")
	if err == nil {
		err = requireMaster(c)
	}
	return group, err
}

// movable returns the requested agents that the user may add to or remove from the
// group.
func (x *Changes) movable(ctx context.Context, c *dapi.Call, group string, agents nameList) (*scope, error) {
	if !c.Permissions.Allows(modifyMember, groupID+":"+group) {
		return nil, rbac.Denied(groupID, group)
	}
	return x.resolveScope(ctx, c, modifyGroup, agentID, agents)
}

func newAssignResult(group string, replace bool) *result.Affected {
	r := &result.Affected{
		AllMsg:  "All selected agents were assigned to " + group,
		SomeMsg: "Some agents were not assigned to " + group,
		NoneMsg: "No agents were assigned to " + group,
	}
	if replace {
		r.AllMsg += " and removed from the other groups"
		r.SomeMsg += " and removed from the other groups"
	}
	return r
}

// mayJoin reports whether an agent can join a group and, if not, returns the error
// code. The parameter "has" lists the agent's current groups. If replace is set, the
// agent would leave all of them, so each must be in "leavable", the groups that it may
// be removed from.
func mayJoin(has []string, group string, replace bool, leavable []string) (errcode.Code, bool) {
	if replace {
		for _, g := range has {
			if !slices.Contains(leavable, g) {
				return errcode.SingleGroup, false
			}
		}
		return 0, true
	}
	switch {
	case slices.Contains(has, group):
		return errcode.AlreadyInGroup, false
	case len(has) >= agent.MaxGroups:
		return errcode.TooManyGroups, false
	}
	return 0, true
}

// membership is a change to group memberships in progress. It holds the lock on groups
// until unlock is called.
type membership struct {
	db     Memberships
	ids    []agent.ID // the requested agents that exist in the database
	groups map[agent.ID][]string
	unlock func()
}

// beginMembership locks the groups and loads the current groups of the agents in s.
// Unknown agents are recorded in r as failed items.
func (x *Changes) beginMembership(ctx context.Context, s *scope, r *result.Affected) (*membership, error) {
	db, err := x.memberships()
	if err != nil {
		return nil, err
	}
	enrolled, err := x.enrolled(s.ids, r)
	if err != nil {
		return nil, err
	}
	w := &membership{db: db}
	if w.unlock, err = x.lockGroups(ctx); err != nil {
		return nil, err
	}
	if w.groups, err = db.GroupsOf(ctx, enrolled); err != nil {
		w.unlock()
		return nil, dbError(err)
	}
	for _, id := range enrolled {
		if _, ok := w.groups[id]; ok {
			w.ids = append(w.ids, id)
		} else {
			fail(r, errcode.UnknownAgent, id.String())
		}
	}
	return w, nil
}

// set applies the change and records each agent's outcome in r. If the database reports
// a partial failure, set reads the agents' groups again to find out which agents
// failed:
//   - An agent that was deleted meanwhile fails as unknown.
//   - An agent whose groups asWanted rejects fails with the error code given as
//     "otherwise".
//   - All other agents succeeded.
func (w *membership) set(ctx context.Context, r *result.Affected, mode string, data []agentdb.AgentGroups, otherwise errcode.Code, asWanted func(now []string) bool) error {
	if len(data) == 0 {
		return nil
	}
	ids := make([]agent.ID, len(data))
	for i, d := range data {
		ids[i] = d.ID
	}
	err := w.db.SetGroups(ctx, agentdb.GroupChange{Mode: mode, Sync: syncRequired, Data: data})
	if err == nil {
		return addAffected(r, ids)
	}
	if !errors.Is(err, agentdb.ErrSetGroups) {
		return dbError(err)
	}
	now, err := w.db.GroupsOf(ctx, ids)
	if err != nil {
		return dbError(err)
	}
	ids = slices.DeleteFunc(ids, func(id agent.ID) bool {
		has, ok := now[id]
		switch {
		case !ok:
			fail(r, errcode.UnknownAgent, id.String())
		case !asWanted(has):
			fail(r, otherwise, id.String())
		default:
			return false
		}
		return true
	})
	return addAffected(r, ids)
}
