package agentapi

import (
	"context"
	"slices"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

const (
	moduleSyscheck  = "wazuh.syscheck"
	moduleRootcheck = "wazuh.rootcheck"
)

// scanText returns the message that starts a scan on an agent. The same message starts
// both syscheck and rootcheck.
func scanText(a agentState) (string, error) {
	return toAgent + "N!S " + a.id.String() + " syscheck restart", nil
}

func (x *Changes) scanFunctions() []dapi.Function {
	run := func(module, action string) dapi.Function {
		return dapi.Function{Module: module, Name: "run", Type: dapi.DistributedMaster,
			Needs: []dapi.Permission{{Action: action, Resource: agentID}}}
	}
	return []dapi.Function{
		dapi.Typed(run(moduleSyscheck, "syscheck:run"), x.scan("syscheck:run", result.Affected{
			AllMsg:  "Syscheck scan was restarted on returned agents",
			SomeMsg: "Syscheck scan was not restarted on some agents",
			NoneMsg: "No syscheck scan was restarted",
		})),
		dapi.Typed(run(moduleRootcheck, "rootcheck:run"), x.scan("rootcheck:run", result.Affected{
			AllMsg:  "Rootcheck scan was restarted on returned agents",
			SomeMsg: "Rootcheck scan was not restarted on some agents",
			NoneMsg: "No rootcheck scan was restarted",
		})),
	}
}

// scan returns the handler of syscheck.run or rootcheck.run, which tell agents to start
// a scan. As in Wazuh, the command is also sent to the manager (agent 000), and to
// enrolled agents that aren't in this node's database. An agent is reported as inactive
// only if its database row says so.
func (x *Changes) scan(action string, messages result.Affected) func(context.Context, *dapi.Call, agentListArgs) (result.Result, error) {
	return func(ctx context.Context, c *dapi.Call, a agentListArgs) (result.Result, error) {
		r := messages
		s, err := x.resolveScope(ctx, c, action, agentID, a.Agents)
		if err != nil {
			return nil, err
		}
		ids, err := x.enrolled(s.ids, &r)
		if err != nil {
			return nil, err
		}
		if slices.Contains(s.ids, agent.Manager.String()) {
			r.Failed = slices.DeleteFunc(r.Failed, func(f result.Failure) bool { return f.Err.Code == errcode.ManagerAgent })
			ids = append(ids, agent.Manager)
		}
		found, err := x.agentStates(ctx, ids)
		if err != nil {
			return nil, err
		}
		slices.Sort(ids)
		to := make([]agentState, 0, len(ids))
		for _, id := range ids {
			target := agentState{id: id, status: agent.Active}
			if len(found) > 0 && found[0].id == id {
				target, found = found[0], found[1:]
			}
			if id == agent.Manager {
				target.status = agent.Active // the manager is this node, so it is reachable
			}
			to = append(to, target)
		}
		if err := x.sendToAgents(ctx, &r, keepActive(&r, to), scanText); err != nil {
			return nil, err
		}
		s.finish(&r, errcode.UnknownAgent, errcode.AgentInactive)
		return &r, nil
	}
}
