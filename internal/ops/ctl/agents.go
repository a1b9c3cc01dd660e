package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/fault"
)

// arguments are the named arguments of a function of the distributed API.
type arguments map[string]any

// callMaster runs an API function of the module wazuh.agent on the master and returns
// the "affected items" of its result.
func (c *Client) callMaster(ctx context.Context, function string, args arguments) ([]json.RawMessage, error) {
	affected, err := c.call(ctx, "wazuh.agent", function, "local_master", args)
	if err != nil {
		return nil, err
	}
	return affected.Items, nil
}

// call runs an API function with a request of the given type. If the result lists
// failed items, it returns the error of the first one.
func (c *Client) call(ctx context.Context, module, function, requestType string, args arguments) (*result.Affected, error) {
	answer, err := c.run(ctx, module, function, requestType, args)
	affected, ok := answer.(*result.Affected)
	switch {
	case err != nil:
		return nil, err
	case !ok:
		return nil, fmt.Errorf("the answer to %s has no list of items", function)
	case len(affected.Failed) > 0:
		return nil, affected.Failed[0].Err
	}
	return affected, nil
}

// run is like call, but accepts any kind of result.
func (c *Client) run(ctx context.Context, module, function, requestType string, args arguments) (result.Result, error) {
	request, err := json.Marshal(map[string]any{
		"f":        result.Callable{Name: function, Module: module, Qualname: function, Type: "function"},
		"f_kwargs": args, "request_type": requestType,
	})
	if err != nil {
		return nil, fmt.Errorf("call %s: %w", function, err)
	}
	answer, err := c.ask(ctx, "dapi", request)
	if err != nil {
		return nil, err
	}
	outcome, err := result.Decode(answer, result.Limits{})
	switch {
	case err != nil:
		return nil, fmt.Errorf("read the answer to %s: %w", function, err)
	case outcome.Err != nil:
		return nil, outcome.Err
	}
	return outcome.Result, nil
}

// agentsPerRequest is the page size for listing agents. It keeps each answer far below
// the time and size limits of a request.
const agentsPerRequest = 5000

// MasterAgents returns all agents in the master's database, sorted by id, without the
// master's own entry 000.
func (c *Client) MasterAgents(ctx context.Context) (all []agentreader.Agent, err error) {
	if c.IsRemote() {
		return c.remote.MasterAgents(ctx)
	}
	for after := "000"; ; after = all[len(all)-1].ID {
		page, err := c.getAgents(ctx, arguments{"q": "id>" + after, "limit": agentsPerRequest})
		all = append(all, page...)
		if err != nil || len(page) < agentsPerRequest {
			return all, err
		}
	}
}

func (c *Client) getAgents(ctx context.Context, args arguments) ([]agentreader.Agent, error) {
	args["select"] = []string{"id", "name", "ip", "status", "node_name", "version", "group", "lastKeepAlive"}
	items, err := c.callMaster(ctx, "get_agents", args)
	if err != nil {
		return nil, err
	}
	agents := make([]agentreader.Agent, len(items))
	for i, item := range items {
		var a struct {
			Agent
			Groups    []string     `json:"group"`
			Keepalive *result.Time `json:"lastKeepAlive"`
		}
		if err := json.Unmarshal(item, &a); err != nil {
			return nil, fmt.Errorf("read the agents: %w", err)
		}
		agents[i] = agentreader.Agent{ID: a.ID, Name: a.Name, IP: a.IP, Status: a.Status, Node: a.Node, Version: a.Version, Groups: a.Groups}
		if a.Keepalive != nil {
			agents[i].LastKeepalive = time.Time(*a.Keepalive).Unix()
		}
	}
	return agents, nil
}

// Groups returns an agent's groups from the master's database, lowest priority first.
func (c *Client) Groups(ctx context.Context, id string) ([]string, error) {
	agents, err := c.getAgents(ctx, arguments{"agent_list": []string{id}})
	if err != nil {
		return nil, err
	}
	if len(agents) == 0 {
		return nil, fault.New(fault.UnknownAgent, nil)
	}
	return agents[0].Groups, nil
}

// RestartAgents sends agents the command to restart. The result has nil for each agent that was
// sent it, and the reason for each that wasn't.
func (c *Client) RestartAgents(ctx context.Context, ids []string) (map[string]error, error) {
	answer, err := c.run(ctx, "wazuh.agent", "restart_agents", "distributed_master", arguments{"agent_list": ids})
	if err != nil {
		return nil, err
	}
	affected, ok := answer.(*result.Affected)
	if !ok {
		return nil, errors.New("the answer to restart_agents has no list of items")
	}
	outcomes := map[string]error{}
	for _, item := range affected.Items {
		outcomes[strings.Trim(string(item), `"`)] = nil
	}
	for _, f := range affected.Failed {
		for _, id := range f.IDs {
			outcomes[id.String()] = f.Err
		}
	}
	return outcomes, nil
}

// CheckGroup returns fault.GroupAbsent if the master has no directory for a group.
func (c *Client) CheckGroup(ctx context.Context, group string) error {
	_, err := c.callMaster(ctx, "get_group_files", arguments{"group_list": []string{group}, "limit": 1})
	return err
}

// CreateGroup makes the master create a group.
func (c *Client) CreateGroup(ctx context.Context, group string) error {
	_, err := c.run(ctx, "wazuh.agent", "create_group", "local_master", arguments{"group_id": group})
	return err
}

// RemoveGroup makes the master remove a group and its files.
func (c *Client) RemoveGroup(ctx context.Context, group string) error {
	_, err := c.callMaster(ctx, "delete_groups", arguments{"group_list": []string{group}})
	return err
}

// ChangeGroups makes the master change an agent's groups from old to wanted, which must
// not be empty. The API adds one group per call, so an error can leave the change half
// done.
func (c *Client) ChangeGroups(ctx context.Context, id string, old, wanted []string) error {
	kept, leave := PlanGroups(old, wanted)
	if len(leave) > 0 {
		if _, err := c.callMaster(ctx, "remove_agent_from_groups", arguments{"agent_list": []string{id}, "group_list": leave}); err != nil {
			return err
		}
	}
	for i := kept; i < len(wanted); i++ {
		args := arguments{"agent_list": []string{id}, "group_list": wanted[i : i+1], "replace": i == 0, "replace_list": old}
		if _, err := c.callMaster(ctx, "assign_agents_to_group", args); err != nil {
			return err
		}
	}
	return nil
}

// PlanGroups returns the steps from old to wanted: the agent leaves some groups, and then joins
// wanted[kept:] in order. If kept is 0, the first of those must replace all its groups.
func PlanGroups(old, wanted []string) (kept int, leave []string) {
	for _, group := range old {
		if kept < len(wanted) && group == wanted[kept] {
			kept++
		} else {
			leave = append(leave, group)
		}
	}
	if kept == 0 {
		return 0, nil
	}
	return kept, leave
}
