package reconcile

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/need"
)

func TestWorker_FollowsClientKeys(t *testing.T) {
	w := newFixture(t, false)
	w.put("etc/client.keys", "001 web-01 any aaaa\n002 db-01 10.0.0.0/24 bbbb\n003 !old any cccc\n")
	if got, want := w.round(), (Result{AgentsAdded: 2}); got != want {
		t.Errorf("got %+v", got)
	}
	w.wantAgents("start", "001=web-01 002=db-01")
	if k := w.db.keys[2]; k.Address != "10.0.0.0/24" || k.Secret.Reveal() != "bbbb" || w.db.added[2] != 0 {
		t.Errorf("agent 2 came as %+v, enrolled %d", k, w.db.added[2])
	}
	w.put("queue/rids/002", "0:1:")
	w.put("queue/diff/db-01/x", "")
	w.put("queue/diff/web-01/x", "")
	w.put("etc/client.keys", "001 web-one any aaaa\n002 !db-01 any bbbb\n004 new any dddd\n")
	if got, want := w.round(), (Result{AgentsAdded: 1, AgentsRemoved: 1, AgentsRenamed: 1}); got != want {
		t.Errorf("got %+v", got)
	}
	w.wantAgents("change", "001=web-one 004=new")
	if w.exists("queue/rids/002") || w.exists("queue/diff/db-01") || !w.exists("queue/diff/web-01") || fmt.Sprint(w.gone) != "[002]" {
		t.Errorf("what belongs to removed agents: %v", w.gone)
	}
	if got := w.round(); got != (Result{}) {
		t.Errorf("nothing to do, but %+v", got)
	}
}

// The database must end up with an agent's complete key, even if the Reconciler reads
// client.keys while that agent's line is only half written.
func TestAgents_RowFollowsKey(t *testing.T) {
	w := newFixture(t, false)
	for _, step := range []struct {
		name, line, key string
		want            Result
	}{
		{"half appended", "001 web any aa", "aa", Result{AgentsAdded: 1}},
		{"appended", "001 web any aaaa\n", "aaaa", Result{KeysUpdated: 1}},
		{"cut off", "001 web any aaa", "aaaa", Result{}},
		{"another key", "001 web any bbbb\n", "bbbb", Result{KeysUpdated: 1}},
		{"another name and key", "001 db any cccc\n", "cccc", Result{AgentsRemoved: 1, AgentsAdded: 1}},
		{"a second line for the id", "001 db any cccc\n1 db any dddd\n", "cccc", Result{}},
	} {
		w.put(layout.Keys, step.line)
		if got, key := w.round(), w.db.keys[1].Secret.Reveal(); got != step.want || key != step.key {
			t.Errorf("%s: got %+v and key %s, want %+v and %s", step.name, got, key, step.want, step.key)
		}
	}
}

// An agent that the worker has just enrolled keeps its row if an older client.keys
// arrives from the master.
func TestWorker_ExpectedAgentsStay(t *testing.T) {
	w := newFixture(t, false)
	expected := map[agent.ID]bool{2: true}
	w.cfg.Expected = func() map[agent.ID]bool { return expected }
	w.put("etc/client.keys", "001 a any aaaa\n002 b any bbbb\n003 c any cccc\n")
	w.round()
	w.put("etc/client.keys", "001 a any aaaa\n")
	w.round()
	w.wantAgents("agent 3 isn't expected", "001=a 002=b")
	expected = nil
	w.round()
	w.wantAgents("agent 2 is no longer expected", "001=a")
}

func TestAgents_NewAgentOfSameNameKeepsFiles(t *testing.T) {
	w := newFixture(t, false)
	w.put("etc/client.keys", "001 web any aaaa\n")
	w.round()
	w.put("queue/diff/web/x", "")
	w.put("etc/client.keys", "002 web any bbbb\n")
	w.round()
	w.wantAgents("enrolled again", "002=web")
	if !w.exists("queue/diff/web/x") {
		t.Error("the new agent's directory is gone")
	}
}

func TestAgents_UnsafeNames(t *testing.T) {
	w := newFixture(t, false)
	w.db.names[5], w.db.names[6], w.db.names[7] = "..", "../rids", "link"
	w.put("etc/client.keys", keyLines(1, 20))
	w.put("queue/rids/keep", "")
	w.put("precious/x", "")
	if err := os.Symlink(filepath.Join(w.dir, "precious"), filepath.Join(w.dir, "queue/diff/link")); err != nil {
		t.Fatal(err)
	}
	w.put("etc/client.keys", keyLines(10, 20))
	w.round()
	if !w.exists("queue/rids/keep") || !w.exists("precious/x") || w.exists("queue/diff/link") {
		t.Error("removed something that is not the agents'")
	}
}

func TestAgents_DatesOfEnrolment(t *testing.T) {
	w := newFixture(t, true)
	w.put("etc/client.keys", keyLines(1, 3))
	w.put("queue/agents-timestamp", "001 agent-1 any 2026-11-20 10:00:00\nbroken\n003 agent-3 any 2026-13-20 10:00:00\n")
	w.round()
	want := time.Date(2026, 11, 20, 10, 0, 0, 0, time.Local).Unix()
	if w.db.added[1] != want || w.db.added[2] != 0 || w.db.added[3] != 0 {
		t.Errorf("got %v, want %d for the first", w.db.added, want)
	}
}

func TestAgents_BulkInsert(t *testing.T) {
	w := newFixture(t, false)
	w.put("etc/client.keys", keyLines(1, 5000))
	w.db.refuse[17] = true
	_, err := w.Round(context.Background())
	if err == nil || !strings.Contains(err.Error(), "insert agents: agent 017: constraint of 017") {
		t.Errorf("got %v", err)
	}
	if len(w.db.names) != 5000 {
		t.Errorf("%d rows", len(w.db.names))
	}
	w.db.refuse = nil
	if got := w.round(); got.AgentsAdded != 1 {
		t.Errorf("the one left: %+v", got)
	}
}

func TestAgents_OnlyFullRoundsReadAllRows(t *testing.T) {
	w := newFixture(t, false)
	w.put("etc/client.keys", keyLines(1, 2))
	w.round()
	looks := w.db.fullReads
	w.put("etc/client.keys", keyLines(1, 3))
	if err := w.Sync(t.Context()); err != nil || w.db.fullReads != looks || len(w.db.names) != 4 {
		t.Errorf("%d rows after reading all %d times: %v", len(w.db.names), w.db.fullReads-looks, err)
	}
	w.db.names[2] = "changed behind our back"
	if got := w.round(); got.AgentsRenamed != 1 {
		t.Errorf("got %+v", got)
	}
	delete(w.db.names, 3)
	if got := w.round(); got.AgentsAdded != 1 {
		t.Errorf("got %+v", got)
	}
}

// A change is detected even if the file keeps its inode, size and mtime.
func TestAgents_ChangeWithRestoredMtime(t *testing.T) {
	w := newFixture(t, false)
	when := time.Unix(1_700_000_000, 0)
	write := func(text string) (changed int64) {
		t.Helper()
		name := filepath.Join(w.dir, layout.Keys)
		if err := os.WriteFile(name, []byte(text), 0o640); err != nil {
			t.Fatal(err)
		}
		if err := os.Chtimes(name, when, when); err != nil {
			t.Fatal(err)
		}
		info, err := os.Stat(name)
		if err != nil {
			t.Fatal(err)
		}
		_, changed = filetree.Identity(info)
		return changed
	}
	before := write("001 one any k\n")
	if before == 0 {
		need.Linux.Skip(t, "the system doesn't tell when a file was changed")
	}
	w.round()
	w.wantAgents("at first", "001=one")
	for write("001 two any k\n") == before { // ctime has a coarse resolution, so rewrite until it changes
	}
	w.round()
	w.wantAgents("written in place", "001=two")
}

// A notification about some other file doesn't cause the agents to be compared.
func TestAgents_HintsAboutOtherFiles(t *testing.T) {
	w := newFixture(t, false)
	w.put("etc/client.keys", keyLines(1, 3))
	w.round()
	looks := w.db.fullReads
	hinted := func() Result {
		t.Helper()
		result, err := w.Reconciler.round(context.Background(), true)
		if err != nil {
			t.Fatal(err)
		}
		return result
	}
	delete(w.db.names, 3)
	if got := hinted(); got != (Result{}) || w.db.fullReads != looks {
		t.Errorf("got %+v and looked at all agents for nothing", got)
	}
	w.put("etc/client.keys", keyLines(1, 4))
	w.mkdir("web")
	w.groupsHinted.Store(true)
	if got, want := hinted(), (Result{AgentsAdded: 1, GroupsAdded: 1}); got != want { // only a full comparison finds agent 3
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestRun_ByTimeByHintAndAfterFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, false)
		w.put("etc/client.keys", keyLines(1, 1))
		hint := make(chan struct{})
		w.cfg.Watch = func(ctx context.Context, changed chan<- struct{}) error {
			for {
				select {
				case <-ctx.Done():
					return nil
				case <-hint:
					changed <- struct{}{}
				}
			}
		}
		replaced := make(chan struct{})
		w.cfg.Replaced = replaced
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- w.Run(ctx) }()
		synctest.Wait()
		w.wantAgents("at the start", "001=agent-1")
		w.put("etc/client.keys", keyLines(1, 2))
		hint <- struct{}{}
		time.Sleep(debounce + time.Millisecond)
		synctest.Wait()
		w.wantAgents("after a hint", "001=agent-1 002=agent-2")
		w.put("etc/client.keys", keyLines(1, 3))
		time.Sleep(time.Minute)
		synctest.Wait()
		w.wantAgents("after a minute", "001=agent-1 002=agent-2 003=agent-3")
		w.db.mu.Lock()
		w.db.down = true
		w.db.mu.Unlock()
		w.put("etc/client.keys", keyLines(1, 4))
		hint <- struct{}{}
		time.Sleep(time.Second)
		w.db.mu.Lock()
		w.db.down = false
		w.db.mu.Unlock()
		time.Sleep(retryDelay)
		synctest.Wait()
		w.wantAgents("soon after a failure", "001=agent-1 002=agent-2 003=agent-3 004=agent-4")
		w.db.mu.Lock()
		w.db.names, w.db.self = map[agent.ID]string{0: "of the backup"}, nil
		w.db.mu.Unlock()
		replaced <- struct{}{}
		synctest.Wait()
		w.wantAgents("at once in another database", "001=agent-1 002=agent-2 003=agent-3 004=agent-4")
		if w.db.self == nil || w.db.names[0] == "of the backup" {
			t.Error("agent 0 is as it was in the backup")
		}
		cancel()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

// slowAgents takes a second to insert agents.
type slowAgents struct{ Agents }

func (s slowAgents) FollowAgents(ctx context.Context, agents []agentdb.NewAgent) error {
	time.Sleep(time.Second)
	return s.Agents.FollowAgents(ctx, agents)
}

// A worker gets the master's keys just after its first comparison, which is a long one.
func TestReady_DoesNotWaitForTheCooldown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t, false)
		w.cfg.Agents = slowAgents{w.cfg.Agents}
		w.put("etc/client.keys", keyLines(1, 1))
		go func() { _ = w.Run(t.Context()) }() // ends with the test
		time.Sleep(time.Second + debounce)
		w.put("etc/client.keys", keyLines(1, 2))
		if w.Ready() {
			t.Error("ready without the new agent's row")
		}
		time.Sleep(time.Second + 2*debounce)
		if !w.Ready() {
			t.Errorf("not ready, with the agents %s", w.db.agents())
		}
	})
}

func BenchmarkRound_100000NewAgents(b *testing.B) {
	text := keyLines(1, 100_000)
	for b.Loop() {
		b.StopTimer()
		w := newFixture(b, false)
		w.put("etc/client.keys", text)
		b.StartTimer()
		w.round()
	}
}

func BenchmarkRound_100000AgentsNothingNew(b *testing.B) {
	w := newFixture(b, false)
	w.put("etc/client.keys", keyLines(1, 100_000))
	w.round()
	w.round()
	b.ReportAllocs()
	for b.Loop() {
		w.round()
	}
}

// Malformed lines are logged once, and again if they reappear after a repair.
func TestAgents_BrokenLinesAreLogged(t *testing.T) {
	w := newFixture(t, false)
	var lines strings.Builder
	w.log = slog.New(slog.NewTextHandler(&lines, nil))
	for _, rubbish := range []string{"rubbish\n", "other rubbish\n", "", "rubbish again\n"} {
		w.put(layout.Keys, keyLines(1, 3)+rubbish)
		w.round()
	}
	if got := lines.String(); strings.Count(got, "Skipping malformed lines in client.keys.") != 2 || strings.Count(got, "All lines of client.keys are valid again.") != 1 {
		t.Error(got)
	}
}
