package monitor

import (
	"context"
	"errors"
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
	"testudo/internal/platform/sqlitedb"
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

// start creates a fixture. Call it inside a synctest bubble.
func start(t *testing.T, c Config) *fixture {
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	w := &fixture{t: t}
	var err error
	if w.store, err = agentdb.Open(ctx, agentdb.Options{Path: filepath.Join(t.TempDir(), "global.db")}); err != nil {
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
		for id := agent.ID(1); id <= 3; id++ {
			w.status(id, agent.Disconnected)
		}
		w.m.Disconnected([]agent.ID{1, 2, 3})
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

// A master that becomes a worker drops the events that it has scheduled.
func TestMonitor_ChangeOfRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isWorker atomic.Bool
		w := start(t, Config{Report: true, IsWorker: isWorker.Load, AlertAfter: 4 * time.Second})
		w.status(1, agent.Disconnected)
		w.m.Disconnected([]agent.ID{1})
		isWorker.Store(true)
		time.Sleep(2 * time.Second)
		isWorker.Store(false)
		time.Sleep(9 * time.Second)
		w.check(started)
		w.m.Disconnected([]agent.ID{1})
		time.Sleep(6 * time.Second)
		w.check("1:[001] (web) any->wazuh-monitord:ossec: Agent disconnected: 'web-any'.")
	})
}

// brokenStore fails while broken is set.
type brokenStore struct {
	Store
	broken atomic.Bool
}

func (s *brokenStore) Query(ctx context.Context, statement string, args []any, each func(*sqlitedb.Stmt) error) error {
	if s.broken.Load() {
		return errors.New("disk I/O error")
	}
	return s.Store.Query(ctx, statement, args, each)
}

// TestMonitor_DatabaseFails checks that no disconnection event is lost if the database
// fails. The failure occurs while the monitor looks up the name of agent 2, at a time
// when the event for agent 1 is due.
func TestMonitor_DatabaseFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{Report: true, AlertAfter: 4 * time.Second})
		time.Sleep(11 * time.Second)
		w.check(started)
		w.status(1, agent.Disconnected)
		w.status(2, agent.Disconnected)
		store := &brokenStore{Store: w.store}
		m := New(Config{Store: store, Events: w, Report: true, AlertAfter: 4 * time.Second})
		m.Disconnected([]agent.ID{1})
		time.Sleep(4 * time.Second)
		m.Disconnected([]agent.ID{2})
		store.broken.Store(true)
		if err := m.report(t.Context(), time.Now()); err == nil {
			t.Error("no error")
		}
		w.check()
		store.broken.Store(false)
		time.Sleep(4 * time.Second)
		if err := m.report(t.Context(), time.Now()); err != nil {
			t.Error(err)
		}
		w.check(
			"1:[001] (web) any->wazuh-monitord:ossec: Agent disconnected: 'web-any'.",
			"1:[002] (web) 10.0.0.7->wazuh-monitord:ossec: Agent disconnected: 'web-10.0.0.7'.")
	})
}

// TestMonitor_Off checks that monitor_agents=0 also turns delete_old_agents off.
func TestMonitor_Off(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{RemoveAfter: time.Minute})
		w.status(1, agent.Disconnected)
		w.m.Disconnected([]agent.ID{1})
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

// A new master counts RemoveAfter from its takeover. An agent that left this node long ago
// may have been connected to the old master until then.
func TestMonitor_CountsFromTheTakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isWorker atomic.Bool
		isWorker.Store(true)
		w := start(t, Config{Report: true, IsWorker: isWorker.Load, RemoveAfter: 10 * time.Minute})
		w.status(1, agent.Disconnected)
		time.Sleep(20*time.Minute + time.Second/2)
		isWorker.Store(false)
		time.Sleep(9 * time.Minute)
		w.check(started)
		time.Sleep(2 * time.Minute)
		w.check("1:wazuh-monitord:ossec: Agent removed: 'web-any'.")
	})
}

func TestMonitor_ClockSetForwardRemovesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := start(t, Config{})
		w.status(1, agent.Disconnected)
		m := New(Config{Store: w.store, Events: w, Report: true, Remove: w.m.c.Remove, RemoveAfter: time.Hour})
		const step = 1000 * time.Hour
		now := time.Now().Add(step)
		m.noteStep(now, step)
		for want, passed := range []time.Duration{59 * time.Minute, 61 * time.Minute} {
			m.noteStep(now.Add(passed), 0)
			if err := m.removeOld(t.Context(), now.Add(passed)); err != nil || len(w.removed) != want {
				t.Errorf("after %v: removed %v, %v", passed, w.removed, err)
			}
		}
	})
}
