package demo

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/wakeup"
)

// retryEvery is the pause between the agent's connection attempts. Real agents wait 10
// s.
const retryEvery = 100 * time.Millisecond

// liveAgent runs an enrolled agent and counts its connections.
type liveAgent struct {
	fakeagent.NopWatcher
	agent *fakeagent.Agent
	stop  func()

	mu      sync.Mutex
	starts  int              // number of connections made
	stops   int              // number of connections ended
	changed wakeup.Broadcast // notified when a count changes
}

// startAgent runs an agent until its disconnect method is called.
func startAgent(ctx context.Context, key agent.Key, servers []fakeagent.Server) (*liveAgent, error) {
	g := new(liveAgent)
	var err error
	if g.agent, err = fakeagent.New(fakeagent.Config{
		Key: key, Servers: servers, NotifyTime: time.Second, RetryInterval: retryEvery, Retries: 1, Watcher: g,
	}); err != nil {
		return nil, err
	}
	g.stop = poll.Start(ctx, g.agent.Run)
	return g, nil
}

// Connected counts a connection.
func (g *liveAgent) Connected(fakeagent.Server, time.Duration) { g.count(&g.starts) }

// Disconnected counts the end of a connection.
func (g *liveAgent) Disconnected(error) { g.count(&g.stops) }

func (g *liveAgent) count(counter *int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	*counter++
	g.changed.Notify()
}

// await waits until the agent has connected at least "starts" times and disconnected at
// least "stops" times.
func (g *liveAgent) await(ctx context.Context, starts, stops int) error {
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

// disconnect stops the agent. It does nothing on a nil receiver.
func (g *liveAgent) disconnect() {
	if g != nil {
		g.stop()
	}
}

// servers returns the addresses at which the workers accept agents, last worker first.
func (s *show) servers() []fakeagent.Server {
	workers := s.fleet.Workers()
	list := make([]fakeagent.Server, 0, len(workers))
	for _, n := range slices.Backward(workers) {
		list = append(list, fakeagent.Server{Address: n.AgentAddress()})
	}
	return list
}

// connect connects the enrolled agent to the last worker, which is not the one that
// enrolled it.
func (s *show) connect(ctx context.Context) error {
	workers := s.fleet.Workers()
	node := workers[len(workers)-1]
	s.out.Linef("The agent connects to %s, as if a load balancer had sent it there.", node.Name)
	began := time.Now()
	var err error
	if s.live, err = startAgent(ctx, s.key, s.servers()); err != nil {
		return err
	}
	if err := s.live.await(ctx, 1, 0); err != nil {
		return fmt.Errorf("%s doesn't accept the agent: %w", node.Name, err)
	}
	s.out.Linef("  %s accepted it after %.0f ms", node.Name, stats.Milliseconds(time.Since(began)))
	if err := s.awaitReport(ctx, s.key.Text, node.Name); err != nil {
		return err
	}
	s.out.Linef("  the master knew after %.0f ms", stats.Milliseconds(time.Since(began)))
	return nil
}

// awaitReport waits until the master lists the agent as active on the given node.
func (s *show) awaitReport(ctx context.Context, id, node string) error {
	err := poll.Until(ctx, 5*pollInterval, func() (found bool, err error) {
		err = s.eachAgent(ctx, s.fleet.Master(), func(a agentreader.Agent) {
			found = found || a.ID == id && a.Node == node && a.Status == "active"
		})
		return found, err
	})
	if err != nil {
		return fmt.Errorf("the master doesn't know that agent %s is at %s: %w", id, node, err)
	}
	return nil
}
