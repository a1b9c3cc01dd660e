package balance

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/installation/identity"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

// model is a cluster of nodes named 0, 1 and so on, whose agents are only counted.
type model struct {
	t      *testing.T
	master *Master
	ends   []*Worker // nil for the master
	// route returns the node that an agent reaches after it has left a node, and how long it takes.
	route func(m *model, from int, refused bool) (int, time.Duration)

	mu      sync.Mutex
	nodes   []State
	turn    int
	moved   int
	refused int
}

func leastConnections(m *model, _ int, _ bool) (int, time.Duration) {
	emptiest := slices.MinFunc(m.nodes, func(a, b State) int { return cmp.Compare(a.Agents, b.Agents) })
	return slices.Index(m.nodes, emptiest), 0
}

func roundRobin(m *model, from int, refused bool) (int, time.Duration) {
	m.turn++
	if refused && m.turn%len(m.nodes) == from {
		m.turn++
	}
	return m.turn % len(m.nodes), 0
}

// listOf returns the route of agents that list the first n nodes.
func listOf(n int) func(*model, int, bool) (int, time.Duration) {
	return func(_ *model, from int, refused bool) (int, time.Duration) {
		if !refused {
			return from, 0
		}
		return (from + 1) % n, 50 * time.Second
	}
}

// neverAgain is the route of agents whose next server isn't counted, such as a Wazuh node.
func neverAgain(_ *model, from int, refused bool) (int, time.Duration) {
	if !refused {
		return from, 0
	}
	return from, 2 * time.Hour
}

func oneServer(m *model, from int, refused bool) (int, time.Duration) {
	_, delay := listOf(1)(m, from, refused)
	return from, delay
}

func (m *model) apply(i int, o Order) State {
	m.mu.Lock()
	defer m.mu.Unlock()
	s := &m.nodes[i]
	if o.Drained != nil {
		s.Drained, s.Closed = *o.Drained, ""
		if s.Drained {
			s.Closed = "it is drained"
		}
	}
	if o.Settled {
		s.Had = 0
	}
	if o.Shed == 0 { // so that a test can read the counts while the master goes on asking
		return *s
	}
	s.Agents, m.moved = s.Agents-o.Shed, m.moved+o.Shed
	if o.Refuse {
		m.refused += o.Shed
	}
	for range o.Shed {
		time.AfterFunc(time.Millisecond, func() {
			m.mu.Lock()
			defer m.mu.Unlock()
			if to, delay := m.route(m, i, o.Refuse); delay == 0 {
				m.nodes[to].Agents++
			} else {
				time.AfterFunc(delay, func() { m.change(func() { m.nodes[to].Agents++ }) })
			}
		})
	}
	return *s
}

func (m *model) change(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
}

// newModel runs a master and its workers. Node 1 is a joined plain worker.
func newModel(t *testing.T, agents []int, configure func(*MasterConfig)) *model {
	m := &model{t: t, route: leastConnections, ends: make([]*Worker, len(agents))}
	node := func(i int) Node { return func(o Order) State { return m.apply(i, o) } }
	cfg := MasterConfig{Cluster: &fanout.Cluster{Self: "0"}, Node: node(0), Recalls: func() bool { return true }, Log: slog.New(slog.DiscardHandler)}
	if configure != nil {
		configure(&cfg)
	}
	m.master = NewMaster(cfg)
	for i, n := range agents {
		name := fmt.Sprint(i)
		m.nodes = append(m.nodes, State{Node: name, Agents: n})
		if i == 0 {
			continue
		}
		m.ends[i] = &Worker{Name: name, Node: node(i)}
		pairtest.Connect(t, name, false, func(e *pairtest.End) {
			if i == 1 {
				e.SetIdentity(&identity.Peer{Name: name, Role: identity.Worker})
			}
			pairtest.Of(m.master.cfg.Cluster.Offer, m.master.Offer)(e)
		}, pairtest.Of(m.ends[i].Offer))
	}
	var running sync.WaitGroup
	running.Go(func() { _ = m.master.Run(t.Context()) })
	t.Cleanup(running.Wait)
	synctest.Wait()
	return m
}

type handler func(context.Context, []byte) ([]byte, error)

func ask(t *testing.T, h handler, request string) (r Report) {
	t.Helper()
	answer, err := h(t.Context(), []byte(request))
	check.Must(t, err)
	check.Must(t, json.Unmarshal(answer, &r))
	return r
}

func wantRefusal(t *testing.T, h handler, request, want string) {
	t.Helper()
	if _, err := h(t.Context(), []byte(request)); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("%s: got %v, want %q", request, err, want)
	}
}

// outcome lets an hour pass, and returns the nodes' agents and the master's progress.
func (m *model) outcome() (agents []int, _ Progress) {
	time.Sleep(time.Hour)
	r := ask(m.t, operator.Handle(Command, m.master.Handle), `{}`)
	for _, s := range r.Nodes {
		agents = append(agents, s.Agents)
	}
	return agents, r.Progress
}

func TestRebalance(t *testing.T) {
	for _, c := range []struct {
		name       string
		route      func(*model, int, bool) (int, time.Duration)
		agents     []int
		problem    string
		maxRefused int
	}{
		{"fewest connections", leastConnections, []int{150, 150, 0}, "", 0},
		{"round robin", roundRobin, []int{150, 150, 0}, "", 0},
		{"lists, all on the first", listOf(3), []int{300, 0, 0}, "", 300},
		{"lists, past a full node", listOf(4), []int{0, 200, 100, 100}, "", 300},
		{"lists, to a node that sheds too", listOf(3), []int{101, 0, 199}, "", 200},
		{"lists, past many full nodes", listOf(8), []int{0, 200, 100, 100, 100, 100, 100, 100}, "", 700},
		{"agents that don't retry", neverAgain, []int{300, 0, 0}, "200 of the 200 agents", 200},
		{"even", oneServer, []int{105, 100, 95}, "", 0},
		{"one server", oneServer, []int{300, 0, 0}, "came back", 200},
		{"a node that no agent lists", listOf(2), []int{300, 0, 0}, "not to the emptier nodes", 400},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newModel(t, c.agents, nil)
				m.route = c.route
				if p := ask(t, m.ends[2].Handle, `{"rebalance":true}`).Progress; !p.Running && !p.Ended {
					t.Errorf("at first: %+v", p)
				}
				agents, p := m.outcome()
				isEven := slices.Min(agents) >= 90 && slices.Max(agents) <= 110
				if !p.Ended || !strings.Contains(p.Problem, c.problem) || isEven != (p.Problem == "") || isEven != (c.problem == "") || m.refused > c.maxRefused {
					t.Errorf("agents %v after refusing %d; %+v", agents, m.refused, p)
				}
			})
		})
	}
}

func TestRebalance_Stop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{300, 0, 0}, nil)
		m.route = listOf(3)
		ask(t, operator.Handle(Command, m.master.Handle), `{"rebalance":true}`)
		time.Sleep(10 * time.Second)
		if p := ask(t, operator.Handle(Command, m.master.Handle), `{}`).Progress; p != (Progress{Running: true, Round: 2, Asked: 200, Refusing: true}) {
			t.Errorf("%+v", p)
		}
		ask(t, operator.Handle(Command, m.master.Handle), `{"stop":true}`)
		if agents, p := m.outcome(); !slices.Equal(agents, []int{100, 200, 0}) || !strings.Contains(p.Problem, "stopped") {
			t.Errorf("agents %v; %+v", agents, p)
		}
	})
}

// The agents of a drained node arrive at a full node in the middle of a round.
func TestRebalance_WhileOtherAgentsArrive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{200, 0}, nil)
		m.route = listOf(2)
		ask(t, operator.Handle(Command, m.master.Handle), `{"rebalance":true}`)
		time.Sleep(50 * time.Second)
		m.change(func() { m.nodes[0].Agents += 200 })
		if agents, p := m.outcome(); !slices.Equal(agents, []int{200, 200}) || p.Problem != "" {
			t.Errorf("agents %v; %+v", agents, p)
		}
	})
}

// Another node restarts in the middle of a round, as during 'ctl restart'.
func TestRebalance_WhileANodeCloses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{0, 200, 100, 100}, nil)
		m.route = listOf(3)
		ask(t, operator.Handle(Command, m.master.Handle), `{"rebalance":true}`)
		time.Sleep(10 * time.Second)
		m.change(func() { m.nodes[3].Closed = "it is stopping" })
		if agents, p := m.outcome(); !slices.Equal(agents, []int{100, 100, 100, 100}) || p.Problem != "" {
			t.Errorf("agents %v; %+v", agents, p)
		}
	})
}

func TestRecall(t *testing.T) {
	for _, c := range []struct {
		name      string
		last      State // of the node that has no agents
		configure func(*MasterConfig)
		want      []int
	}{
		{"its share", State{Had: 250}, nil, []int{100, 100, 100}},
		{"no more than it had", State{Had: 30}, nil, []int{100, 170, 30}},
		{"a new node", State{}, nil, []int{100, 200, 0}},
		{"they may return by themselves", State{Had: 100, Early: true}, nil, []int{100, 200, 0}},
		{"not ready", State{Had: 100, Closed: "it doesn't analyse events"}, nil, []int{100, 200, 0}},
		{"off", State{Had: 100}, func(c *MasterConfig) { c.Recalls = func() bool { return false } }, []int{100, 200, 0}},
		{"HAProxy", State{Had: 100}, func(c *MasterConfig) { c.HasHAProxy = true }, []int{100, 200, 0}},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				m := newModel(t, []int{100, 200, 0}, c.configure)
				m.change(func() { m.route, m.nodes[2] = listOf(3), c.last })
				agents, _ := m.outcome()
				m.mu.Lock()
				defer m.mu.Unlock()
				if !slices.Equal(agents, c.want) || c.want[2] == 0 && m.moved > 0 || c.want[2] > 0 && m.nodes[2].Had > 0 {
					t.Errorf("agents %v after %d moves, want %v; %+v", agents, m.moved, c.want, m.nodes[2])
				}
			})
		})
	}
}

func TestRecall_ANodeThatKeepsAsking(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{300, 0}, nil)
		m.change(func() { m.route = oneServer })
		for range 20 {
			m.change(func() { m.nodes[1].Had = 10 })
			time.Sleep(2 * time.Minute)
		}
		// Each recall asks the agents once, and then refuses them.
		_, p := m.outcome()
		if m.refused != maxRecalls*10 || m.moved != 2*m.refused {
			t.Errorf("moved %d agents, refused %d; %+v", m.moved, m.refused, p)
		}
	})
}

func TestDrain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{0, 0, 0}, nil)
		joined, trusted := m.ends[1].Handle, m.ends[2].Handle
		for _, request := range []string{`{"node":"2","drained":true}`, `{"node":"0"}`, `{"rebalance":true}`, `{"stop":true}`} {
			wantRefusal(t, joined, request, "on the master, 0")
		}
		wantRefusal(t, trusted, `{"node":"x","drained":true}`, "no node x is connected")
		ask(t, joined, `{"node":"1","drained":true}`)
		ask(t, trusted, `{"node":"0","drained":true}`)
		ask(t, trusted, `{"node":"0","drained":true}`)
		wantRefusal(t, trusted, `{"node":"2","drained":true}`, "no other node takes agents")
		m.change(func() { m.nodes[2].Closed = "it is starting" })
		wantRefusal(t, trusted, `{"node":"2","drained":true}`, "no other node takes agents")
		ask(t, trusted, `{"node":"2","drained":true,"force":true}`)
		ask(t, trusted, `{"node":"2","drained":true}`) // repeating it changes nothing, so it needs no force
		ask(t, joined, `{"node":"1"}`)
		if n := ask(t, joined, `{}`).Nodes; !n[0].Drained || n[1].Drained || !n[2].Drained {
			t.Errorf("%+v", n)
		}
	})
}

func TestDrain_OtherPrograms(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newModel(t, []int{0, 0}, func(c *MasterConfig) { c.HasHAProxy = true })
		m.change(func() { m.nodes[1].Agents = -1 })
		pairtest.Connect(t, "old", false, pairtest.Of(m.master.cfg.Cluster.Offer, m.master.Offer), pairtest.Of())
		pairtest.Connect(t, "wazuh", true, pairtest.Of(m.master.cfg.Cluster.Offer, m.master.Offer), pairtest.Of())
		synctest.Wait()
		wantRefusal(t, operator.Handle(Command, m.master.Handle), `{"node":"old","drained":true}`, "it runs an older Testudo")
		wantRefusal(t, operator.Handle(Command, m.master.Handle), `{"node":"wazuh","drained":true}`, "it runs Wazuh")
		wantRefusal(t, operator.Handle(Command, m.master.Handle), `{"rebalance":true}`, "HAProxy helper")
		if r := ask(t, operator.Handle(Command, m.master.Handle), `{"node":"0","drained":true}`); r.Nodes[1].Unknown != "its answer is malformed: its counts are impossible" {
			t.Errorf("%+v", r)
		}
	})
}

func TestWorker_DrainsItselfWithoutItsMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := &model{nodes: make([]State, 1)}
		w := &Worker{Name: "w", Node: func(o Order) State { return m.apply(0, o) }}
		wantRefusal(t, w.Handle, `{"node":"w","drained":true}`, "isn't connected to a master; give --force")
		pairtest.Connect(t, "w", true, pairtest.Of(), pairtest.Of(w.Offer))
		synctest.Wait()
		wantRefusal(t, w.Handle, `{"rebalance":true}`, "its master runs Wazuh")
		wantRefusal(t, w.Handle, `{"node":"x"}`, "only itself")
		if !ask(t, w.Handle, `{"node":"w","drained":true,"force":true}`).Nodes[0].Drained || ask(t, w.Handle, `{"node":"w"}`).Nodes[0].Drained {
			t.Error("the worker doesn't obey")
		}
	})
}

func FuzzHandle(f *testing.F) {
	f.Add([]byte(`{"node":"m","drained":true,"force":true}`))
	f.Fuzz(func(t *testing.T, payload []byte) {
		node := func(Order) State { return State{} }
		master := NewMaster(MasterConfig{Cluster: &fanout.Cluster{Self: "m"}, Node: node, Recalls: func() bool { return true }})
		for _, h := range []handler{operator.Handle(Command, master.Handle), (&Worker{Name: "m", Node: node}).Handle} {
			if answer, err := h(t.Context(), payload); err == nil && !json.Valid(answer) {
				t.Errorf("answer %q", answer)
			}
		}
	})
}
