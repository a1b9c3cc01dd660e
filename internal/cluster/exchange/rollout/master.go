package rollout

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/fault"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

const (
	// stateTime is how long the master waits for a worker's state, and for its followers to settle.
	stateTime, settleStep = 3 * time.Second, 100 * time.Millisecond
	// maxRelayed is how many requests of one worker the master answers at a time.
	maxRelayed = 8
)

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

	mu      sync.Mutex
	workers map[string]*session.Session
}

// NewMaster returns a Master without workers.
func NewMaster(cfg MasterConfig) *Master {
	return &Master{cfg: cfg, workers: map[string]*session.Session{}}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	open := make(chan struct{}, maxRelayed)
	mux.Offer(feature)
	mux.HandleLate(Command, func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		r, err := parseRequest(payload)
		if s.PeerIsRestricted() && r != (Request{}) {
			err = fault.RunOnMaster(m.cfg.Name)
		}
		if err != nil {
			respond(session.Reply{}, err)
			return
		}
		select {
		case open <- struct{}{}:
		default:
			respond(session.Reply{}, errors.New("too many requests of this worker are open"))
			return
		}
		s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
			report, err := m.answer(ctx, r)
			<-open
			return session.OK(report), err
		})
	})
	return func(ctx context.Context) {
		m.mu.Lock()
		m.workers[s.Name()] = s
		m.mu.Unlock()
		<-ctx.Done()
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.workers[s.Name()] == s {
			delete(m.workers, s.Name())
		}
	}
}

// Handle answers Command.
func (m *Master) Handle(ctx context.Context, payload []byte) ([]byte, error) {
	r, err := parseRequest(payload)
	if err != nil {
		return nil, err
	}
	return m.answer(ctx, r)
}

func (m *Master) answer(ctx context.Context, r Request) ([]byte, error) {
	if r.Settle {
		m.cfg.Settings.Rescan(ctx)
	}
	if r.Restart != "" {
		m.restarting.Lock()
		defer m.restarting.Unlock()
	}
	m.mu.Lock()
	workers := maps.Clone(m.workers)
	m.mu.Unlock()
	report, end := Report{Nodes: m.states(ctx, workers)}, time.Now().Add(stateTime)
	isBehind := func(s State) bool { return s.Behind != "" }
	for r.Settle && slices.ContainsFunc(report.Nodes, isBehind) && time.Now().Before(end) && lifecycle.Sleep(ctx, settleStep) {
		report.Nodes = m.states(ctx, workers)
	}
	if r.Restart != "" {
		report.Wait = m.restart(ctx, r.Restart, workers[r.Restart], report.Nodes)
	}
	return json.Marshal(report)
}

// states returns the state of the master and of each worker.
func (m *Master) states(ctx context.Context, workers map[string]*session.Session) []State {
	states, publishes := make([]State, 1+len(workers)), m.cfg.Settings.Publishes()
	var asking sync.WaitGroup
	for i, name := range slices.Sorted(maps.Keys(workers)) {
		asking.Go(func() {
			s := ask(ctx, workers[name], Request{})
			if s.Behind, s.Arriving = "", false; s.Run != "" && !s.Own {
				s.Behind, s.Arriving = m.cfg.Settings.Behind(name, s.Edition)
			}
			s.Own, s.Edition = s.Own && publishes, ""
			states[1+i] = s
		})
	}
	states[0] = m.cfg.Node.State()
	if states[0].Node = m.cfg.Name; m.cfg.Settings.Applies() {
		states[0].Unread = nil
	}
	asking.Wait()
	return states
}

// ask sends a request to a worker, and returns its state.
func ask(ctx context.Context, s *session.Session, r Request) (state State) {
	switch {
	case !s.PeerIsTestudo():
		return State{Node: s.Name(), Unsupported: "it runs Wazuh"}
	case !s.PeerHas(feature):
		return State{Node: s.Name(), Unsupported: "it runs an older Testudo"}
	}
	ctx, cancel := context.WithTimeout(ctx, stateTime)
	defer cancel()
	request, _ := json.Marshal(r) // can't fail
	answer, err := s.Request(ctx, cmdNode, request)
	if err == nil && len(answer) > maxState {
		err = errors.New("its answer is too long")
	} else if err == nil {
		err = json.Unmarshal(answer, &state)
	}
	if err != nil {
		state = State{Unknown: logging.Quote(err.Error())}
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
		if worker == nil && slices.ContainsFunc(members, func(o replica.Member) bool { return o.Name != name && !o.Witness }) {
			if err := own.Transfer(ctx, ""); err != nil && ctx.Err() == nil { // ctx ends with the role
				return "it can't hand over: " + err.Error()
			}
			return "it hands over first"
		}
		if wait := keepsMajority(members, name); wait != "" {
			return wait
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
		if voters++; m.Name == name {
			isVoter = true
		} else if m.Reachable && m.Problem == "" && m.State != replica.StateJoining {
			healthy++
		}
	}
	if !isVoter || voters == 1 || healthy > voters/2 {
		return ""
	}
	return fmt.Sprintf("without it, only %d of %d voters would be well, which is no majority; see 'testudo ctl masters'", healthy, voters)
}
