package demo

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/simulate"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/screen"
)

const (
	// agentsEach is the number of simulated agents per worker.
	agentsEach = 12
	// agentGroups is the number of simulated groups.
	agentGroups = 3
	// beatEvery is the keep-alive interval of the simulated agents.
	beatEvery = 5 * time.Second
)

// clusterJSON makes the master start sending groups after one second instead of the
// default 30.
const clusterJSON = `{"intervals": {"master": {"agent_group_start_delay": 1}}}`

// report registers the simulated agents and makes them send keep-alives to the workers.
func (s *show) report(ctx context.Context) error {
	workers := s.fleet.Workers()
	s.out.Linef("Registering %d simulated agents on the master; the workers receive their keys and groups.", agentsEach*len(workers))
	var err error
	s.agents, err = simulate.New(ctx, simulate.Options{
		Nodes: fleet.Homes(s.fleet.Nodes()), Count: agentsEach * len(workers), Keepalive: beatEvery, Groups: agentGroups, Connections: 4,
		Patience: stepTimeout, Setup: stepTimeout,
	})
	if err != nil {
		return err
	}
	if err := s.agents.Prepare(ctx); err != nil {
		return err
	}
	began := time.Now()
	if err := s.agents.Connect(ctx); err != nil {
		return err
	}
	counts, err := s.awaitActive(ctx, agentsEach*len(workers))
	if err != nil {
		return err
	}
	s.result.Reported = stats.Milliseconds(time.Since(began))
	for _, n := range workers {
		s.out.Linef("  %d agents report to %s", counts.ByNode[n.Name]["active"], n.Name)
	}
	s.out.Linef("  the master knew all of them after %.0f ms", s.result.Reported)
	s.showAgents(ctx)
	return nil
}

// awaitActive waits until the master counts want active agents.
func (s *show) awaitActive(ctx context.Context, want int) (counts agentreader.Counts, err error) {
	err = poll.Until(ctx, 5*pollInterval, func() (done bool, err error) {
		counts, err = s.counts(ctx)
		return counts.ByStatus["active"] == want, err
	})
	if err != nil {
		err = fmt.Errorf("the master knows of %d of %d active agents: %w", counts.ByStatus["active"], want, err)
	}
	return counts, err
}

// move moves one agent from the first worker to the last.
func (s *show) move(ctx context.Context) error {
	workers := s.fleet.Workers()
	from, to := workers[0], workers[len(workers)-1]
	ids := s.agents.Agents(from.Name)
	if len(ids) == 0 {
		return fmt.Errorf("no agent reports to %s", from.Name)
	}
	s.out.Linef("Agent %s moves from %s to %s, as behind a load balancer.", ids[0], from.Name, to.Name)
	took, err := s.agents.Move(ctx, ids[0], to.Name)
	if err != nil {
		return err
	}
	s.result.Moved = stats.Milliseconds(took)
	s.out.Linef("  the master knew after %.0f ms", s.result.Moved)
	s.showAgents(ctx)
	return nil
}

// assign gives an agent a new group on the master and shows when each worker has it.
func (s *show) assign(ctx context.Context) error {
	id := s.agents.Agents(s.fleet.Workers()[0].Name)[0]
	groups := map[string]bool{}
	err := s.eachAgent(ctx, s.fleet.Master(), func(a agentreader.Agent) {
		if a.ID == id.String() {
			for _, g := range a.Groups {
				groups[g] = true
			}
		}
	})
	if err != nil {
		return err
	}
	group := 0
	for groups[simulate.Group(group)] {
		group++
	}
	s.out.Linef("Agent %s gets the group %s on the master.", id, simulate.Group(group))
	return s.agents.Regroup(ctx, id, group, func(node string, took time.Duration) {
		s.result.Assigned[node] = stats.Milliseconds(took)
		s.out.Linef("  %s knew after %.0f ms", node, stats.Milliseconds(took))
	})
}

func (s *show) eachAgent(ctx context.Context, n *fleet.Node, each func(agentreader.Agent)) error {
	reader, err := agentreader.OpenSocket(ctx, filepath.Join(n.Home, layout.DatabaseSocket))
	if err != nil {
		return err
	}
	defer reader.Close()
	_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
		each(a)
		return nil
	})
	return err
}

// compareAgents checks that all nodes' databases agree about every simulated agent.
func (s *show) compareAgents(ctx context.Context) error {
	err := s.settleAgents(ctx)
	r := s.agents.Report()
	if r.Wrong > 0 {
		return errors.New("the nodes do not agree about the agents: " + strings.Join(r.Examples, "; "))
	}
	if err != nil {
		return err
	}
	err = s.eachAgent(ctx, s.fleet.Master(), func(a agentreader.Agent) {
		if a.Node != s.fleet.Master().Name && a.ID != s.key.Text {
			s.result.Agents[a.Node]++
		}
	})
	if err != nil {
		return err
	}
	s.out.Linef("All %d agents are the same on all %d nodes.", r.Agents, len(s.fleet.Nodes()))
	return nil
}

// settleAgents waits until the nodes agree about the agents. It keeps sending
// keep-alives, because a restarted node marks its agents as disconnected until their
// next keep-alive.
func (s *show) settleAgents(ctx context.Context) error {
	for {
		if err := s.agents.Beat(ctx); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, beatEvery)
		err := s.agents.Settle(limited)
		cancel()
		if ctx.Err() != nil || !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
	}
}

// counts returns the master's agent counts.
func (s *show) counts(ctx context.Context) (agentreader.Counts, error) {
	reader, err := agentreader.OpenSocket(ctx, filepath.Join(s.fleet.Master().Home, layout.DatabaseSocket))
	if err != nil {
		return agentreader.Counts{}, err
	}
	defer reader.Close()
	return reader.Counts(ctx)
}

// showAgents prints the agent table once. On a terminal it does nothing, because the
// table is shown live there.
func (s *show) showAgents(ctx context.Context) {
	if !s.out.Terminal() {
		s.out.Linef("%s", s.agentTable(ctx, s.out.Width()))
	}
}

// agentTable formats the agent counts with one row per node. It returns "" if there are
// no agents or the master doesn't answer.
func (s *show) agentTable(ctx context.Context, width int) string {
	ctx, cancel := context.WithTimeout(ctx, redrawEvery)
	defer cancel()
	counts, err := s.counts(ctx)
	if err != nil || counts.Total == 0 {
		return ""
	}
	columns := []screen.Column{{Title: "agents of"}}
	for _, status := range agentreader.Statuses() {
		columns = append(columns, screen.Column{Title: strings.ReplaceAll(status, "_", " "), Right: true})
	}
	rows := make([][]string, 0, len(counts.ByNode))
	for _, node := range slices.Sorted(maps.Keys(counts.ByNode)) {
		cells := []string{node}
		for _, status := range agentreader.Statuses() {
			cells = append(cells, strconv.Itoa(counts.ByNode[node][status]))
		}
		rows = append(rows, cells)
	}
	return "\n" + screen.Table(columns, rows, width)
}

// keepAgents sends keep-alives and moves one agent per interval, until ctx ends. It
// skips the move if the keep-alives fail, as they do while a node is down.
func (s *show) keepAgents(ctx context.Context) {
	poll.Every(ctx, beatEvery, func() {
		limited, cancel := context.WithTimeout(ctx, beatEvery)
		defer cancel()
		s.agents.SetMaster(s.fleet.Master().Name)
		if err := s.agents.Beat(limited); err == nil {
			s.moveRandomAgent(limited)
		}
	})
}

// moveRandomAgent moves a random agent to the next worker, using the nodes' initial roles.
func (s *show) moveRandomAgent(ctx context.Context) {
	workers := s.fleet.Nodes()[1:]
	from := rand.IntN(len(workers)) //nolint:gosec // the value needn't be unpredictable
	to := (from + 1) % len(workers)
	ids := s.agents.Agents(workers[from].Name)
	if len(ids) == 0 {
		return
	}
	id := ids[rand.IntN(len(ids))] //nolint:gosec // the value needn't be unpredictable
	if took, err := s.agents.Move(ctx, id, workers[to].Name); err == nil {
		s.out.Linef("%s  agent %s has moved from %s to %s; the master knew after %.0f ms",
			clock(time.Now()), id, workers[from].Name, workers[to].Name, stats.Milliseconds(took))
	}
}
