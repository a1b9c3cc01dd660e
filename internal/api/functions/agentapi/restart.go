package agentapi

import (
	"context"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/dotted"
)

// Parts of the messages to agents (docs/internals/functions.md#messages-to-agents).
const (
	toAgent     = "(msg_to_agent) [] "
	restartNew  = `{"version": 1, "origin": {"module": "framework"}, "command": "restart-wazuh0", "parameters": {"extra_args": [], "alert": {}}}`
	restartOld  = "restart-ossec0" // for agents older than 4.2.0
	restartTail = " - null (from_the_server) (no_rule_id)"
)

// jsonSince is the first agent version that understands JSON commands.
var jsonSince = dotted.Number{4, 2, 0}

// restartText returns the message that restarts an agent.
func restartText(a agentState) (string, error) {
	command := restartNew
	if olderThan(a.version, jsonSince) {
		command = restartOld
	}
	return toAgent + "NNS " + a.id.String() + " " + command + restartTail, nil
}

// reconnectText returns the message that makes an agent reconnect.
func reconnectText(a agentState) (string, error) {
	return toAgent + "N!S " + a.id.String() + " force_reconnect", nil
}

// olderThan reports whether a version such as "Wazuh v4.7.5" is older than limit. It
// returns false for a version that doesn't parse.
func olderThan(version string, limit dotted.Number) bool {
	own, ok := dotted.Version(version)
	return ok && own.Compare(limit) < 0
}

type agentListArgs struct {
	Agents nameList `json:"agent_list"`
}

func newRestartResult() *result.Affected {
	return &result.Affected{
		AllMsg:  "Restart command was sent to all agents",
		SomeMsg: "Restart command was not sent to some agents",
		NoneMsg: "Restart command was not sent to any agent",
	}
}

// restart implements restart_agents. It skips agents that have a key but are not in
// this node's database: they report to another node, which restarts them.
func (x *Changes) restart(ctx context.Context, c *dapi.Call, a agentListArgs) (result.Result, error) {
	r := newRestartResult()
	s, err := x.resolveScope(ctx, c, "agent:restart", agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	if err := x.restartAll(ctx, r, s); err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent, errcode.AgentInactive)
	return r, nil
}

func (x *Changes) restartAll(ctx context.Context, r *result.Affected, s *scope) error {
	ids, err := x.enrolled(s.ids, r)
	if err != nil || len(ids) == 0 {
		return err
	}
	found, err := x.agentStates(ctx, ids)
	if err != nil {
		return err
	}
	return x.sendToAgents(ctx, r, keepActive(r, found), restartText)
}

// restartByNode implements restart_agents_by_node. The node that forwarded the request
// has already set agent_list to the agents that are connected to this node.
func (x *Changes) restartByNode(ctx context.Context, c *dapi.Call, a agentListArgs) (result.Result, error) {
	if !c.Permissions.Allows("cluster:read", nodeID+":"+c.Node) {
		return nil, rbac.Denied(nodeID, c.Node)
	}
	return x.restartListed(ctx, c, a, "agent:restart")
}

// restartByGroup implements restart_agents_by_group. The caller supplies the group's
// agents in agent_list.
func (x *Changes) restartByGroup(ctx context.Context, c *dapi.Call, a agentListArgs) (result.Result, error) {
	return x.restartListed(ctx, c, a, agentRead, "agent:restart")
}

// restartListed restarts the listed agents on which the user may perform all the actions.
// The user did not name them, so unknown and inactive agents are not reported as failures.
func (x *Changes) restartListed(ctx context.Context, c *dapi.Call, a agentListArgs, actions ...string) (result.Result, error) {
	if !a.Agents.given { // require the list: without it, every agent would be restarted
		return nil, &dapi.ArgumentError{Function: "restart_agents_by_group", Reason: "argument \"agent_list\" is missing"}
	}
	// Drop the manager before the permission check, so it is never reported as denied.
	a.Agents.names = slices.DeleteFunc(a.Agents.names, func(id string) bool { return id == agent.Manager.String() })
	s := &scope{ids: a.Agents.names}
	for _, action := range actions {
		next, err := x.resolveScope(ctx, c, action, agentID, nameList{given: true, names: s.ids})
		if err != nil {
			return nil, err
		}
		next.denied = append(next.denied, s.denied...)
		s = next
	}
	r := newRestartResult()
	if err := x.restartAll(ctx, r, s); err != nil {
		return nil, err
	}
	hidden := []errcode.Code{errcode.UnknownAgent, errcode.ManagerAgent, errcode.AgentInactive}
	r.Failed = slices.DeleteFunc(r.Failed, func(f result.Failure) bool { return slices.Contains(hidden, f.Err.Code) })
	s.finish(r, hidden...)
	return r, nil
}

// reconnect implements reconnect_agents. Agents that are not in this node's database
// fail as unknown.
func (x *Changes) reconnect(ctx context.Context, c *dapi.Call, a agentListArgs) (result.Result, error) {
	r := &result.Affected{
		AllMsg:  "Force reconnect command was sent to all agents",
		SomeMsg: "Force reconnect command was not sent to some agents",
		NoneMsg: "Force reconnect command was not sent to any agent",
	}
	s, err := x.resolveScope(ctx, c, "agent:reconnect", agentID, a.Agents)
	if err != nil {
		return nil, err
	}
	found, err := x.localAgents(ctx, r, s)
	if err != nil {
		return nil, err
	}
	if err := x.sendToAgents(ctx, r, keepActive(r, found), reconnectText); err != nil {
		return nil, err
	}
	s.finish(r, errcode.UnknownAgent, errcode.ManagerAgent, errcode.AgentInactive)
	return r, nil
}

// localAgents returns the agents of s that are in this node's database. It records all
// others in r as failed items.
func (x *Changes) localAgents(ctx context.Context, r *result.Affected, s *scope) ([]agentState, error) {
	ids, err := x.enrolled(s.ids, r)
	if err != nil || len(ids) == 0 {
		return nil, err
	}
	found, err := x.agentStates(ctx, ids)
	if err != nil {
		return nil, err
	}
	slices.Sort(ids)
	rest := found // found and ids are both sorted by ID
	for _, id := range ids {
		if len(rest) > 0 && rest[0].id == id {
			rest = rest[1:]
			continue
		}
		fail(r, errcode.UnknownAgent, id.String())
	}
	return found, nil
}
