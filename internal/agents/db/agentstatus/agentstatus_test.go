package agentstatus

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/goleak"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/status"
	"testudo/internal/platform/status/export"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// fakeSource is an in-memory agent database.
type fakeSource struct {
	mu    sync.Mutex
	seen  map[agent.ID]time.Time
	state map[agent.ID]agent.Status
	node  map[agent.ID]string
	calls []string // arguments of each DisconnectSilent call
	err   error
	stuck bool
}

func newFakeSource(n int, node string) *fakeSource {
	t := &fakeSource{seen: map[agent.ID]time.Time{}, state: map[agent.ID]agent.Status{}, node: map[agent.ID]string{}}
	for id := range agent.ID(n) {
		t.seen[id+1], t.state[id+1], t.node[id+1] = time.Now(), agent.Active, node
	}
	return t
}

// keepAlive records a keep-alive from each of the agents.
func (t *fakeSource) keepAlive(ids ...agent.ID) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, id := range ids {
		t.seen[id], t.state[id] = time.Now(), agent.Active
	}
}

const pageRows = 3

func (*fakeSource) FillUnknownTimes(context.Context) error { return nil }

func (t *fakeSource) DisconnectSilent(_ context.Context, after agent.ID, silence time.Duration, sync string) ([]byte, bool, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.calls = append(t.calls, fmt.Sprintf("%d %s", after, sync))
	if t.err != nil {
		return nil, false, t.err
	}
	if t.stuck {
		return []byte(`[{"id":1}]`), true, nil
	}
	type row struct {
		ID agent.ID `json:"id"`
	}
	rows := []row{}
	for _, id := range slices.Sorted(maps.Keys(t.state)) {
		if id > after && time.Since(t.seen[id]) > silence && (t.state[id] == agent.Active || t.state[id] == agent.Pending) {
			if len(rows) == pageRows {
				page, err := json.Marshal(rows)
				return page, true, err
			}
			t.state[id] = agent.Disconnected
			rows = append(rows, row{id})
		}
	}
	page, err := json.Marshal(rows)
	return page, false, err
}

func (t *fakeSource) CountAgents(context.Context) (map[string]map[agent.Status]int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.err != nil {
		return nil, t.err
	}
	counts := map[string]map[agent.Status]int{}
	for id, state := range t.state {
		if counts[t.node[id]] == nil {
			counts[t.node[id]] = map[agent.Status]int{}
		}
		counts[t.node[id]][state]++
	}
	return counts, nil
}

func (t *fakeSource) withLock(f func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	f()
}

// startTracker runs a Tracker until the test ends. Call it inside a synctest bubble.
func startTracker(t *testing.T, cfg Config) *Tracker {
	t.Helper()
	c := New(cfg)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- c.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	synctest.Wait()
	return c
}

func advance(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestRun_DisconnectsSilentAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := newFakeSource(7, "w1")
		c := startTracker(t, Config{Source: db, Silence: 10 * time.Minute})
		advance(10*time.Minute - time.Second)
		if len(db.calls) > 0 {
			t.Errorf("swept too early: %v", db.calls)
		}
		db.keepAlive(7)
		advance(time.Second)
		if got := c.Latest().ByState; got[agent.Active] != 7 {
			t.Errorf("silent for exactly as long as allowed: %v", got)
		}
		advance(time.Minute)
		want := []string{"0 synced", "0 synced", "3 synced"}
		if got := c.Latest().ByState; got[agent.Active] != 1 || got[agent.Disconnected] != 6 {
			t.Errorf("a minute later: %v", got)
		}
		if diff := cmp.Diff(want, db.calls); diff != "" {
			t.Errorf("calls (-want +got):\n%s", diff)
		}
	})
}

func TestRun_ShortSilence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := newFakeSource(1, "")
		c := startTracker(t, Config{Source: db, Silence: 2 * time.Second})
		advance(5 * time.Second)
		if len(db.calls) != 2 || c.Latest().ByState[agent.Disconnected] != 1 {
			t.Errorf("calls %v, %v", db.calls, c.Latest().ByState)
		}
	})
}

func TestRun_ManyFallSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, board := newFakeSource(20, "w1"), status.NewBoard()
		c := startTracker(t, Config{Source: db, Silence: time.Minute, Health: board})
		ids := slices.Collect(maps.Keys(db.state))
		advance(70 * time.Second)
		db.keepAlive(ids[:5]...)
		advance(51 * time.Second)
		conditions := board.All()
		if len(conditions) != 1 || conditions[0].Name != condition.Name || conditions[0].Detail != "15 of 20 agents fell silent at about the same time." {
			t.Errorf("conditions %+v; %v", conditions, c.Latest().ByState)
		}
		db.keepAlive(ids...)
		advance(10 * time.Second)
		if len(board.All()) > 0 {
			t.Errorf("they are back: %+v", board.All())
		}
	})
}

func TestRun_ConnectedEphemeralAgentsHideNoMassTimeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const watched, ephemeral = 40, 100
		board := status.NewBoard()
		db := newFakeSource(watched+ephemeral, "w1")
		startTracker(t, Config{
			Source: db, Silence: time.Minute, Health: board,
			IsEphemeral:    func(id agent.ID) bool { return id > watched },
			CountEphemeral: func(context.Context) (int, int) { return ephemeral, ephemeral },
		})
		for range 30 {
			advance(10 * time.Second)
			for id := range agent.ID(ephemeral) {
				db.keepAlive(watched + 1 + id)
			}
		}
		if all := board.All(); len(all) != 1 || !strings.HasPrefix(all[0].Detail, "40 of 40 ") {
			t.Errorf("conditions %+v", all)
		}
	})
}

func TestRun_ManyEphemeralAgentsFallSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := status.NewBoard()
		isEphemeral := func(id agent.ID) bool { return id > 5 }
		c := startTracker(t, Config{Source: newFakeSource(40, "w1"), Silence: time.Minute, Health: board, IsEphemeral: isEphemeral})
		advance(3 * time.Minute)
		if len(board.All()) > 0 || c.Latest().ByState[agent.Disconnected] != 40 {
			t.Errorf("conditions %+v; %v", board.All(), c.Latest().ByState)
		}
	})
}

// A re-elected master must not disconnect other nodes' agents before these nodes have had
// time to report, even if the agents were about to time out in its database.
func TestRun_PausesAfterATakeover(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var isWorker atomic.Bool
		isWorker.Store(true)
		db := newFakeSource(20, "w1")
		c := startTracker(t, Config{Source: db, Silence: 10 * time.Minute, IsWorker: isWorker.Load, Node: "m"})
		advance(11*time.Minute - time.Second)
		isWorker.Store(false)
		advance(2 * time.Minute)
		if got := c.Latest().ByState; got[agent.Active] != 20 {
			t.Errorf("2 minutes after the takeover: %v", got)
		}
		advance(2 * time.Minute)
		if got := c.Latest().ByState; got[agent.Disconnected] != 20 {
			t.Errorf("4 minutes after the takeover: %v", got)
		}
	})
}

// On a worker, the warning about a mass timeout counts only the
// node's own agents, not the copies of other nodes' agents.
func TestRun_AsAWorker(t *testing.T) {
	for own, want := range map[int]string{0: "", 12: "12 of 12 agents fell silent at about the same time."} {
		synctest.Test(t, func(t *testing.T) {
			db, board := newFakeSource(40, "w1"), status.NewBoard()
			for id := range db.seen {
				db.seen[id] = time.Now().Add(time.Hour) // copies don't time out
			}
			for id := range agent.ID(own) {
				db.node[id+1], db.seen[id+1] = "m", time.Now()
			}
			c := startTracker(t, Config{Source: db, Silence: time.Minute, Health: board, IsWorker: func() bool { return true }, Node: "m"})
			advance(3 * time.Minute)
			got := ""
			for _, raised := range board.All() {
				got += raised.Detail
			}
			if got != want || c.Latest().ByState[agent.Disconnected] != own {
				t.Errorf("with %d own agents: warning %q, want %q; %v", own, got, want, c.Latest().ByState)
			}
		})
	}
}

func TestRun_RemovingSilentAgentsClearsWarning(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db, board := newFakeSource(20, "w1"), status.NewBoard()
		startTracker(t, Config{Source: db, Silence: time.Minute, Health: board})
		ids := slices.Sorted(maps.Keys(db.state))
		advance(70 * time.Second)
		db.keepAlive(ids[:5]...)
		advance(51 * time.Second)
		if len(board.All()) != 1 {
			t.Fatalf("conditions %+v", board.All())
		}
		db.withLock(func() {
			for _, id := range ids[5:] {
				delete(db.state, id)
			}
		})
		db.keepAlive(ids[:5]...)
		advance(10 * time.Second)
		if len(board.All()) > 0 {
			t.Errorf("no remaining agent is silent: %+v", board.All())
		}
	})
}

func TestRun_SurvivesADatabaseThatFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := newFakeSource(3, "w1")
		c := startTracker(t, Config{Source: db, Silence: time.Minute})
		db.withLock(func() { db.err = errors.New("away") })
		advance(3 * time.Minute)
		if got := c.Latest().ByState[agent.Active]; got != 3 {
			t.Errorf("%d active in what was counted last", got)
		}
		db.withLock(func() { db.err = nil })
		advance(2 * time.Minute)
		if got := c.Latest().ByState[agent.Disconnected]; got != 3 {
			t.Errorf("%d disconnected", got)
		}
	})
}

func TestDisconnect_PagesThatDoNotAdvance(t *testing.T) {
	db := newFakeSource(1, "")
	db.stuck = true
	c := New(Config{Source: db})
	if n, _, err := c.disconnect(t.Context()); !errors.Is(err, errPages) || n != 2 {
		t.Errorf("got %d, %v", n, err)
	}
}

func TestCounts_InMetrics(t *testing.T) {
	db := newFakeSource(3, "w1")
	db.node[3], db.state[3] = "w2", agent.Pending
	db.node[4], db.state[4] = "", agent.NeverConnected
	set := status.NewRegistry("testudo")
	c := New(Config{Source: db, Metrics: set})
	scrape := func() string {
		c.count(t.Context())
		w := httptest.NewRecorder()
		export.Metrics(set).ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/metrics", nil))
		return w.Body.String()
	}
	got := scrape()
	for _, line := range []string{
		`testudo_agents{state="active"} 2`, `testudo_agents{state="pending"} 1`, `testudo_agents{state="disconnected"} 0`,
		`testudo_agents_by_node{node="w1",state="active"} 2`, `testudo_agents_by_node{node="w1",state="disconnected"} 0`,
		`testudo_agents_by_node{node="unknown",state="never_connected"} 1`, `testudo_agents_by_node{node="w2",state="pending"} 1`,
	} {
		if !strings.Contains(got, line+"\n") {
			t.Errorf("no line %s", line)
		}
	}
	db.node[3], db.state[3] = "w1", agent.Disconnected // agent 3 moves from w2 to w1
	got = scrape()
	if strings.Contains(got, `node="w2"`) || !strings.Contains(got, `testudo_agents_by_node{node="w1",state="disconnected"} 1`) {
		t.Errorf("after a move:\n%s", got)
	}
}

func TestSumUp_ManyNodes(t *testing.T) {
	byNode := map[string]map[agent.Status]int{"big": {agent.Active: 100}, "none": {agent.Active: 0}}
	for i := range 2 * maxNodes {
		byNode[fmt.Sprint("n", i)] = map[agent.Status]int{agent.Disconnected: 1}
	}
	counts := sumUp(byNode)
	if len(counts.ByNode) != maxNodes+1 || counts.ByNode["big"][agent.Active] != 100 || counts.ByNode["none"] != nil {
		t.Errorf("%d nodes", len(counts.ByNode))
	}
	sum := 0
	for _, states := range counts.ByNode {
		for _, n := range states {
			sum += n
		}
	}
	if sum != counts.Total || sum != 100+2*maxNodes || counts.ByState[agent.Disconnected] != 2*maxNodes {
		t.Errorf("sum %d, total %d, %v", sum, counts.Total, counts.ByState)
	}
}
