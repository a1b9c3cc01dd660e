package monitor

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
)

// fixture is a running Monitor and a database with three agents. It records the
// submitted events and the removals.
type fixture struct {
	t     *testing.T
	store *agentdb.Store
	m     *Monitor

	mu      sync.Mutex
	events  []string
	removed []agent.ID
}

func (w *fixture) Submit(_ context.Context, event []byte) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.events = append(w.events, string(event))
	return nil
}

func (w *fixture) check(want ...string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	slices.Sort(w.events)
	if diff := cmp.Diff(want, w.events); diff != "" {
		w.t.Errorf("events (-want +got):\n%s", diff)
	}
	w.events = nil
}

func (w *fixture) status(id agent.ID, status agent.Status) {
	w.t.Helper()
	if err := w.store.UpdateConnectionStatus(w.t.Context(), id, string(status), "synced", 4); err != nil {
		w.t.Fatal(err)
	}
}

// silence lets agents connect and time out, which takes a second.
func (w *fixture) silence(ids ...agent.ID) {
	w.t.Helper()
	for _, id := range ids {
		if err := w.store.UpdateKeepalive(w.t.Context(), id, "active", "synced"); err != nil {
			w.t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
	if _, err := w.store.DisconnectSilent(w.t.Context(), agent.Manager, -1, "synced"); err != nil {
		w.t.Fatal(err)
	}
	w.m.Disconnected(ids)
}

func fixedUnless(isWorker *atomic.Bool) func() (*ledger.Store, bool) {
	return func() (*ledger.Store, bool) { return nil, !isWorker.Load() }
}

// start creates a fixture. Call it inside a synctest bubble.
func start(t *testing.T, c Config) *fixture {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	w := &fixture{t: t}
	var err error
	if w.store, err = agentdb.Open(ctx, agentdb.Options{Path: filepath.Join(t.TempDir(), "global.db"), AllowWrites: true}); err != nil {
		t.Fatal(err)
	}
	var tasks sync.WaitGroup
	check := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	tasks.Go(func() { check(w.store.Run(context.WithoutCancel(ctx))) })
	for id, address := range []string{"any", "10.0.0.7", "::1"} {
		a := agentdb.NewAgent{ID: agent.ID(id + 1), Name: "web", RegisterIP: &address}
		if err := w.store.InsertAgent(ctx, a); err != nil {
			t.Fatal(err)
		}
	}
	c.Store, c.Events = w.store, w
	c.Remove = func(ctx context.Context, id agent.ID) error {
		w.removed = append(w.removed, id)
		return w.store.DeleteAgent(ctx, id)
	}
	w.m = New(c)
	monitoring := make(chan error, 1)
	go func() { monitoring <- w.m.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		check(errors.Join(<-monitoring, w.store.Close()))
		tasks.Wait()
	})
	return w
}

const started = "1:wazuh-monitord:ossec: Manager started."

func TestMonitor_SilentAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{Report: true, AlertAfter: 4 * time.Second})
		time.Sleep(11 * time.Second)
		w.check(started)
		w.silence(1, 2, 3)
		time.Sleep(2 * time.Second)
		w.check()
		w.status(2, agent.Active)
		if err := w.store.DeleteAgent(t.Context(), 3); err != nil {
			t.Fatal(err)
		}
		time.Sleep(4 * time.Second)
		w.check(
			"1:[001] (web) any->wazuh-monitord:ossec: Agent disconnected: 'web-any'.",
			"1:wazuh-monitord:ossec: Agent removed: 'web-0000:0000:0000:0000:0000:0000:0000:0001'.")
	})
}

const firstIsSilent = "1:[001] (web) any->wazuh-monitord:ossec: Agent disconnected: 'web-any'."

// A new master sends the events that are owed, after the other nodes have had time to report.
func TestMonitor_ChangeOfRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isWorker atomic.Bool
		isWorker.Store(true)
		w := start(t, Config{Report: true, Term: fixedUnless(&isWorker), Grace: time.Minute})
		w.silence(1, 2)
		time.Sleep(2 * time.Minute)
		isWorker.Store(false)
		time.Sleep(50 * time.Second)
		w.check(started)
		w.status(2, agent.Active)
		time.Sleep(time.Minute)
		w.check(firstIsSilent)
	})
}

// Three nodes that share only the ledger all take an agent for silent.
func TestMonitor_ElectedMastersAlertOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var l ledgertest.Ledger
		deposed, current := l.Elect(), l.Elect()
		var nodes []*fixture
		for i, lease := range []ledger.Lease{deposed, current, current} {
			store := ledgertest.Master(nil, lease).Store(Table)
			term := func() (*ledger.Store, bool) { return store, true }
			w := start(t, Config{Report: true, Grace: time.Duration(i) * time.Minute, Term: term})
			w.silence(1)
			nodes = append(nodes, w)
		}
		time.Sleep(3 * time.Minute)
		nodes[0].check(started)
		nodes[1].check(firstIsSilent, started)
		nodes[2].check(started)
		nodes[2].silence(1)
		time.Sleep(time.Minute)
		nodes[2].check(firstIsSilent)
	})
}

// fullStore can't record alerts.
type fullStore struct{ Store }

func (fullStore) MarkAlerted(context.Context, []agentdb.Disconnection) error {
	return errors.New("disk full")
}

func TestMonitor_FailingDatabaseRepeatsNoEvent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{Grace: time.Hour})
		w.silence(1)
		m := New(Config{Events: w, Report: true})
		for i, store := range []Store{fullStore{w.store}, fullStore{w.store}, w.store} {
			m.c.Store = store
			if err := m.report(t.Context(), time.Now()); (err == nil) != (i == 2) {
				t.Errorf("attempt %d: %v", i, err)
			}
		}
		w.check(firstIsSilent)
	})
}

// TestMonitor_Off checks that monitor_agents=0 also turns delete_old_agents off.
func TestMonitor_Off(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{RemoveAfter: time.Minute})
		w.silence(1)
		time.Sleep(time.Hour)
		w.check(started)
		if w.removed != nil {
			t.Errorf("agents %v were removed", w.removed)
		}
	})
}

func TestMonitor_RemovesOldAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{Report: true, RemoveAfter: 10 * time.Minute})
		w.status(1, agent.Disconnected)
		w.status(2, agent.Active)
		time.Sleep(9 * time.Minute)
		w.check(started)
		time.Sleep(3 * time.Minute)
		w.check("1:wazuh-monitord:ossec: Agent removed: 'web-any'.")
		if !slices.Equal(w.removed, []agent.ID{1}) {
			t.Errorf("agents %v were removed, want 1", w.removed)
		}
	})
}

// An agent may be connected to a node that the master can't reach.
func TestMonitor_RemovesNoAgentWhileANodeIsAbsent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isAbsent atomic.Bool
		isAbsent.Store(true)
		w := start(t, Config{Report: true, RemoveAfter: 10 * time.Minute, Grace: 3 * time.Minute, MissesNodes: isAbsent.Load})
		w.status(1, agent.Disconnected)
		time.Sleep(time.Hour)
		isAbsent.Store(false)
		time.Sleep(2 * time.Minute)
		w.check(started)
		time.Sleep(3 * time.Minute)
		w.check("1:wazuh-monitord:ossec: Agent removed: 'web-any'.")
	})
}

// A new master counts RemoveAfter from its takeover. An agent that left this node long ago
// may have been connected to the old master until then.
func TestMonitor_CountsFromTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isWorker atomic.Bool
		isWorker.Store(true)
		w := start(t, Config{Report: true, Term: fixedUnless(&isWorker), RemoveAfter: 10 * time.Minute})
		w.status(1, agent.Disconnected)
		time.Sleep(20*time.Minute + time.Second/2)
		isWorker.Store(false)
		time.Sleep(9 * time.Minute)
		w.check(started)
		time.Sleep(2 * time.Minute)
		w.check("1:wazuh-monitord:ossec: Agent removed: 'web-any'.")
	})
}

func TestMonitor_RemovesByTheTimeThatHasPassed(t *testing.T) {
	const off = 1000 * time.Hour
	for name, test := range map[string]struct {
		stamp time.Duration
		clock func() *trustedtime.Clock
	}{
		"the clock has jumped ahead": {-off, func() *trustedtime.Clock { return trustedtime.Jumped(off) }},
		"the clock was behind":       {-off, func() *trustedtime.Clock { return trustedtime.Stepped(-off, time.Minute) }},
		"the clock was ahead":        {off, func() *trustedtime.Clock { return trustedtime.Stepped(off, time.Minute) }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := start(t, Config{})
				w.status(1, agent.Disconnected)
				_, err := w.store.SQL(t.Context(), fmt.Sprint("UPDATE agent SET disconnection_time = ", time.Now().Add(test.stamp).Unix()), true)
				check.Must(t, err)
				m := New(Config{Store: w.store, Events: w, Report: true, Remove: w.m.c.Remove, RemoveAfter: time.Hour, Clock: test.clock()})
				for want, pause := range []time.Duration{59 * time.Minute, 2 * time.Minute} {
					time.Sleep(pause)
					if err := m.removeOld(t.Context(), time.Now()); err != nil || len(w.removed) != want {
						t.Errorf("step %d: removed %v, %v", want, w.removed, err)
					}
				}
			})
		})
	}
}
