package demo

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"testudo/api/client"
	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/week"
)

// Enrolled describes the agent that got its key through a worker.
type Enrolled struct {
	Agent    string             `json:"agent"`
	Node     string             `json:"node"`        // the worker that the agent asked
	Answered float64            `json:"answered_ms"` // time from the request until the agent had its key
	Known    map[string]float64 `json:"known_ms"`    // time from the request until the key was in each node's client.keys
}

// agentsEach is the default number of hosts for each worker.
const agentsEach = 12

// enrol gets the victim's key through a worker, and waits until all nodes have it.
func (s *show) enrol(ctx context.Context) error {
	s.out.Linef("\n2. Agents connect")
	if err := s.withAPI(func(api *client.Client) error { return week.CreateGroups(ctx, api) }); err != nil {
		return err
	}
	victim := s.week.Hosts[0]
	asked, began := s.fleet.Workers()[0], time.Now()
	key, err := requestKey(ctx, asked, victim)
	if err != nil {
		return err
	}
	e := &Enrolled{Agent: key.Text, Node: asked.Name, Answered: since(began)}
	e.Known, err = awaitEach(ctx, s.fleet.Nodes(), began, func(n *localcluster.Node) (found bool, err error) {
		_, err = keyadmin.Each(n.Home, func(k agent.Key) { found = found || k.ID == key.ID && k.Secret.Equal(key.Secret) })
		return found, err
	})
	if err != nil {
		return err
	}
	s.result.Enrolled = e
	s.say("The server %s enrols at %s as agent %s. After %.0f ms every node has its key.", victim.Name, asked.Name, key.Text, since(began))
	s.victim, err = s.startAgent(ctx, key, s.fleet.Master())
	return err
}

// requestKey enrols an agent at a node.
func requestKey(ctx context.Context, n *localcluster.Node, h *week.Host) (agent.Key, error) {
	return enrolport.Enrol(ctx, enrolport.ClientConfig{
		Address: n.EnrolAddress(),
		CA:      filepath.Join(n.Home, layout.EnrolCertificate),
		Request: enrolment.Request{Name: h.Name, Version: "v" + agentVersion, Groups: []string{h.Group}},
	})
}

// connect gives each worker its agents, and waits until the master lists all as active.
func (s *show) connect(ctx context.Context) error {
	master, workers := s.fleet.Master(), s.fleet.Workers()
	keys, err := week.Enrol(ctx, master.Home, s.week.Hosts[1:len(s.week.Hosts)-1]) // the last one enrols later
	if err != nil {
		return err
	}
	for i, key := range keys {
		if _, err := s.startAgent(ctx, key, workers[i%len(workers)]); err != nil {
			return err
		}
	}
	began := time.Now()
	err = poll.Until(ctx, pollInterval, func() (bool, error) {
		listed, err := listAgents(ctx, master)
		clear(s.result.Agents)
		for _, a := range s.agents {
			if row := listed[a.key.Text]; row.Status != string(agent.Active) {
				return false, err
			} else if a != s.victim {
				s.result.Agents[row.Node]++
			}
		}
		return true, err
	})
	if err != nil {
		return err
	}
	s.result.Reported = since(began)
	s.say("It reports to %s. %d more simulated agents are active at the other nodes.", s.victim.node.Load().Name, len(s.agents)-1)
	return nil
}

// listAgents returns the agents in a node's database, by id.
func listAgents(ctx context.Context, n *localcluster.Node) (map[string]agentreader.Agent, error) {
	reader, err := agentreader.OpenSocket(ctx, filepath.Join(n.Home, layout.DatabaseSocket))
	if err != nil {
		return nil, err
	}
	defer reader.Close()
	all := map[string]agentreader.Agent{}
	_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
		all[a.ID] = a
		return nil
	})
	return all, err
}

// awaitEach waits until has is true for each node. It returns when that was, counted from began.
func awaitEach(ctx context.Context, nodes []*localcluster.Node, began time.Time, has func(*localcluster.Node) (bool, error)) (map[string]float64, error) {
	times, waiting := map[string]float64{}, slices.Clone(nodes)
	err := poll.Until(ctx, pollInterval, func() (_ bool, failure error) {
		waiting = slices.DeleteFunc(waiting, func(n *localcluster.Node) bool {
			done, err := has(n)
			if err != nil {
				failure = err
			} else if done {
				times[n.Name] = since(began)
			}
			return done && err == nil
		})
		return len(waiting) == 0, failure
	})
	if err != nil {
		return nil, fmt.Errorf("wait for %s: %w", waiting[0].Name, err)
	}
	return times, nil
}

// liveAgent is a running agent.
type liveAgent struct {
	fakeagent.NopWatcher
	model         *agentmodel.Agent
	line          *fakeagent.Agent
	key           agent.Key
	host          *week.Host
	stop          func()
	nodes         []*localcluster.Node
	node          atomic.Pointer[localcluster.Node] // node of the latest connection
	starts, stops atomic.Int64                      // connections made and ended
}

// startAgent runs an agent that tries the node first, and then all others.
func (s *show) startAgent(ctx context.Context, key agent.Key, first *localcluster.Node) (a *liveAgent, err error) {
	at := slices.Index(s.fleet.Nodes(), first)
	a = &liveAgent{key: key, host: s.week.Hosts[key.ID-1], nodes: slices.Concat(s.fleet.Nodes()[at:], s.fleet.Nodes()[:at])}
	c := fakeagent.Config{Key: key, Version: "v" + agentVersion, RetryInterval: 100 * time.Millisecond, Retries: 1, Watcher: a}
	if a.host.IsWindows() {
		c.System = s.windowsOf(a.host).System()
	}
	for _, n := range a.nodes {
		c.Servers = append(c.Servers, fakeagent.Server{Address: n.AgentAddress()})
	}
	if a.model, err = agentmodel.NewAgent(c, s.tablesOf(a.host)); err != nil {
		return nil, err
	}
	a.line = a.model.Line
	a.stop = poll.Start(ctx, a.model.Run)
	s.agents = append(s.agents, a)
	return a, a.await(ctx, 1, 0)
}

// Connected counts a connection.
func (a *liveAgent) Connected(server fakeagent.Server, _ time.Duration) {
	a.node.Store(a.nodes[slices.IndexFunc(a.nodes, func(n *localcluster.Node) bool { return n.AgentAddress() == server.Address })])
	a.starts.Add(1)
}

// Disconnected counts the end of a connection.
func (a *liveAgent) Disconnected(error) { a.stops.Add(1) }

// await waits until the agent has made and ended at least this many connections.
func (a *liveAgent) await(ctx context.Context, starts, stops int64) error {
	if err := poll.UntilTrue(ctx, time.Millisecond, func() bool { return a.starts.Load() >= starts && a.stops.Load() >= stops }); err != nil {
		return fmt.Errorf("wait for the connection of agent %s: %w", a.key.Text, err)
	}
	return nil
}
