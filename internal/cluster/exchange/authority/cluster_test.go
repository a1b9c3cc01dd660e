package authority

import (
	"context"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/peertest"
)

// node is the home and identity of one node in a test.
type node struct {
	*testing.T
	name string
	home confine.Dir
	own  *identity.Holder
	log  *check.Log
}

func newNode(t *testing.T, name string) *node {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err, home.MkdirAll(layout.DatabaseDir, 0o750))
	t.Cleanup(func() { _ = home.Close() })
	own, err := identity.Open(home.Name())
	check.Must(t, err)
	return &node{t, name, home, own, check.NewLog()}
}

// run runs tasks until the test ends or stop is called.
func (n *node) run(tasks ...func(context.Context) error) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() { _ = task(ctx) })
	}
	stop = func() { cancel(); running.Wait() }
	n.Cleanup(stop)
	return stop
}

func (n *node) session() session.Config {
	return session.Config{Key: peertest.NewKey(n.T, peertest.Key), Home: n.home}
}

func (n *node) trusted() identity.Fingerprint {
	own, _ := n.own.Identity()
	return own.Trust.Authority
}

type master struct {
	*node
	*Master
	member  *member.Master
	address string
	stop    func()
}

// lead runs the node as the master, on loopback. lease is nil for a fixed master.
func (n *node) lead(lease ledger.Lease, change ...func(*MasterConfig)) *master {
	l, err := member.Listen(n.Context(), "127.0.0.1:0")
	check.Must(n, err)
	m := &master{node: n, address: l.Addr().String()}
	cfg := MasterConfig{
		Name: n.name, Cluster: "lab", Port: 1516, Own: n.own, Tables: ledgertest.Master(n.home, lease), Lifetime: 90 * 24 * time.Hour,
		Addresses: func() []string { return []string{m.address} },
		Workers:   func() []member.Member { return m.member.Members() },
		Absent:    func() []member.Departure { return m.member.Absent() },
		Members:   func() []replica.Member { return nil },
		CanInvite: func(identity.Role) error { return nil },
		Settings:  func(context.Context) ([]byte, error) { return []byte("settings"), nil },
		Log:       n.log.Logger(), Health: status.NewBoard(),
	}
	for _, c := range change {
		c(&cfg)
	}
	m.Master, err = OpenMaster(n.Context(), cfg)
	check.Must(n, err)
	m.member = member.NewMaster(member.MasterConfig{
		NodeName: n.name, Cluster: "lab", Session: n.session(), Identities: m.Master, Log: cfg.Log,
		Limits: member.AdmissionLimits{Connections: 100, PerAddress: 100, StrangersPerAddress: 100},
	}, m.Master)
	m.stop = n.run(func(ctx context.Context) error { return m.member.Serve(ctx, l) })
	return m
}

func (m *master) ask(q Request) Report {
	m.Helper()
	report, err := operator.Call(m.Context(), operator.Handle(Command, m.Handle), Command, q)
	check.Must(m, err)
	return report
}

func (m *master) token(role identity.Role, uses int) identity.Token {
	token, err := identity.ParseToken(m.ask(Request{Op: OpInvite, Role: role, Uses: uses, Valid: time.Hour}).Token)
	check.Must(m, err)
	return token
}

// edit changes the register behind the master's back, such as to let time pass.
func (m *master) edit(change func(*register)) {
	check.Must(m, m.update(m.Context(), func(r *register) error { change(r); return nil }))
}

func (n *node) join(token identity.Token) error {
	return identity.Join(n.Context(), token, identity.JoinRequest{Name: n.name}, func(j identity.Joined) error { return n.own.Save(j.Identity) })
}

func (m *master) joined(name string, role identity.Role) *node {
	n := newNode(m.T, name)
	check.Must(m, n.join(m.token(role, 1)))
	return n
}

type worker struct {
	*node
	*Worker
	stop    func()
	follows bool
}

// follow runs the node as a worker of m.
func (n *node) follow(m *master) *worker {
	w := &worker{node: n}
	w.Worker = NewWorker(WorkerConfig{
		Name: n.name, Own: n.own, Bind: "0.0.0.0", Port: 1517, Via: func() string { return m.address },
		Differs: func(context.Context) ([]string, error) {
			return map[string][]string{"w": {"alerts.log_alert_level"}}[n.name], nil
		},
		Migrate: func(_ identity.Role, follow bool, save func() error) error { w.follows = follow; return save() },
		Log:     n.log.Logger(), Health: status.NewBoard(),
	})
	w.stop = n.run(member.NewWorker(member.WorkerConfig{
		Hello: session.Hello{Name: n.name, Cluster: "lab", Type: "worker", Version: "4.7.5"}, Master: "127.0.0.1", Port: 1516,
		Session: n.session(), Identity: n.own, Retry: 100 * time.Millisecond, Log: n.log.Logger(),
		Dial: func(ctx context.Context, _ string) (net.Conn, error) { return member.Dial(ctx, m.address) },
	}, w.Worker).Run)
	return w
}

// connected is like follow, but waits until the worker has a session, and its newest
// certificate if it has an identity.
func (n *node) connected(m *master) *worker {
	n.Helper()
	w, joined := n.follow(m), n.own.Has()
	ctx, cancel := context.WithTimeout(n.Context(), time.Minute)
	defer cancel()
	if !m.await(ctx, func() bool { l := m.links[n.name]; return l != nil && l.self != nil && (!joined || m.isCurrent(l)) }) {
		n.Fatalf("%s doesn't connect:\n%s", n.name, n.log)
	}
	return w
}

// leave stops the worker, and waits until m has noticed.
func (w *worker) leave(m *master) {
	w.stop()
	m.member.Disconnect(w.Context(), w.name, "the test has stopped it")
}

func (n *node) awaitLine(text string) {
	n.Helper()
	check.Eventually(n, "the line "+text, func() bool { return n.log.Count(text) > 0 })
}

func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("got %v, want an error with %q", err, text)
	}
}
