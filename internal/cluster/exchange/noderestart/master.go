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
	"testudo/internal/platform/sorted"
)

// settleTime is how long the master waits for its followers to settle.
const settleTime, settleStep = 3 * time.Second, 100 * time.Millisecond

// Settings is the master's end of the exchange of settings; see settings.Master.
type Settings interface {
	Rescan(ctx context.Context)
	Publishes() bool
	Applies() bool
	Behind(node, edition string) (reason string, isArriving bool)
}

// MasterConfig configures a Master.
type MasterConfig struct {
	Name     string
	Node     Node
	Replica  func() *replica.Replica // returns nil without an election
	Settings Settings
}

// Master is the master's end of the exchange.
type Master struct {
	cfg        MasterConfig
	restarting sync.Mutex // lets one request at a time decide on a restart
	calls      fanout.Master
}

// NewMaster returns a Master without workers.
func NewMaster(cfg MasterConfig) *Master {
	return &Master{cfg: cfg}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	return m.calls.Offer(protocol, s, mux, operator.Handle(Command, func(ctx context.Context, r Request) (Report, error) {
		if s.PeerIsRestricted() && r != (Request{}) {
			return Report{}, errcode.RunOnMaster(m.cfg.Name)
		}
		return m.Handle(ctx, r)
	}))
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
	workers := m.calls.Workers()
	report, end := Report{Nodes: m.states(ctx, workers)}, time.Now().Add(settleTime)
	isBehind := func(s State) bool { return s.Behind != "" }
	for r.Settle && slices.ContainsFunc(report.Nodes, isBehind) && time.Now().Before(end) && lifecycle.Sleep(ctx, settleStep) {
		report.Nodes = m.states(ctx, workers)
	}
	if r.Settle {
		m.describeElection(ctx, &report)
	}
	hasRestarted := func(s State) bool { return s.Node == r.Restart && r.Run != "" && s.Run != "" && s.Run != r.Run }
	if r.Restart != "" && !slices.ContainsFunc(report.Nodes, hasRestarted) {
		report.Wait = m.restart(ctx, r.Restart, workers[r.Restart], report.Nodes)
	}
	return report, nil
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

// states returns the state of the master and of each worker.
func (m *Master) states(ctx context.Context, workers map[string]*session.Session) []State {
	states, publishes := make([]State, 1+len(workers)), m.cfg.Settings.Publishes()
	var asking sync.WaitGroup
	for i, name := range sorted.Keys(workers) {
		asking.Go(func() {
			s := ask(ctx, workers[name], Request{})
			s.Behind = ""
			s.Arriving = false
			if s.Run != "" && !s.Own {
				s.Behind, s.Arriving = m.cfg.Settings.Behind(name, s.Edition)
			}
			s.Own, s.Edition = s.Own && publishes, ""
			states[1+i] = s
		})
	}
	states[0] = m.cfg.Node.State()
	states[0].Node = m.cfg.Name
	if m.cfg.Settings.Applies() {
		states[0].Unread = nil
	}
	asking.Wait()
	return states
}

// ask sends a request to a worker, and returns its state.
func ask(ctx context.Context, s *session.Session, r Request) (state State) {
	if unsupported, unknown := protocol.Ask(ctx, s, r, &state); unsupported+unknown != "" {
		state = State{Unsupported: unsupported, Unknown: unknown}
	}
	state.Node = s.Name()
	return state
}

// restart restarts a node, or returns why the restart has to wait. worker is nil for the master.
func (m *Master) restart(ctx context.Context, name string, worker *session.Session, nodes []State) (wait string) {
	if worker == nil && name != m.cfg.Name {
		return "it isn't connected"
	}
	if i := slices.IndexFunc(nodes, func(s State) bool { return s.Restarting }); i >= 0 {
		return nodes[i].Node + " is restarting"
	}
	if own := m.cfg.Replica(); own != nil {
		members := own.Survey(ctx).Members
		if wait := keepsMajority(members, name); wait != "" {
			return wait
		}
		if worker == nil && slices.ContainsFunc(members, func(o replica.Member) bool { return o.Name != name && !o.Witness }) {
			if err := own.Transfer(ctx, ""); err != nil && ctx.Err() == nil { // ctx ends with the role
				return "it can't hand over: " + err.Error()
			}
			return "it hands over first"
		}
	}
	if worker == nil {
		m.cfg.Node.Restart()
		return ""
	}
	return ask(ctx, worker, Request{Restart: name}).Unknown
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
