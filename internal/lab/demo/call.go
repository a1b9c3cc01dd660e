package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/localsock"
	"testudo/internal/api/call/result"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/stats"
)

// Call describes an API request sent to one worker about an agent of another worker.
// All times count from the start of the request.
type Call struct {
	Agent     string  `json:"agent"`
	Function  string  `json:"function"`
	Answered  float64 `json:"answered_ms"`  // time until the answer arrived
	Delivered float64 `json:"delivered_ms"` // time until the agent disconnected in order to restart
	Back      float64 `json:"back_ms"`      // time until the agent reconnected
	Path      []Hop   `json:"path"`         // the nodes that handled the request, in order
}

// Hop is one node on the path of a Call.
type Hop struct {
	Node string  `json:"node"`
	Took float64 `json:"ms"`     // time until this node had the answer
	Own  float64 `json:"own_ms"` // Took minus the time spent waiting for the next node
}

const module, function = "wazuh.agent", "restart_agents"

// call asks the first worker to restart an agent that is connected to the last worker.
func (s *show) call(ctx context.Context) error {
	workers := s.fleet.Workers()
	asked, owner := workers[0], workers[len(workers)-1]
	at := slices.IndexFunc(s.agents[2:], func(a *liveAgent) bool { return a.node.Load() == owner && a != s.agents[silentHost] }) // s.agents[1] has moved
	if at < 0 {
		return fmt.Errorf("no agent reports to %s", owner.Name)
	}
	a := s.agents[2+at]
	starts := a.starts.Load()
	c := &Call{Agent: a.key.Text, Function: module + "." + function}
	s.detail("A program asks %s to restart agent %s, which is connected to %s.", asked.Name, c.Agent, owner.Name)
	began := time.Now()
	answer, err := localsock.Ask(ctx, asked.LocalSocket(), localsock.ClientOptions{}, "dapi", restartRequest(c.Agent))
	c.Answered = since(began)
	if err != nil {
		return fmt.Errorf("ask %s: %w", asked.Name, err)
	}
	if err := checkRestarted(answer, c.Agent); err != nil {
		return err
	}
	if err := a.await(ctx, starts, starts); err != nil {
		return fmt.Errorf("the agent doesn't restart: %w", err)
	}
	c.Delivered = since(began)
	if err := a.await(ctx, starts+1, starts); err != nil {
		return fmt.Errorf("the agent doesn't come back: %w", err)
	}
	c.Back = since(began)
	if c.Path, err = s.tracePath(ctx, asked, owner, int64(len(answer))); err != nil {
		return err
	}
	s.result.Call = c
	s.showCall(c)
	return nil
}

// restartRequest returns the request that the Wazuh API sends to restart an agent.
func restartRequest(agent string) []byte {
	return fmt.Appendf(nil, `{"f": {"__callable__": {"__name__": %[1]q, "__module__": %[2]q, "__qualname__": %[1]q, "__type__": "function"}},`+
		`"f_kwargs": {"agent_list": [%[3]q]}, "request_type": "distributed_master"}`, function, module, agent)
}

// checkRestarted returns an error unless the answer lists the given agent, and no
// other, as restarted.
func checkRestarted(answer []byte, agent string) error {
	o, err := result.Decode(answer, result.Limits{})
	if err != nil {
		return fmt.Errorf("the answer: %w", err)
	}
	affected, ok := o.Result.(*result.Affected)
	if !ok || len(affected.Items) != 1 || string(affected.Items[0]) != fmt.Sprintf("%q", agent) {
		return fmt.Errorf("the answer doesn't list agent %s as restarted: %.200s", agent, answer)
	}
	return nil
}

// tracePath reconstructs a request's path from the nodes' /status pages: from the
// worker that received it, through the master, to the agent's worker.
func (s *show) tracePath(ctx context.Context, asked, owner *localcluster.Node, size int64) ([]Hop, error) {
	master := s.fleet.Master()
	relayed, err := findRecord(ctx, asked, func(r dapi.Record) bool {
		return r.From == asked.Name && int64(r.Bytes) == size && len(r.Hops) == 1
	})
	if err != nil {
		return nil, err
	}
	routed, err := findRecord(ctx, master, func(r dapi.Record) bool {
		return r.From == asked.Name && r.ID == relayed.Hops[0].ID && len(r.Hops) == 1 && r.Hops[0].Node == owner.Name
	})
	if err != nil {
		return nil, err
	}
	run, err := findRecord(ctx, owner, func(r dapi.Record) bool { return r.ID == routed.Hops[0].ID })
	if err != nil {
		return nil, err
	}
	return []Hop{
		{asked.Name, stats.Milliseconds(relayed.Took), stats.Milliseconds(relayed.Took - routed.Took)},
		{master.Name, stats.Milliseconds(routed.Took), stats.Milliseconds(routed.Took - run.Took)},
		{owner.Name, stats.Milliseconds(run.Took), stats.Milliseconds(run.Took)},
	}, nil
}

// findRecord returns the newest request on a node's /status page for which matches is
// true.
func findRecord(ctx context.Context, n *localcluster.Node, matches func(dapi.Record) bool) (dapi.Record, error) {
	page, err := n.Get(ctx, "/status")
	if err != nil {
		return dapi.Record{}, err
	}
	var status struct {
		Requests dapi.Status `json:"requests"`
	}
	if err := json.Unmarshal(page, &status); err != nil {
		return dapi.Record{}, fmt.Errorf("the status of %s: %w", n.Name, err)
	}
	if i := slices.IndexFunc(status.Requests.Last, matches); i >= 0 {
		return status.Requests.Last[i], nil
	}
	return dapi.Record{}, fmt.Errorf("%s has no record of the request", n.Name)
}

// showCall prints the path of the call and the time at each hop.
func (s *show) showCall(c *Call) {
	roles := []string{"forwarded the request to the master", "routed it to the agent's node", "sent the command to the agent"}
	for i, hop := range c.Path {
		s.detail("  %-9s %-37s %7.2f ms, %.2f ms of it on this node", hop.Node, roles[i], hop.Took, hop.Own)
	}
	s.detail("  the answer arrived after %.2f ms; the agent stopped after %.2f ms and was back after %.2f ms", c.Answered, c.Delivered, c.Back)
}
