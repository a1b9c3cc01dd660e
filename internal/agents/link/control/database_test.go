package control

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

func openStore(t testing.TB, agents int) *agentdb.Store {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	s, err := agentdb.Open(ctx, agentdb.Options{Path: filepath.Join(t.TempDir(), "global.db")})
	if err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- s.Run(ctx) }()
	t.Cleanup(func() {
		if err := errors.Join(s.Close(), <-ended); err != nil {
			t.Error(err)
		}
	})
	if err := s.InsertGroup(ctx, agent.DefaultGroup); err != nil {
		t.Fatal(err)
	}
	var adding sync.WaitGroup
	turns := make(chan struct{}, 256)
	for id := 1; id <= agents; id++ {
		turns <- struct{}{}
		adding.Go(func() {
			defer func() { <-turns }()
			if err := s.InsertAgent(ctx, agentdb.NewAgent{ID: agent.ID(id), Name: peer(id).Name}); err != nil {
				t.Error(err)
			}
		})
	}
	adding.Wait()
	return s
}

// TestManyAgents sends the start-ups, keep-alives and shutdowns of 1,000 agents
// concurrently to a real database.
func TestManyAgents(t *testing.T) {
	const agents = 1000
	store := openStore(t, agents)
	m := &fakeStore{sums: map[string]string{"default": "aa"}}
	sender, events := &fakeSender{}, &fakeEvents{}
	h := New(Config{Store: store, Files: m, Groups: &MasterGroups{Store: store}, Events: events, Node: "m1", Host: "vm"})
	h.Attach(sender)
	stop := run(t, h)
	var all sync.WaitGroup
	for id := 1; id <= agents; id++ {
		all.Go(func() {
			h.Control(peer(id), []byte(startupMark+`{"version":"v4.7.5"}`))
			h.Control(peer(id), keepAlive("Linux", "aa"))
			h.Control(peer(id), keepAlive("Linux", "aa"))
			if id%2 == 0 {
				h.Control(peer(id), []byte(shutdownText))
			}
		})
	}
	all.Wait()
	began := time.Now()
	for tick := time.NewTicker(10 * time.Millisecond); ; <-tick.C {
		counts, err := store.Counts(t.Context())
		if err == nil && counts.ByStatus[agent.Active] == agents/2 && counts.ByStatus[agent.Disconnected] == agents/2 {
			break
		}
		if time.Since(began) > time.Minute {
			t.Fatalf("agents by status: %v, %v", counts.ByStatus, err)
		}
	}
	stop()
	if got := len(sender.take()); got != 3*agents {
		t.Errorf("%d answers, want %d", got, 3*agents)
	}
	if got := len(events.take()); got != agents/2 {
		t.Errorf("%d events, want %d", got, agents/2)
	}
	list, _, err := store.Agents(t.Context(), agentdb.Filter{Limit: agents})
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range list {
		if a.Node != "m1" || a.Version != "Wazuh v4.7.5" || strings.Join(a.Groups, ",") != agent.DefaultGroup {
			t.Errorf("agent %v: %+v", a.ID, a)
		}
	}
}
