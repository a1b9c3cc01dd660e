package balance

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

// maxAgents bounds the counts that a worker reports, so that no sum or product overflows.
const maxAgents = 1 << 24

// MasterConfig configures a Master.
type MasterConfig struct {
	Name       string
	Node       Node
	Recalls    func() bool // returns the setting auto_rebalance
	HasHAProxy bool        // the HAProxy helper spreads the agents instead
	Log        *slog.Logger
}

// Master is the master's end of the exchange.
type Master struct {
	cfg      MasterConfig
	calls    fanout.Master
	draining sync.Mutex    // lets one request at a time decide on a drain
	wake     chan struct{} // wakes Run

	recalls      map[string]int // by node; owned by Run, see countRecall
	recallsSince time.Time

	mu        sync.Mutex
	progress  Progress
	requested bool // an operator's rebalancing waits for Run
	stopped   bool // the current rebalancing must begin no further round
}

// NewMaster returns a Master without workers.
func NewMaster(cfg MasterConfig) *Master {
	return &Master{cfg: cfg, wake: make(chan struct{}, 1)}
}

// Offer implements member.Exchange. A restricted worker may drain and undrain only itself.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	return m.calls.Offer(protocol, s, mux, operator.Handle(Command, func(ctx context.Context, r Request) (Report, error) {
		isForOtherNode := r.Node != "" && r.Node != s.Name()
		if s.PeerIsRestricted() && (r.Rebalance || r.Stop || isForOtherNode) {
			return Report{}, errcode.RunOnMaster(m.cfg.Name)
		}
		return m.Handle(ctx, r)
	}))
}

const byHAProxy = "the HAProxy helper spreads the agents, by HAProxy's weights"

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Report, error) {
	var err error
	switch {
	case r.Node != "":
		err = m.setDrained(ctx, r)
	case r.Rebalance && m.cfg.HasHAProxy:
		err = errors.New(byHAProxy + "; 'testudo doctor' shows whether it works")
	case r.Rebalance, r.Stop:
		m.request(!r.Stop)
	}
	if err != nil {
		return Report{}, err
	}
	report := Report{NoRecall: m.whyNoRecall(), Progress: m.currentProgress()} // first, so that the states are at least as new
	report.Nodes = m.survey(ctx, nil)
	return report, nil
}

func (m *Master) whyNoRecall() string {
	switch {
	case m.cfg.HasHAProxy:
		return byHAProxy
	case !m.cfg.Recalls():
		return "auto_rebalance is off"
	}
	return ""
}

// setDrained drains or undrains a node.
func (m *Master) setDrained(ctx context.Context, r Request) error {
	m.draining.Lock()
	defer m.draining.Unlock()
	nodes := m.survey(ctx, nil)
	s, connected := find(nodes, r.Node)
	if !connected {
		return fmt.Errorf("no node %s is connected; 'testudo ctl nodes' lists the nodes", logging.Quote(r.Node))
	}
	mayTakeAgents := func(s State) bool { return s.Node != r.Node && (s.IsOpen() || s.Unsupported != "") }
	// A drain outlasts whatever else keeps the node closed, such as its start or a full disk.
	isNewDrain := r.Drained && !s.Drained && s.Unsupported == "" && s.Unknown == ""
	if isNewDrain && !r.Force && !slices.ContainsFunc(nodes, mayTakeAgents) {
		return errors.New("no other node takes agents, so they would stay disconnected; give --force to drain it anyway")
	}
	s, _ = find(m.survey(ctx, map[string]Order{r.Node: {Drained: &r.Drained}}), r.Node)
	return s.failure(r.Drained)
}

// failure returns an error if the node hasn't been drained or undrained.
func (s State) failure(drained bool) error {
	switch {
	case s.Unsupported != "" && drained:
		return fmt.Errorf("%s; take it out of the load balancer or stop it instead", s.Unsupported)
	case s.Unsupported != "":
		return errors.New(s.Unsupported)
	case s.Node == "":
		return errors.New("it has just disconnected")
	case s.Unknown != "":
		return fmt.Errorf("it doesn't answer: %s", s.Unknown)
	case s.Drained != drained:
		return errors.New(s.Closed)
	}
	return nil
}

// survey gives the nodes their orders, if any, and returns the states of all nodes.
func (m *Master) survey(ctx context.Context, orders map[string]Order) []State {
	workers := m.calls.Workers()
	states := make([]State, 1+len(workers))
	var asking sync.WaitGroup
	for i, name := range sorted.Keys(workers) {
		asking.Go(func() {
			var s State
			if unsupported, unknown := protocol.Ask(ctx, workers[name], orders[name], &s); unsupported+unknown != "" {
				s = State{Unsupported: unsupported, Unknown: unknown}
			} else if min(s.Agents, s.Leaving, s.Had) < 0 || max(s.Agents, s.Leaving, s.Had) > maxAgents {
				s = State{Unknown: "its counts are impossible"}
			}
			s.Node = name
			states[1+i] = s
		})
	}
	states[0] = m.cfg.Node(orders[m.cfg.Name])
	states[0].Node = m.cfg.Name
	asking.Wait()
	return states
}

// request asks Run for a rebalancing, which follows the current one. If wanted is false, it
// ends both after the current round.
func (m *Master) request(wanted bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.requested, m.stopped = wanted, m.stopped || !wanted
	wakeup.Notify(m.wake)
}

func (m *Master) currentProgress() Progress {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.requested && !m.progress.Running {
		return Progress{Running: true}
	}
	return m.progress
}

func (m *Master) isStopped() bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.stopped
}

func (m *Master) setProgress(p Progress) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.progress = p
}
