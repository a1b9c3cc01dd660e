package demo

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/agentline"
	"testudo/internal/agents/nodedb"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/wakeup"
)

// retryEvery is the pause between two attempts of the agent to connect; agents of real
// sites wait 10 s.
const retryEvery = 100 * time.Millisecond

// guest is the agent that enrolled, while it is connected.
type guest struct {
	agentline.Unwatched
	agent *agentline.Agent
	stop  func()

	mu      sync.Mutex
	starts  int              // connections that were made
	stops   int              // connections that ended
	changed wakeup.Broadcast // notified when a count changes
}

// Connected counts a connection.
func (g *guest) Connected(agentline.Server, time.Duration) { g.count(&g.starts) }

// Disconnected counts the end of a connection.
func (g *guest) Disconnected(error) { g.count(&g.stops) }

func (g *guest) count(what *int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	*what++
	g.changed.Notify()
}

// await waits until the agent has made, and ended, so many connections.
func (g *guest) await(ctx context.Context, starts, stops int) error {
	for {
		g.mu.Lock()
		done, changed := g.starts >= starts && g.stops >= stops, g.changed.Next()
		g.mu.Unlock()
		if done {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// leave ends the agent. A nil guest was never there.
func (g *guest) leave() {
	if g != nil {
		g.stop()
	}
}

// servers are where agents connect, the last worker first.
func (s *show) servers() []agentline.Server {
	workers := s.fleet.Workers()
	list := make([]agentline.Server, 0, len(workers))
	for _, n := range slices.Backward(workers) {
		list = append(list, agentline.Server{Address: n.AgentAddress()})
	}
	return list
}

// connect lets the agent that enrolled connect to another worker than the one that
// gave it the key.
func (s *show) connect(ctx context.Context) error {
	workers := s.fleet.Workers()
	node := workers[len(workers)-1]
	s.out.Linef("The agent connects to %s, as a load balancer might have it.", node.Name)
	g := new(guest)
	var err error
	if g.agent, err = agentline.New(agentline.Config{
		Key: s.key, Servers: s.servers(), NotifyTime: time.Second, RetryInterval: retryEvery, Retries: 1, Watcher: g,
	}); err != nil {
		return err
	}
	began := time.Now()
	g.stop, s.guest = poll.Start(ctx, g.agent.Run), g
	if err := g.await(ctx, 1, 0); err != nil {
		return fmt.Errorf("%s doesn't let it in: %w", node.Name, err)
	}
	s.out.Linef("  %s has let it in after %.0f ms", node.Name, stats.Milliseconds(time.Since(began)))
	if err := s.awaitReport(ctx, s.key.Text, node.Name); err != nil {
		return err
	}
	s.out.Linef("  the master knew after %.0f ms", stats.Milliseconds(time.Since(began)))
	return nil
}

// awaitReport waits until the master says that an agent is active at a node.
func (s *show) awaitReport(ctx context.Context, id, node string) error {
	err := poll.Until(ctx, 5*lookEvery, func() (found bool, err error) {
		err = s.eachAgent(ctx, s.fleet.Master(), func(a nodedb.Agent) {
			found = found || a.ID == id && a.Node == node && a.Status == "active"
		})
		return found, err
	})
	if err != nil {
		return fmt.Errorf("the master doesn't know that agent %s is at %s: %w", id, node, err)
	}
	return nil
}
