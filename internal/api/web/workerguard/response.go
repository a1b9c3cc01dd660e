package workerguard

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"testudo/internal/analysis/respond/response"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
)

// relayTime is the time limit for another node to send a response to its agents.
const relayTime = 10 * time.Second

// ResponseRequest returns the request with which a node sends an active response to agents
// of other nodes. It calls the same function as a user would, so it also works if the other
// node runs Wazuh.
func ResponseRequest(c response.Command) (dapi.Request, error) {
	request := dapi.Request{
		Function:    dapi.Callable("wazuh.active_response", "run_command"),
		Type:        dapi.DistributedMaster,
		Services:    []string{home.DatabaseDaemon, home.ListenerDaemon},
		Permissions: rbac.All(),
		Timeout:     relayTime,
		User:        agentapi.ResponseUser,
	}
	agents := make([]string, len(c.Agents))
	for i, id := range c.Agents {
		agents[i] = fmt.Sprintf("%03d", id)
	}
	err := errors.Join(
		request.Args.Set("agent_list", agents),
		request.Args.Set("command", c.Name),
		request.Args.Set("arguments", append([]string{}, c.Arguments...)),
		request.Args.Set("alert", c.Alert),
	)
	return request, err
}

// checkResponse admits an active response for agents of other nodes, if the master's own
// settings define it. The worker chooses only the alert, and some of the response's agents.
func (g *Guard) checkResponse(ctx context.Context, r *dapi.Request) error {
	var agents []string
	var c response.Command
	err := errors.Join(
		json.Unmarshal(r.Args.Get("agent_list"), &agents),
		json.Unmarshal(r.Args.Get("command"), &c.Name),
		json.Unmarshal(r.Args.Get("arguments"), &c.Arguments),
	)
	if err != nil {
		return errcode.RunOnMasterOrLogIn(g.cfg.Node)
	}
	for _, text := range agents {
		id, err := agent.ParseID(text)
		if err != nil {
			return errcode.RunOnMasterOrLogIn(g.cfg.Node)
		}
		c.Agents = append(c.Agents, int(id))
	}
	c.Alert = r.Args.Get("alert")
	permitted, isDefined, err := g.cfg.Relays(ctx, c)
	if err != nil {
		return err
	}
	if !isDefined || len(permitted) == 0 {
		return errcode.RunOnMasterOrLogIn(g.cfg.Node)
	}
	c.Agents = permitted
	own, err := ResponseRequest(c)
	*r = own
	return err
}
