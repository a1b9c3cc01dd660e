package agentapi

import (
	"context"
	"slices"
	"sort"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

type removeArgs struct {
	Groups nameList `json:"group_list"`
	Agents nameList `json:"agent_list"`
}

// mayLeave reports whether an agent can leave a group and, if not, returns the error
// code. The agent's current groups are given in has. An agent cannot leave the default
// group if that is its only group.
func mayLeave(has []string, group string) (errcode.Code, bool) {
	switch {
	case !slices.Contains(has, group):
		return errcode.NotInGroup, false
	case group == agent.DefaultGroup && len(has) == 1:
		return errcode.OnlyDefaultGroup, false
	}
	return 0, true
}

// without returns a copy of an agent's group list with one group removed. Like the
// database, it falls back to the default group if no group remains.
func without(has []string, group string) []string {
	left := slices.DeleteFunc(slices.Clone(has), func(g string) bool { return g == group })
	if len(left) == 0 {
		left = []string{agent.DefaultGroup}
	}
	return left
}

// removeFromGroup implements remove_agent_from_group, for one agent and one group. Any
// failure fails the whole request.
func (x *Changes) removeFromGroup(ctx context.Context, c *dapi.Call, a removeArgs) (result.Result, error) {
	const function = "remove_agent_from_group"
	group, err := groupToChange(c, function, a.Groups)
	if err != nil {
		return nil, err
	}
	id, err := a.Agents.single(function, "agent_list")
	if err != nil {
		return nil, err
	}
	s, err := x.movable(ctx, c, group, a.Agents)
	if err != nil {
		return nil, err
	}
	w, err := x.beginSingleMembership(ctx, s)
	if err != nil {
		return nil, err
	}
	defer w.unlock()
	if len(w.ids) == 0 { // the user may not change this agent; only a broadcast request gets this far
		return nil, errcode.New(errcode.UnknownAgent, nil)
	}
	if !x.isGroup(group) {
		return nil, errcode.New(errcode.GroupAbsent, nil)
	}
	has := w.groups[w.ids[0]]
	if code, ok := mayLeave(has, group); !ok {
		return nil, errcode.New(code, nil)
	}
	r := &result.Affected{}
	if err := w.leave(ctx, r, []agentdb.AgentGroups{{ID: w.ids[0], Groups: []string{group}}}); err != nil {
		return nil, err
	}
	if err := firstFailure(r); err != nil {
		return nil, err
	}
	text := "Agent '" + id + "' removed from '" + group + "'."
	if len(has) == 1 {
		text += " Agent reassigned to group default."
	}
	return result.Message(text)
}

// beginSingleMembership is like beginMembership for a single agent, but returns a
// failed item as an error.
func (x *Changes) beginSingleMembership(ctx context.Context, s *scope) (*membership, error) {
	r := &result.Affected{}
	w, err := x.beginMembership(ctx, s, r)
	if err != nil {
		return nil, err
	}
	if err := firstFailure(r); err != nil {
		w.unlock()
		return nil, err
	}
	return w, nil
}

// firstFailure returns the error of the first failed item in r, or nil.
func firstFailure(r *result.Affected) error {
	if len(r.Failed) > 0 {
		return r.Failed[0].Err
	}
	return nil
}

// leave removes each agent in data from the groups listed for it. The agent must be a
// member of these groups.
func (w *membership) leave(ctx context.Context, r *result.Affected, data []agentdb.AgentGroups) error {
	// If the group was deleted meanwhile, the agent is no longer a member, which counts
	// as success.
	return w.set(ctx, r, agentdb.GroupsRemove, data, errcode.NotInGroup, func(now []string) bool {
		return !slices.Contains(now, data[0].Groups[0]) || data[0].Groups[0] == agent.DefaultGroup
	})
}

// removeFromGroups implements remove_agent_from_groups: it removes one agent from
// several groups, or from all.
func (x *Changes) removeFromGroups(ctx context.Context, c *dapi.Call, a removeArgs) (result.Result, error) {
	if _, err := a.Agents.single("remove_agent_from_groups", "agent_list"); err != nil {
		return nil, err
	}
	if err := requireMaster(c); err != nil {
		return nil, err
	}
	agents, err := x.resolveScope(ctx, c, modifyGroup, agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	s, err := x.resolveScope(ctx, c, modifyMember, groupID, a.Groups)
	if err != nil {
		return nil, err
	}
	w, err := x.beginSingleMembership(ctx, agents)
	if err != nil {
		return nil, err
	}
	defer w.unlock()
	r := &result.Affected{
		AllMsg:  "Specified agent was removed from returned groups",
		SomeMsg: "Specified agent was not removed from some groups",
		NoneMsg: "Specified agent was not removed from any group",
	}
	if len(w.ids) == 0 {
		return r, nil
	}
	leaves := x.groupsToLeave(w.groups[w.ids[0]], s.ids, r)
	if len(leaves) > 0 {
		if err := w.leave(ctx, &result.Affected{}, []agentdb.AgentGroups{{ID: w.ids[0], Groups: leaves}}); err != nil {
			return nil, err
		}
	}
	sort.Strings(leaves)
	for _, group := range leaves {
		if err := r.Add(group); err != nil {
			return nil, err
		}
	}
	s.finish(r, errcode.GroupAbsent, errcode.NotInGroup, errcode.OnlyDefaultGroup)
	return r, nil
}

// groupsToLeave returns the requested groups that the agent can leave, in order of
// removal, and records the others in r as failed items. It handles the default group
// last, because an agent can leave that group only if another one remains.
func (x *Changes) groupsToLeave(has, asked []string, r *result.Affected) (leaves []string) {
	asked = slices.Clone(asked)
	if i := slices.Index(asked, agent.DefaultGroup); i >= 0 {
		asked = append(slices.Delete(asked, i, i+1), agent.DefaultGroup)
	}
	for _, group := range asked {
		if !x.isGroup(group) {
			fail(r, errcode.GroupAbsent, group)
			continue
		}
		if code, ok := mayLeave(has, group); !ok {
			fail(r, code, group)
			continue
		}
		leaves = append(leaves, group)
		has = without(has, group)
	}
	return leaves
}

// removeAgents implements remove_agents_from_group: it removes several agents, or all,
// from one group.
func (x *Changes) removeAgents(ctx context.Context, c *dapi.Call, a removeArgs) (result.Result, error) {
	group, err := groupToChange(c, "remove_agents_from_group", a.Groups)
	if err != nil {
		return nil, err
	}
	s, err := x.movable(ctx, c, group, a.Agents)
	if err != nil {
		return nil, err
	}
	if !x.isGroup(group) {
		return nil, errcode.New(errcode.GroupAbsent, nil)
	}
	r := &result.Affected{
		AllMsg:  "All selected agents were removed from group " + group,
		SomeMsg: "Some agents were not removed from group " + group,
		NoneMsg: "No agent was removed from group " + group,
	}
	w, err := x.beginMembership(ctx, s, r)
	if err != nil {
		return nil, err
	}
	defer w.unlock()
	var data []agentdb.AgentGroups
	for _, id := range w.ids {
		if code, ok := mayLeave(w.groups[id], group); ok {
			data = append(data, agentdb.AgentGroups{ID: id, Groups: []string{group}})
		} else {
			fail(r, code, id.String())
		}
	}
	if err := w.leave(ctx, r, data); err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent, errcode.NotInGroup)
	return r, nil
}
