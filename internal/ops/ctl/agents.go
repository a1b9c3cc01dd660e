package ctl

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/errcode"
)

// The page sizes for listing agents. They keep each answer far below the limits of time and size.
// Pages are larger over HTTP, where each request counts against the API's rate limit.
const (
	agentsPerCall    = 5000
	agentsPerRequest = 25000
)

// ListedAgent is an agent in the master's database.
type ListedAgent struct {
	Agent
	RegisterIP string    `json:"registerIP"`
	Groups     []string  `json:"group"`
	Keepalive  time.Time `json:"lastKeepAlive"`

	OS struct{ Name, Version string } `json:"os"`
}

// ListAgents returns all agents in the master's database, sorted by ID, without the master's own entry 000.
func (c *Client) ListAgents(ctx context.Context) ([]ListedAgent, error) {
	return c.listAgents(ctx, Args{"q": "id>000"})
}

// listAgents starts with the page that args select. Each later page starts after the last ID, so
// that no agent is skipped if another is removed meanwhile.
func (c *Client) listAgents(ctx context.Context, args Args) (all []ListedAgent, err error) {
	limit := agentsPerCall
	if c.IsRemote() {
		limit = agentsPerRequest
	}
	args["limit"] = limit
	args["sort"] = Sort{Fields: []string{"id"}, Order: "asc"}
	args["select"] = []string{
		"id", "name", "ip", "registerIP", "status", "node_name",
		"version", "group", "lastKeepAlive", "os.name", "os.version",
	}
	for {
		page, err := Items[ListedAgent](c.Call(ctx, "listAgents", args))
		all = append(all, page...)
		if err != nil || len(page) < limit {
			return all, err
		}
		args["q"] = "id>" + page[len(page)-1].ID
	}
}

// filterAgents is Agents for the HTTP API, which lacks the function that cluster_control calls.
func (c *Client) filterAgents(ctx context.Context, nodes, states []string) (found []Agent, err error) {
	matches := func(list []string, value string) bool {
		return list == nil || slices.Contains(list, value) || slices.Contains(list, "all")
	}
	all, err := c.listAgents(ctx, Args{})
	for _, a := range all {
		if matches(nodes, a.Node) && matches(states, a.Status) {
			found = append(found, a.Agent)
		}
	}
	return found, err
}

// Groups returns an agent's groups from the master's database, lowest priority first.
func (c *Client) Groups(ctx context.Context, id string) ([]string, error) {
	args := Args{"agent_list": []string{id}, "select": []string{"group"}}
	agents, err := Items[ListedAgent](c.Call(ctx, "listAgents", args))
	if err != nil {
		return nil, err
	}
	if len(agents) == 0 {
		return nil, errcode.New(errcode.UnknownAgent, nil)
	}
	return agents[0].Groups, nil
}

// restartsPerRequest keeps the URL of a request short.
const restartsPerRequest = 500

// RestartAgents sends agents the command to restart. It returns the reason for each agent that
// wasn't sent it.
func (c *Client) RestartAgents(ctx context.Context, ids []string) map[string]error {
	failed := map[string]error{}
	for some := range slices.Chunk(ids, restartsPerRequest) {
		outcome, err := c.Call(ctx, "restartAgents", Args{"agent_list": some})
		if err == nil || outcome.IsList {
			err = errors.New("no node has reported a result")
		}
		for _, id := range some {
			failed[id] = err
		}
		for _, item := range outcome.Items {
			delete(failed, strings.Trim(string(item), `"`))
		}
		maps.Copy(failed, outcome.Failed)
	}
	return failed
}

// CreateGroup makes the master create a group.
func (c *Client) CreateGroup(ctx context.Context, group string) error {
	_, err := c.Call(ctx, "createGroup", Args{"group_id": group})
	return err
}

// RemoveGroup makes the master remove a group and its files.
func (c *Client) RemoveGroup(ctx context.Context, group string) error {
	if group == "all" && c.IsRemote() {
		return fmt.Errorf("can't remove a group called %s: the API would remove every group", group)
	}
	_, err := c.Call(ctx, "deleteGroups", Args{"group_list": []string{group}})
	return err
}

// ChangeGroups makes the master change an agent's groups from old to wanted, which must
// not be empty. The API adds one group per call, so an error can leave the change half
// done.
func (c *Client) ChangeGroups(ctx context.Context, id string, old, wanted []string) error {
	kept, leave := planGroups(old, wanted)
	if len(leave) > 0 {
		if _, err := c.Call(ctx, "removeAgentFromGroups", Args{"agent_list": []string{id}, "group_list": leave}); err != nil {
			return err
		}
	}
	for i := kept; i < len(wanted); i++ {
		args := Args{"agent_list": []string{id}, "group_list": wanted[i : i+1], "replace": i == 0, "replace_list": Implied{old}}
		if _, err := c.Call(ctx, "addAgentToGroup", args); err != nil {
			return err
		}
	}
	return nil
}

// planGroups returns the steps from old to wanted: the agent leaves some groups, and then joins
// wanted[kept:] in order. If kept is 0, the first of those must replace all its groups.
func planGroups(old, wanted []string) (kept int, leave []string) {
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
