package simulate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/poll"
)

// This file lets the demo drive a Simulation one step at a time. Call Prepare first,
// and don't use these methods while Run is running.

var (
	// ErrNoAgent is returned for an id that isn't one of the simulated agents.
	ErrNoAgent = errors.New("no such simulated agent")
	// ErrNoNode is returned for a name that isn't one of the nodes to which the agents
	// report.
	ErrNoNode = errors.New("no such node for agents")
)

// Agents returns the ids of the simulated agents that report to a node.
func (s *Simulation) Agents(node string) []agent.ID {
	var ids []agent.ID
	for i := range s.members {
		if m := &s.members[i]; s.reporting[m.node].name == node {
			ids = append(ids, m.id)
		}
	}
	return ids
}

// Connect writes every agent's first keep-alive to the database of its node.
func (s *Simulation) Connect(ctx context.Context) error {
	return s.forEachAgent(ctx, "Agents that report to ", func(ctx context.Context, c *client, m *member) error {
		m.state = active
		return s.apply(ctx, c, op{kind: opConnect, member: m}, time.Now())
	})
}

// Beat writes one keep-alive for every active agent.
func (s *Simulation) Beat(ctx context.Context) error {
	return s.forEachAgent(ctx, "Keep-alives at ", func(ctx context.Context, c *client, m *member) error {
		if m.state != active {
			return nil
		}
		return s.apply(ctx, c, op{kind: opKeepAlive, member: m}, time.Now())
	})
}

// forEachAgent calls do for every agent, in parallel, with a connection to the database
// of the agent's node.
func (s *Simulation) forEachAgent(ctx context.Context, what string, do func(context.Context, *client, *member) error) error {
	g, ctx := errgroup.WithContext(ctx)
	for at, n := range s.reporting {
		var list []*member
		for i := range s.members {
			if m := &s.members[i]; int(m.node) == at {
				list = append(list, m)
			}
		}
		g.Go(func() error {
			return s.parallel(ctx, n, what+n.name, len(list), func(ctx context.Context, c *client, i int) error {
				return do(ctx, c, list[i])
			})
		})
	}
	return g.Wait()
}

// SetMaster tells Move that the named node has been elected master.
func (s *Simulation) SetMaster(name string) {
	if i := slices.IndexFunc(s.nodes, func(n node) bool { return n.name == name }); i >= 0 {
		s.elected = i
	}
}

// Move makes an agent report to another node and returns how long the master takes to
// notice. It first waits for the next full second, because keep-alive times are whole
// seconds: if two nodes report the same time, the master believes whichever report
// arrives last (docs/internals/agent-sync.md#stale-reports).
func (s *Simulation) Move(ctx context.Context, id agent.ID, to string) (took time.Duration, err error) {
	m := s.find(id)
	if m == nil {
		return 0, ErrNoAgent
	}
	at := slices.IndexFunc(s.reporting, func(n *node) bool { return n.name == to })
	if at < 0 {
		return 0, fmt.Errorf("%w: %s", ErrNoNode, to)
	}
	c, err := dial(ctx, s.reporting[at])
	if err != nil {
		return 0, err
	}
	defer c.close()
	if err := poll.Sleep(ctx, time.Until(time.Now().Truncate(time.Second).Add(time.Second))); err != nil {
		return 0, err
	}
	began := time.Now()
	m.node, m.state = int16(at), active
	if err := s.apply(ctx, c, op{kind: opConnect, member: m}, began); err != nil {
		return 0, err
	}
	err = awaitRow(ctx, &s.nodes[s.elected], id, func(r agentRow) bool { return r.Node == to && r.Status == string(agent.Active) })
	return time.Since(began), err
}

// Regroup assigns an agent to another simulated group on the master and waits until all
// workers have the change. It then calls arrived for each worker, with the time that
// the change took to reach it.
func (s *Simulation) Regroup(ctx context.Context, id agent.ID, group int, arrived func(node string, took time.Duration)) error {
	m := s.find(id)
	if m == nil {
		return ErrNoAgent
	}
	c, err := dial(ctx, &s.nodes[0])
	if err != nil {
		return err
	}
	defer c.close()
	began := time.Now()
	m.group = int16(group)
	if err := s.apply(ctx, c, op{kind: opChangeGroup, member: m}, began); err != nil {
		return err
	}
	type arrival struct {
		node string
		took time.Duration
	}
	arrivals := make(chan arrival, len(s.nodes))
	g, ctx := errgroup.WithContext(ctx)
	want := groupText(m)
	for i := range s.nodes[1:] {
		n := &s.nodes[i+1]
		g.Go(func() error {
			err := awaitRow(ctx, n, id, func(r agentRow) bool { return r.Groups == want })
			if err == nil {
				arrivals <- arrival{n.name, time.Since(began)}
			}
			return err
		})
	}
	err = g.Wait()
	close(arrivals)
	for a := range arrivals {
		arrived(a.node, a.took)
	}
	return err
}

// awaitRow waits until the function wanted returns true for the agent's row in a node's
// database.
func awaitRow(ctx context.Context, n *node, id agent.ID, wanted func(agentRow) bool) error {
	c, err := dial(ctx, n)
	if err != nil {
		return err
	}
	defer c.close()
	err = poll.Until(ctx, time.Millisecond, func() (bool, error) {
		rows, err := query[agentRow](ctx, c, fmt.Sprintf("SELECT %s FROM agent WHERE id = %d", agentColumns, id))
		return len(rows) > 0 && wanted(rows[0]), err
	})
	if err != nil {
		return fmt.Errorf("%s hasn't received the change: %w", n.name, err)
	}
	return nil
}
