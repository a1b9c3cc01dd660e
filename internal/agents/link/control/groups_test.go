package control

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

func TestMasterGroups(t *testing.T) {
	store := openStore(t, 3)
	ctx := t.Context()
	if err := store.InsertGroup(ctx, "web"); err != nil {
		t.Fatal(err)
	}
	change := agentdb.GroupChange{Mode: agentdb.GroupsOverride, Sync: "synced", Data: []agentdb.AgentGroups{{ID: 2, Groups: []string{"web", "default"}}}}
	if err := store.SetGroups(ctx, change); err != nil {
		t.Fatal(err)
	}
	g := &MasterGroups{Store: store, InCluster: true, Guess: func(sum string) ([]string, bool) { return []string{"web"}, sum == "ww" }}
	for _, test := range []struct {
		id        agent.ID
		sum, want string
	}{
		{1, "x", "default"}, {1, "ww", "default"}, {2, "x", "web,default"}, {3, "ww", "web"}, {9, "x", "default"},
	} {
		if got, err := g.Assign(ctx, test.id, test.sum); got != test.want || err != nil {
			t.Errorf("agent %v with %s: got %q, %v, want %q", test.id, test.sum, got, err, test.want)
		}
	}
	chunks, _, err := store.PendingGroups(ctx)
	if text := fmt.Sprintf("%s", chunks); err != nil || !strings.Contains(text, `{"id":1,"groups":["default"]},{"id":3,"groups":["web"]}`) {
		t.Errorf("workers are told %s, %v", text, err)
	}
}

func TestWorkerGroups_Answers(t *testing.T) {
	for answer, want := range map[string]string{
		`{"error":0,"message":"ok","data":{"group":"web"}}`: "web",
		`{"error":12,"message":"Invalid","data":{}}`:        "",
		`{"error":0,"data":{}}`:                             "",
		`hello`:                                             "",
	} {
		g := &WorkerGroups{Ask: func(_ context.Context, _ string, request []byte) ([]byte, error) {
			const want = `{"daemon_name":"remoted","message":{"command":"assigngroup","parameters":{"agent":"007","md5":"a\"b"}}}`
			if string(request) != want {
				t.Errorf("the master is asked %s", request)
			}
			return []byte(answer), nil
		}}
		if got, err := g.Assign(t.Context(), 7, `a"b`); got != want || (err == nil) != (want != "") {
			t.Errorf("%s: got %q, %v, want %q", answer, got, err, want)
		}
	}
}

// TestWorkerGroups_MasterHangs checks that an unresponsive master causes one timeout in
// total, not one per agent.
func TestWorkerGroups_MasterHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var hangs atomic.Bool
		var asked atomic.Int32
		hangs.Store(true)
		g := &WorkerGroups{Ask: func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
			asked.Add(1)
			if hangs.Load() {
				<-ctx.Done()
				return nil, context.Cause(ctx)
			}
			return []byte(`{"error":0,"data":{"group":"default"}}`), nil
		}}
		if _, err := g.Assign(t.Context(), 1, "x"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v", err)
		}
		asked.Store(0)
		began := time.Now()
		var all sync.WaitGroup
		for id := range agent.ID(100) {
			all.Go(func() { _, _ = g.Assign(t.Context(), id, "x") })
		}
		all.Wait()
		if took := time.Since(began); took != askTimeout || asked.Load() != 1 {
			t.Errorf("100 agents asked %d times and took %v, want once and %v", asked.Load(), took, askTimeout)
		}
		hangs.Store(false)
		if got, err := g.Assign(t.Context(), 1, "x"); got != "default" || err != nil {
			t.Errorf("got %q, %v", got, err)
		}
	})
}
