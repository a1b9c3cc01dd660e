package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"testudo/internal/api/dapi"
	"testudo/internal/api/localsock"
	"testudo/internal/api/result"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/stats"
)

// Call is a request made on one node for an agent of another.
type Call struct {
	Agent     string  `json:"agent"`
	Function  string  `json:"function"`
	Answered  float64 `json:"answered_ms"`  // from the question, until the answer was there
	Delivered float64 `json:"delivered_ms"` // until the agent had stopped
	Back      float64 `json:"back_ms"`      // until it was connected again
	Path      []Hop   `json:"path"`         // the nodes in the order in which they were asked
}

// Hop is one node on the way of a call.
type Hop struct {
	Node string  `json:"node"`
	Took float64 `json:"ms"`     // until it had the answer
	Own  float64 `json:"own_ms"` // without the time in which it waited for the next
}

const module, function = "wazuh.agent", "restart_agents"

// call has a program ask the first worker to restart an agent of the last one.
func (s *show) call(ctx context.Context) error {
	workers := s.fleet.Workers()
	asked, knows := workers[0], workers[len(workers)-1]
	c := &Call{Agent: s.result.Enrolled.Agent, Function: module + "." + function}
	s.out.Linef("A program on %s has agent %s restarted, which is connected to %s.", asked.Name, c.Agent, knows.Name)
	began := time.Now()
	answer, err := localsock.Ask(ctx, asked.LocalSocket(), localsock.ClientOptions{}, "dapi", restart(c.Agent))
	c.Answered = stats.Milliseconds(time.Since(began))
	if err != nil {
		return fmt.Errorf("ask %s: %w", asked.Name, err)
	}
	if err := restarted(answer, c.Agent); err != nil {
		return err
	}
	if err := s.guest.await(ctx, 1, 1); err != nil {
		return fmt.Errorf("the agent doesn't restart: %w", err)
	}
	c.Delivered = stats.Milliseconds(time.Since(began))
	if err := s.guest.await(ctx, 2, 1); err != nil {
		return fmt.Errorf("the agent doesn't come back: %w", err)
	}
	c.Back = stats.Milliseconds(time.Since(began))
	if c.Path, err = s.path(ctx, asked, knows, int64(len(answer))); err != nil {
		return err
	}
	s.result.Call = c
	s.showCall(c)
	return nil
}

// restart is the request, as an API makes it.
func restart(agent string) []byte {
	return fmt.Appendf(nil, `{"f": {"__callable__": {"__name__": %[1]q, "__module__": %[2]q, "__qualname__": %[1]q, "__type__": "function"}},`+
		`"f_kwargs": {"agent_list": [%[3]q]}, "request_type": "distributed_master"}`, function, module, agent)
}

// restarted checks that the answer says so of the agent.
func restarted(answer []byte, agent string) error {
	o, err := result.Decode(answer, result.Limits{})
	if err != nil {
		return fmt.Errorf("the answer: %w", err)
	}
	affected, ok := o.Result.(*result.Affected)
	if !ok || len(affected.Items) != 1 || string(affected.Items[0]) != fmt.Sprintf("%q", agent) {
		return fmt.Errorf("the answer is not that agent %s was restarted: %.200s", agent, answer)
	}
	return nil
}

// path finds out which way a request went: from the node that was asked by way of
// the master to the one that knew.
func (s *show) path(ctx context.Context, asked, knows *fleet.Node, size int64) ([]Hop, error) {
	master := s.fleet.Master()
	relayed, err := recorded(ctx, asked, func(r dapi.Record) bool {
		return r.From == asked.Name && int64(r.Bytes) == size && len(r.Hops) == 1
	})
	if err != nil {
		return nil, err
	}
	routed, err := recorded(ctx, master, func(r dapi.Record) bool {
		return r.From == asked.Name && r.ID == relayed.Hops[0].ID && len(r.Hops) == 1 && r.Hops[0].Node == knows.Name
	})
	if err != nil {
		return nil, err
	}
	run, err := recorded(ctx, knows, func(r dapi.Record) bool { return r.ID == routed.Hops[0].ID })
	if err != nil {
		return nil, err
	}
	return []Hop{
		{asked.Name, stats.Milliseconds(relayed.Took), stats.Milliseconds(relayed.Took - routed.Took)},
		{master.Name, stats.Milliseconds(routed.Took), stats.Milliseconds(routed.Took - run.Took)},
		{knows.Name, stats.Milliseconds(run.Took), stats.Milliseconds(run.Took)},
	}, nil
}

// recorded finds the newest request that a node remembers and that fits.
func recorded(ctx context.Context, n *fleet.Node, fits func(dapi.Record) bool) (dapi.Record, error) {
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
	if i := slices.IndexFunc(status.Requests.Last, fits); i >= 0 {
		return status.Requests.Last[i], nil
	}
	return dapi.Record{}, fmt.Errorf("%s does not remember the request", n.Name)
}

// showCall tells the way and the time at each hop.
func (s *show) showCall(c *Call) {
	did := []string{"was asked, and asked the master", "knew the agent's node, and asked it", "sent the agent the message"}
	for i, hop := range c.Path {
		s.out.Linef("  %-9s %-37s %7.2f ms, of which %.2f its own", hop.Node, did[i], hop.Took, hop.Own)
	}
	s.out.Linef("  the answer was there after %.2f ms; the agent had stopped after %.2f ms and was back after %.2f ms", c.Answered, c.Delivered, c.Back)
}
