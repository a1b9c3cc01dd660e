package workerguard

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"testudo/internal/analysis/respond/response"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
)

// relayTime is the time limit for another node to send a response to its agent.
const relayTime = 10 * time.Second

// ResponseRequest returns the request with which a node sends an active response to an agent
// of another node. It calls the same function as a user would, so it also works if the other
// node runs Wazuh.
func ResponseRequest(c response.Command) (dapi.Request, error) {
	request := dapi.Request{
		Function: dapi.Callable("wazuh.active_response", "run_command"),
		Type:     dapi.DistributedMaster, Services: []string{home.DatabaseDaemon, home.ListenerDaemon}, Permissions: rbac.All(), Timeout: relayTime,
	}
	err := errors.Join(
		request.Args.Set("agent_list", []string{fmt.Sprintf("%03d", c.Agent)}), request.Args.Set("command", c.Name),
		request.Args.Set("arguments", append([]string{}, c.Arguments...)), request.Args.Set("alert", c.Alert))
	return request, err
}

// checkResponse admits an active response for an agent of another node, if the master's own
// settings define it. The worker chooses only the alert.
func (g *Guard) checkResponse(r *dapi.Request) error {
	var agents []string
	var c response.Command
	err := errors.Join(json.Unmarshal(r.Args.Get("agent_list"), &agents), json.Unmarshal(r.Args.Get("command"), &c.Name),
		json.Unmarshal(r.Args.Get("arguments"), &c.Arguments))
	if err != nil || len(agents) != 1 {
		return errcode.RunOnMasterOrLogIn(g.cfg.Node)
	}
	id, err := agent.ParseID(agents[0])
	c.Agent = int(id)
	c.Alert = r.Args.Get("alert")
	if err != nil || !g.cfg.Relays(c) {
		return errcode.RunOnMasterOrLogIn(g.cfg.Node)
	}
	own, err := ResponseRequest(c)
	*r = own
	return err
}
