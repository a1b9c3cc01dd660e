package registrar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(testlog.Compacting(m))
}

// fakeDatabase is an in-memory agent database that can simulate an outage.
type fakeDatabase struct {
	mu      sync.Mutex
	rows    map[agent.ID]NewAgent
	states  map[agent.ID]enrolment.Existing
	deleted []string // one "ID NAME" for each call of Delete
	err     error    // if set, every call fails with it
	inserts int
	gate    chan struct{} // if set, insertions block until it is closed
}

var errDown = errors.New("database is down")

func newFakeDatabase() *fakeDatabase {
	return &fakeDatabase{rows: map[agent.ID]NewAgent{}, states: map[agent.ID]enrolment.Existing{}}
}

func (d *fakeDatabase) State(_ context.Context, id agent.ID) (enrolment.Existing, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err != nil {
		return enrolment.Existing{}, d.err
	}
	return d.states[id], nil
}

func (d *fakeDatabase) Insert(ctx context.Context, a NewAgent) error {
	d.mu.Lock()
	gate := d.gate
	d.mu.Unlock()
	if gate != nil {
		select {
		case <-gate:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.inserts++
	if d.err != nil {
		return d.err
	}
	if _, taken := d.rows[a.ID]; taken {
		return fmt.Errorf("insert agent %v: %w", a.ID, ErrRefused)
	}
	d.rows[a.ID] = a
	d.states[a.ID] = enrolment.Existing{Known: true, Status: agent.NeverConnected, AddedAt: a.Added}
	return nil
}

func (d *fakeDatabase) Delete(_ context.Context, id agent.ID, name string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err != nil {
		return d.err
	}
	delete(d.rows, id)
	delete(d.states, id)
	d.deleted = append(d.deleted, id.String()+" "+name)
	return nil
}

func (d *fakeDatabase) setError(away error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.err = away
}

// currentError returns the error last passed to setError.
func (d *fakeDatabase) currentError() error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.err
}

// setState sets the state that State returns for an agent.
func (d *fakeDatabase) setState(id agent.ID, e enrolment.Existing) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e.Known = true
	d.states[id] = e
}

func (d *fakeDatabase) row(id agent.ID) (NewAgent, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	a, exists := d.rows[id]
	return a, exists
}

func (d *fakeDatabase) len() int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.rows)
}

// fixture is a running master with a temporary installation directory and a fake
// database.
type fixture struct {
	*Master
	dir    string
	root   *os.Root
	keys   *keystore.Store
	db     *fakeDatabase
	log    *check.Log
	health *status.Board
	stop   func() // stops the master and closes the key store
}

// option changes the configuration of a fixture's master.
type option func(*MasterConfig)

func withPurge(c *MasterConfig)   { set(c, func(s *enrolment.Settings) { s.Purge = true }) }
func noReplacing(c *MasterConfig) { set(c, func(s *enrolment.Settings) { s.Force.Enabled = false }) }
func inCluster(c *MasterConfig)   { c.InCluster = true }
func withQueueLimit(n int) option { return func(c *MasterConfig) { c.MaxQueued = n } }
func withForce(f enrolment.Force) option {
	return func(c *MasterConfig) { set(c, func(s *enrolment.Settings) { s.Force = f }) }
}

func set(c *MasterConfig, change func(*enrolment.Settings)) {
	s := c.Settings()
	change(&s)
	c.Settings = func() enrolment.Settings { return s }
}

// replaceAll returns rules that allow any agent to be replaced at once.
func replaceAll() enrolment.Force { return enrolment.Force{Enabled: true, KeyMismatch: true} }

const hostName = "manager-host"

func newFixture(t testing.TB, tweaks ...option) *fixture {
	t.Helper()
	return openFixture(t, newHome(t), newFakeDatabase(), tweaks...)
}

// newHome creates an installation directory with the groups "default" and "web".
func newHome(t testing.TB) string {
	t.Helper()
	dir := t.TempDir()
	for _, sub := range []string{"etc/shared/default", "etc/shared/web", "queue/db", "queue/sockets", "var/run"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// openFixture starts a master in the existing installation directory dir.
func openFixture(t testing.TB, dir string, db *fakeDatabase, tweaks ...option) *fixture {
	t.Helper()
	return openElected(t, dir, db, nil, tweaks...)
}

// openElected is like openFixture, for a master with a lease.
func openElected(t testing.TB, dir string, db *fakeDatabase, lease ledger.Lease, tweaks ...option) *fixture {
	t.Helper()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	w := &fixture{dir: dir, root: root, db: db, log: &check.Log{}, health: status.NewBoard()}
	cfg := MasterConfig{
		Agents: db, Home: root, HostName: hostName, Settings: enrolment.DefaultSettings,
		Log: slog.New(slog.NewTextHandler(w.log, nil)), Metrics: status.NewRegistry("testudo"), Health: w.health,
	}
	for _, f := range tweaks {
		f(&cfg)
	}
	o := keystore.Options{NoSync: true, Purge: cfg.Settings().Purge, CheckInterval: -1, Ledger: lease}
	if lease != nil {
		o.Committed = keystore.Observe(lease.(interface{ Feed() *ledger.Feed }).Feed())
	}
	if w.keys, err = keystore.Open(root, o); err != nil {
		t.Fatal(err)
	}
	cfg.Keys = w.keys
	w.Master = NewMaster(cfg)
	ctx, cancel := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	tasks.Go(func() { _ = w.keys.Run(ctx) })
	tasks.Go(func() { _ = w.Run(ctx) })
	w.stop = sync.OnceFunc(func() {
		cancel()
		tasks.Wait()
		_ = w.keys.Close()
		root.Close()
	})
	t.Cleanup(w.stop)
	return w
}

var peer = netip.MustParseAddr("192.0.2.7")

// request parses an agent's request line.
func request(t testing.TB, line string) enrolment.Request {
	t.Helper()
	r, err := enrolment.ParseLine([]byte(line), peer, enrolment.LineOptions{})
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	return r
}

// enrol registers an agent and confirms delivery of its key. A refusal fails the test.
func (w *fixture) enrol(t testing.TB, line string) keystore.Entry {
	t.Helper()
	reg, err := w.Register(t.Context(), request(t, line), "192.0.2.7")
	if err != nil {
		t.Fatalf("%s: %v", line, err)
	}
	reg.Delivered()
	return reg.Entry
}

// refused sends a request that must be refused, and returns the refusal's text.
func (w *fixture) refused(t testing.TB, line string) string {
	t.Helper()
	reg, err := w.Register(t.Context(), request(t, line), "192.0.2.7")
	refusal, is := errors.AsType[*enrolment.Refusal](err)
	if !is {
		t.Fatalf("%s: %v, %v", line, reg, err)
	}
	return refusal.Text
}

// send passes a message to the local socket's handler and returns the reply.
func (w *fixture) send(t testing.TB, message string) string {
	t.Helper()
	return string(w.Answer(t.Context(), []byte(message)))
}

func line(name string, parts ...string) string {
	return "OSSEC A:'" + name + "' V:'v4.7.5'" + strings.Join(append([]string{""}, parts...), " ") + "\n"
}

// ago returns the Unix time d before now.
func ago(d time.Duration) int64 { return time.Now().Add(-d).Unix() }

// liveKeys returns the entries of client.keys by id, without removed agents.
func (w *fixture) liveKeys(t testing.TB) map[string]keystore.Entry {
	t.Helper()
	all := map[string]keystore.Entry{}
	w.keys.Each(func(e keystore.Entry) bool {
		all[e.ID] = e
		return true
	})
	return all
}
