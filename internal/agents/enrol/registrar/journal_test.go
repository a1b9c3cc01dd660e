package registrar

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/filelimit"
)

// changeFor returns the insertion of an agent with the given groups, or its deletion if
// there are none.
func changeFor(id string, groups ...string) change {
	c := change{entry: keystore.Entry{ID: id}}
	if len(groups) > 0 {
		c.insert = &NewAgent{Groups: groups}
	}
	return c
}

// newTestJournal returns a journal in a temporary directory, and the path of its file.
func newTestJournal(t *testing.T) (*journal, string) {
	t.Helper()
	dir := t.TempDir()
	if err := os.MkdirAll(filepath.Join(dir, filepath.Dir(layout.UnwrittenGroups)), 0o750); err != nil {
		t.Fatal(err)
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	return &journal{home: root, log: slog.New(slog.DiscardHandler)}, filepath.Join(dir, layout.UnwrittenGroups)
}

// wantEntries checks the entries that the next start would read from the file.
func (j *journal) wantEntries(t *testing.T, want string) {
	t.Helper()
	next := &journal{home: j.home}
	list, err := next.read()
	if got := fmt.Sprint(list); err != nil || got != want {
		t.Errorf("the journal holds %s, want %s; %v", got, want, err)
	}
}

// A partial write leaves the earlier lines readable. The next successful write restores
// all pending entries.
func TestJournal_PartialWrite(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		j, path := newTestJournal(t)
		var waiting []change
		add := func(c change) {
			j.add([]change{c}, func() { waiting = append(waiting, c) }, func() []change { return waiting })
		}
		add(changeFor("001", "web"))
		info, err := os.Stat(path)
		if err != nil {
			t.Fatal(err)
		}
		limit(info.Size()+5, func() { add(changeFor("002", "web", "default")) })
		if !j.stale {
			t.Error("the journal isn't marked stale")
		}
		j.wantEntries(t, "[{001 [web]}]")
		add(changeFor("003", "default"))
		j.wantEntries(t, "[{001 [web]} {002 [web default]} {003 [default]}]")
	})
}

// Lines after a damaged one can't be read, so the next write replaces the file.
func TestJournal_Damaged(t *testing.T) {
	j, path := newTestJournal(t)
	if err := os.WriteFile(path, []byte(`[{"id":"001","groups":["web"]}]`+"\n[{"), 0o600); err != nil {
		t.Fatal(err)
	}
	if list, err := j.read(); err == nil || len(list) != 1 {
		t.Error(list, err)
	}
	changes := []change{changeFor("001", "web"), changeFor("002", "web")}
	j.add(changes[1:], func() {}, func() []change { return changes })
	j.wantEntries(t, "[{001 [web]} {002 [web]}]")
}

// The last entry for an agent wins, even if it has no groups.
func TestJournal_LastEntryWins(t *testing.T) {
	j, path := newTestJournal(t)
	changes := []change{changeFor("001", "web"), changeFor("002", "web"), changeFor("001"), changeFor("003"), changeFor("002", "default")}
	all := func() []change { return changes }
	j.add(changes, func() {}, all)
	j.compact(all)
	j.wantEntries(t, "[{002 [default]}]")
	changes = changes[2:3]
	j.compact(all)
	if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("an empty journal is left: %v", err)
	}
}

// A change that reaches the database before it is journalled doesn't stay in the
// journal.
func TestRows_AppliedBeforeJournalled(t *testing.T) {
	j, _ := newTestJournal(t)
	r := newRowWriter(MasterConfig{Home: j.home, Log: j.log, MaxQueued: 1})
	if !r.reserve(1) {
		t.Fatal("no free queue slot")
	}
	r.journal.mu.Lock()
	var task sync.WaitGroup
	task.Go(func() { r.postpone([]change{changeFor("001", "web")}) })
	for range 1000 {
		if r.hasBacklog() {
			break
		}
		runtime.Gosched()
	}
	// Simulate a flush in which every change succeeds.
	r.putBack(nil, len(r.take()))
	r.journal.compactLocked(r.pending())
	r.journal.mu.Unlock()
	task.Wait()
	r.journal.wantEntries(t, fmt.Sprint(finalGroups(r.pending())))
}
