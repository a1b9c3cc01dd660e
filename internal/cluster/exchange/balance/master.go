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
	"testudo/internal/platform/wakeup"
)

// maxAgents bounds the counts that a worker reports, so that no sum or product overflows.
const maxAgents = 1 << 24

// MasterConfig configures a Master.
type MasterConfig struct {
	Cluster    *fanout.Cluster
	Node       Node
	Recalls    func() bool // returns the setting auto_rebalance
	HasHAProxy bool        // the HAProxy helper spreads the agents instead
	Log        *slog.Logger
}

// Master is the master's end of the exchange.
type Master struct {
	cfg      MasterConfig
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
	protocol.Serve(mux, operator.Handle(Command, func(ctx context.Context, r Request) (Report, error) {
		isForOtherNode := r.Node != "" && r.Node != s.Name()
		if s.PeerIsRestricted() && (r.Rebalance || r.Stop || isForOtherNode) {
			return Report{}, errcode.RunOnMaster(m.cfg.Cluster.Self)
		}
		return m.Handle(ctx, r)
	}))
	return nil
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
	report.Nodes, report.Missing = m.askAll(ctx, nil)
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
		return errors.New(s.Unknown)
	case s.Drained != drained:
		return errors.New(s.Closed)
	}
	return nil
}

// survey is askAll for the master's own decisions, which concern only the connected nodes.
func (m *Master) survey(ctx context.Context, orders map[string]Order) []State {
	states, _ := m.askAll(ctx, orders)
	return states
}

// askAll gives the nodes their orders, if any. It returns a state for each connected node, also for
// one that has a gap.
func (m *Master) askAll(ctx context.Context, orders map[string]Order) ([]State, []fanout.Gap) {
	cluster := m.cfg.Cluster
	states, gaps := fanout.Ask(ctx, cluster, fanout.Question[State]{
		Feature: protocol.Feature,
		Own:     func(context.Context) (State, error) { return m.cfg.Node(orders[cluster.Self]), nil },
		Worker: func(ctx context.Context, s *session.Session) (State, error) {
			return askWorker(ctx, s, orders[s.Name()])
		},
	})
	for _, gap := range gaps {
		if gap.IsUnsupported() {
			states[gap.Node] = State{Unsupported: gap.Detail}
		} else if gap.Reason != fanout.Absent {
			states[gap.Node] = State{Unknown: gap.Detail}
		}
	}
	for name, s := range states {
		s.Node = name
		states[name] = s
	}
	return fanout.InOrder(cluster, states), gaps
}

func askWorker(ctx context.Context, worker *session.Session, order Order) (State, error) {
	s, err := fanout.Call(ctx, worker, nodeCommand, order, fanout.MaxState)
	isImpossible := min(s.Agents, s.Leaving, s.Had) < 0 || max(s.Agents, s.Leaving, s.Had) > maxAgents
	if err == nil && isImpossible {
		err = fmt.Errorf("%w: its counts are impossible", fanout.ErrMalformed)
	}
	return s, err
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
