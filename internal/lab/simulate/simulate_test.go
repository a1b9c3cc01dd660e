package simulate_test

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	long.Parallel(long.Pick(6, 1))
	goleak.VerifyTestMain(m)
}

// testDB is an agent database with its socket, but without a node.
type testDB struct {
	name, socket string
	store        *agentdb.Store
}

// serve creates a database and serves it until the test ends.
func serve(t *testing.T, name string, master bool) testDB {
	t.Helper()
	dir := shortdir.New(t)
	if err := os.MkdirAll(filepath.Join(dir, "queue/db"), 0o750); err != nil {
		t.Fatal(err)
	}
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: filepath.Join(dir, layout.GlobalDB), Master: master, AllowWrites: true})
	if err != nil {
		t.Fatal(err)
	}
	b := testDB{name: name, socket: filepath.Join(dir, layout.DatabaseSocket), store: store}
	server := wdb.NewServer(b.store, nil, wdb.Options{Path: b.socket, SQLWrites: true})
	ln, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(context.Background())
	var tasks sync.WaitGroup
	tasks.Go(func() { _ = b.store.Run(ctx) })
	tasks.Go(func() { _ = server.Serve(ctx, ln) })
	t.Cleanup(func() {
		stop()
		tasks.Wait()
		b.store.Close()
	})
	conn, err := wdb.Connect(t.Context(), b.socket)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	if err := conn.Do(t.Context(), "global sql UPDATE agent SET node_name = '"+name+"' WHERE id = 0"); err != nil {
		t.Fatal(err)
	}
	return b
}

// exchange imitates a cluster until the test ends: it copies agent states to the master
// and groups to the workers.
func exchange(t *testing.T, master testDB, workers ...testDB) {
	t.Helper()
	ctx, stop := context.WithCancel(context.Background())
	var task sync.WaitGroup
	task.Go(func() {
		turn := time.NewTicker(20 * time.Millisecond)
		defer turn.Stop()
		for {
			for _, w := range workers {
				if chunks, _, confirm, err := w.store.PendingInfo(ctx, 10_000); err == nil {
					for _, c := range chunks {
						_ = master.store.SetSyncInfo(ctx, c)
					}
					_ = confirm(ctx)
				}
			}
			if chunks, confirm, err := master.store.PendingGroups(ctx); err == nil {
				for _, c := range chunks {
					for _, w := range workers {
						_ = w.store.SetSyncGroups(ctx, groupsIn(c))
					}
				}
				_ = confirm(ctx)
			}
			select {
			case <-turn.C:
			case <-ctx.Done():
				return
			}
		}
	})
	t.Cleanup(func() {
		stop()
		task.Wait()
	})
}

// groupsIn extracts the data member from [{"data":[…],"hash":…}].
func groupsIn(chunk []byte) []byte {
	var elements []struct{ Data json.RawMessage }
	if err := json.Unmarshal(chunk, &elements); err != nil || len(elements) == 0 {
		return []byte("[]")
	}
	return elements[0].Data
}

func options(bases ...testDB) simulate.Options {
	o := simulate.Options{
		Count: 60, Keepalive: 100 * time.Millisecond, Churn: 1, Groups: 4, Duration: 1500 * time.Millisecond, Seed: 1, Connections: 4,
		Patience: 20 * time.Second, Setup: 20 * time.Second,
	}
	for _, b := range bases {
		o.Nodes = append(o.Nodes, b.socket)
	}
	return o
}

// runSimulation runs all phases of a simulation and returns its report.
func runSimulation(t *testing.T, o simulate.Options) simulate.Report {
	t.Helper()
	s, err := simulate.New(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	for _, part := range []func(context.Context) error{s.Prepare, s.Run, s.Settle} {
		if err := part(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	return s.Report()
}

func TestSimulation_Converges(t *testing.T) {
	t.Parallel()
	master, w1, w2 := serve(t, "m", true), serve(t, "w1", false), serve(t, "w2", false)
	exchange(t, master, w1, w2)
	o := options(master, w1, w2)
	o.Count, o.Churn = 200, 1
	var steps []string
	o.Step = func(text string) { steps = append(steps, text) }
	r := runSimulation(t, o)
	if !r.Converged || r.Wrong != 0 || r.Refused != 0 {
		t.Fatalf("%+v", r)
	}
	if r.Agents != 200 || r.Groups != 4 || len(r.Nodes) != 3 || r.Nodes[0] != "m" || r.Connected < 200 {
		t.Errorf("%+v", r)
	}
	if r.StateLag.Samples == 0 || r.StateLag.P50 <= 0 || r.StateLag.Max < r.StateLag.P99 || r.Achieved <= 0 {
		t.Errorf("not measured: %+v", r)
	}
	if len(steps) != 5 {
		t.Errorf("steps: %q", steps)
	}
	// A second run reuses the same agents.
	o.Duration = long.Pick(300*time.Millisecond, o.Duration)
	if r := runSimulation(t, o); !r.Converged {
		t.Errorf("again: %+v", r)
	}
	counts, err := master.store.Counts(t.Context())
	if err != nil || counts.Total != 200 {
		t.Errorf("%d agents, %v", counts.Total, err)
	}
}

// The simulation detects a cluster that doesn't synchronise.
func TestSimulation_DoesNotConverge(t *testing.T) {
	t.Parallel()
	master, w1 := serve(t, "m", true), serve(t, "w1", false)
	o := options(master, w1)
	o.Patience, o.Duration, o.Groups, o.Churn = long.Pick(time.Second, 2*time.Second), 300*time.Millisecond, 0, 0
	r := runSimulation(t, o)
	if r.Converged || r.Wrong == 0 || len(r.Examples) == 0 || r.StateLag.Late == 0 || r.Problem == "" {
		t.Errorf("%+v", r)
	}
	if want := "m, agent 001: reports to unknown, not w1"; r.Examples[0] != want && !strings.Contains(r.Examples[0], "groups") {
		t.Errorf("got %q, want %q", r.Examples[0], want)
	}
}

// Cleanup removes only the agents and groups that are marked as simulated.
func TestCleanup(t *testing.T) {
	t.Parallel()
	master, w1 := serve(t, "m", true), serve(t, "w1", false)
	exchange(t, master, w1)
	for _, b := range []testDB{master, w1} {
		conn, err := wdb.Connect(t.Context(), b.socket)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for _, command := range []string{
			`insert-agent {"id":7,"name":"sim-7","date_add":1,"internal_key":"real"}`,
			`insert-agent {"id":8,"name":"web-01","date_add":1,"internal_key":"7465737475646f2d73696d"}`,
			"insert-agent-group web", "insert-agent-group sim-group-x",
		} {
			if err := conn.Do(t.Context(), "global "+command); err != nil {
				t.Fatal(err)
			}
		}
	}
	o := options(master, w1)
	o.Duration = 300 * time.Millisecond
	if r := runSimulation(t, o); !r.Converged {
		t.Fatalf("%+v", r)
	}
	removed, err := simulate.Cleanup(t.Context(), o)
	if err != nil || removed.Agents != 60 || removed.Groups != 4 || len(removed.Left) > 0 {
		t.Fatalf("%+v, %v", removed, err)
	}
	for _, b := range []testDB{master, w1} {
		list, total, err := b.store.Agents(t.Context(), agentdb.Filter{})
		if err != nil || total != 2 || list[0].ID != 7 || list[1].ID != 8 {
			t.Errorf("%s: %+v, %v", b.name, list, err)
		}
		page, err := b.store.Groups(t.Context())
		if err != nil || !strings.Contains(string(page.JSON), "sim-group-x") || strings.Contains(string(page.JSON), "sim-group-0") {
			t.Errorf("%s: %s, %v", b.name, page.JSON, err)
		}
	}
}

// Cancelling the context stops the writes, but the nodes can still be compared.
func TestSimulation_Interrupted(t *testing.T) {
	t.Parallel()
	master, w1 := serve(t, "m", true), serve(t, "w1", false)
	exchange(t, master, w1)
	o := options(master, w1)
	o.Duration = 0
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	o.Status = func(simulate.Status) { cancel() }
	s, err := simulate.New(ctx, o)
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if err := s.Prepare(ctx); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(s.Run(ctx), s.Settle(t.Context())); err != nil || !s.Report().Converged {
		t.Errorf("%+v, %v", s.Report(), err)
	}
}

func TestNew_Refused(t *testing.T) {
	master := serve(t, "m", true)
	dead := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(dead, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		change func(*simulate.Options)
		want   string
	}{
		"no nodes":             {func(o *simulate.Options) { o.Nodes = nil }, "1 to 64 nodes"},
		"duplicate node":       {func(o *simulate.Options) { o.Nodes = append(o.Nodes, o.Nodes[0]) }, "both called m"},
		"a file":               {func(o *simulate.Options) { o.Nodes = []string{dead} }, "neither the home of a node nor a socket"},
		"no agents":            {func(o *simulate.Options) { o.Count = 0 }, "agents"},
		"churn too high":       {func(o *simulate.Options) { o.Churn = 2 }, "churn"},
		"no interval":          {func(o *simulate.Options) { o.Keepalive = 0 }, "100 ms"},
		"too many connections": {func(o *simulate.Options) { o.Connections = 1000 }, "64 connections"},
	} {
		o := options(master)
		c.change(&o)
		if _, err := simulate.New(t.Context(), o); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}
