package noderestart

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
)

// settleTime is how long the master waits for its followers to settle.
const settleTime, settleStep = 3 * time.Second, 100 * time.Millisecond

// arrivalTime bounds AwaitSettings.
const arrivalTime = 5 * time.Second

// Settings is the master's end of the exchange of settings; see settings.Master.
type Settings interface {
	Rescan(ctx context.Context)
	Publishes() bool
	Applies() bool
	Behind(node, edition string) (reason string, isArriving bool)
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Cluster  *fanout.Cluster
	Node     Node
	Replica  func() *replica.Replica // returns nil without an election
	Settings Settings
}

// Master is the master's end of the exchange.
type Master struct {
	cfg        MasterConfig
	restarting sync.Mutex // lets one request at a time decide on a restart
}

// NewMaster returns a Master without workers.
func NewMaster(cfg MasterConfig) *Master {
	return &Master{cfg: cfg}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	protocol.Serve(mux, operator.Handle(Command, func(ctx context.Context, r Request) (Report, error) {
		if s.PeerIsRestricted() && r != (Request{}) {
			return Report{}, errcode.RunOnMaster(m.cfg.Cluster.Self)
		}
		return m.Handle(ctx, r)
	}))
	return nil
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, r Request) (Report, error) {
	if r.Settle {
		m.cfg.Settings.Rescan(ctx)
	}
	if r.Restart != "" {
		m.restarting.Lock()
		defer m.restarting.Unlock()
	}
	report := m.askAll(ctx)
	end := time.Now().Add(settleTime)
	isBehind := func(s State) bool { return s.Behind != "" }
	for r.Settle && slices.ContainsFunc(report.Nodes, isBehind) && time.Now().Before(end) && lifecycle.Sleep(ctx, settleStep) {
		report = m.askAll(ctx)
	}
	if r.Settle {
		m.describeElection(ctx, &report)
	}
	hasRestarted := func(s State) bool { return s.Node == r.Restart && r.Run != "" && s.Run != "" && s.Run != r.Run }
	if r.Restart != "" && !slices.ContainsFunc(report.Nodes, hasRestarted) {
		report.Wait = m.restart(ctx, r.Restart, report.Nodes)
	}
	return report, nil
}

// AwaitSettings returns the nodes' states once every follower has applied the master's settings, or has
// failed to. It waits for arrivalTime at most. Unlike Handle, it sets State.Own for each node that
// doesn't follow.
func (m *Master) AwaitSettings(ctx context.Context) Report {
	began, limit := time.Now(), arrivalTime
	if deadline, ok := ctx.Deadline(); ok { // a change that is saved mustn't end in a timeout
		limit = min(limit, time.Until(deadline)/2)
	}
	mayChange := func(s State) bool {
		waited := time.Since(began)
		mayBeOldProblem := s.Behind != "" && waited < time.Second // it can concern the previous settings
		return waited < limit && (s.Arriving || mayBeOldProblem)
	}
	report := m.askAll(ctx)
	for slices.ContainsFunc(report.Nodes, mayChange) && lifecycle.Sleep(ctx, settleStep) {
		report = m.askAll(ctx)
	}
	for i, s := range report.Nodes {
		if s.Node != m.cfg.Cluster.Self && !m.cfg.Settings.Publishes() {
			report.Nodes[i].Own = true
		}
	}
	return report
}

// describeElection fills in Report.Blocked and Report.Witnesses.
func (m *Master) describeElection(ctx context.Context, report *Report) {
	own := m.cfg.Replica()
	if own == nil {
		return
	}
	members := own.Survey(ctx).Members
	report.Blocked = map[string]string{}
	for _, o := range members {
		if o.Witness {
			report.Witnesses = append(report.Witnesses, o.Name)
		} else if wait := keepsMajority(members, o.Name); wait != "" {
			report.Blocked[o.Name] = wait
		}
	}
}

// askAll returns a report with a state for each connected node, also for one that has a gap.
func (m *Master) askAll(ctx context.Context) Report {
	states, gaps := fanout.Ask(ctx, m.cfg.Cluster, fanout.Question[State]{
		Feature: protocol.Feature,
		Own:     m.ownState,
		Worker:  m.workerState,
	})
	for _, gap := range gaps {
		if gap.IsUnsupported() {
			states[gap.Node] = State{Node: gap.Node, Unsupported: gap.Detail}
		} else if gap.Reason != fanout.Absent {
			states[gap.Node] = State{Node: gap.Node, Unknown: gap.Detail}
		}
	}
	return Report{Nodes: fanout.InOrder(m.cfg.Cluster, states), Missing: gaps}
}

func (m *Master) ownState(context.Context) (State, error) {
	s := m.cfg.Node.State()
	s.Node = m.cfg.Cluster.Self
	if m.cfg.Settings.Applies() {
		s.Unread = nil
	}
	return s, nil
}

func (m *Master) workerState(ctx context.Context, worker *session.Session) (State, error) {
	s, err := fanout.Call(ctx, worker, nodeCommand, Request{}, fanout.MaxState)
	if err != nil {
		return State{}, err
	}
	s.Node = worker.Name()
	s.Behind = ""
	s.Arriving = false
	if s.Run != "" && !s.Own {
		s.Behind, s.Arriving = m.cfg.Settings.Behind(s.Node, s.Edition)
	}
	s.Own = s.Own && m.cfg.Settings.Publishes()
	s.Edition = ""
	return s, nil
}

// restart restarts a node, or returns why the restart has to wait.
func (m *Master) restart(ctx context.Context, name string, nodes []State) (wait string) {
	isOwn := name == m.cfg.Cluster.Self
	if !isOwn && m.cfg.Cluster.Session(name) == nil {
		return fanout.ErrAbsent.Error()
	}
	if i := slices.IndexFunc(nodes, func(s State) bool { return s.Restarting }); i >= 0 {
		return nodes[i].Node + " is restarting"
	}
	if own := m.cfg.Replica(); own != nil {
		members := own.Survey(ctx).Members
		if wait := keepsMajority(members, name); wait != "" {
			return wait
		}
		if isOwn && slices.ContainsFunc(members, func(o replica.Member) bool { return o.Name != name && !o.Witness }) {
			if err := own.Transfer(ctx, ""); err != nil && ctx.Err() == nil { // ctx ends with the role
				return "it can't hand over: " + err.Error()
			}
			return "it hands over first"
		}
	}
	if isOwn {
		m.cfg.Node.Restart()
		return ""
	}
	return m.restartWorker(ctx, name)
}

// restartWorker tells a worker to restart. It returns "" or why the worker hasn't confirmed that.
func (m *Master) restartWorker(ctx context.Context, name string) (wait string) {
	_, gaps := fanout.Ask(ctx, m.cfg.Cluster, fanout.Question[State]{
		Feature: protocol.Feature,
		Only:    fanout.Named(name),
		Worker: func(ctx context.Context, s *session.Session) (State, error) {
			return fanout.Call(ctx, s, nodeCommand, Request{Restart: name}, fanout.MaxState)
		},
	})
	if len(gaps) > 0 {
		return gaps[0].Detail
	}
	return ""
}

// keepsMajority returns "" if the election works without the named node, and otherwise the reason
// to wait. The only voter may always restart, because waiting wouldn't help.
func keepsMajority(members []replica.Member, name string) (wait string) {
	voters, healthy, isVoter := 0, 0, false
	for _, m := range members {
		if !m.Voter {
			continue
		}
		voters++
		if m.Name == name {
			isVoter = true
		} else if m.Reachable && m.Problem == "" && m.State != "" && m.State != replica.StateJoining { // Reachable lags behind a stop; State doesn't
			healthy++
		}
	}
	if !isVoter || voters == 1 || healthy > voters/2 {
		return ""
	}
	return fmt.Sprintf("without it, only %d of %d voters would be well, which is no majority; see 'testudo ctl masters'", healthy, voters)
}
