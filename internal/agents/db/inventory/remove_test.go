package inventory

import (
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
)

func wantFiles(t *testing.T, s *Store, want string) {
	t.Helper()
	entries, err := os.ReadDir(s.o.Dir)
	check.Must(t, err)
	got := ""
	for _, e := range entries {
		got += e.Name() + " "
	}
	if got != want {
		t.Errorf("files: %q, want %q", got, want)
	}
}

func TestRemove_DropsUncommittedCommands(t *testing.T) {
	s := openStore(t, Options{})
	_, err := s.Query(t.Context(), 1, hotfix("in the transaction"))
	check.Must(t, err)
	postHotfixes(t, s, 1, 5, 10)
	postHotfixes(t, s, 2, 5, 10) // agent 2 has queued commands but no file yet
	if got := s.Remove(t.Context(), []agent.ID{1, 2}); got[1] != Removed || got[2] != Removed {
		t.Error(got)
	}
	postHotfixes(t, s, 1, 0, 1) // as if a new agent had reused id 1
	check.Must(t, s.Close())
	wantFiles(t, s, "001.db ")
	wantCommitted(t, s, 1, 1)
}

func TestRemove_LateCommandsDontRecreateTheFile(t *testing.T) {
	var removed atomic.Bool
	s := openStore(t, Options{QueueBytes: 64 << 10, Registered: func(agent.ID) bool { return !removed.Load() }})
	var senders sync.WaitGroup
	for _, send := range []func() error{
		func() error { return s.Post(t.Context(), 1, hotfix("KB1")) },
		func() error { _, err := s.Query(t.Context(), 1, hotfix("KB2")); return err },
		func() error { _, err := s.SQL(t.Context(), 1, "select 1"); return err },
	} {
		check.Must(t, send())
		senders.Go(func() {
			err := send()
			for ; err == nil; err = send() {
			}
			if !errors.Is(err, ErrNoAgent) {
				t.Error(err)
			}
		})
	}
	removed.Store(true)
	s.Remove(t.Context(), []agent.ID{1})
	senders.Wait()
	check.Must(t, s.Close())
	wantFiles(t, s, "")
}

func TestRemoveOrphan(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := openStore(t, Options{})
		for id := range agent.ID(4) {
			check.Must(t, addHotfix(t, s, id, "KB1"))
		}
		check.Must(t, s.Close())

		// Agent 1 is unregistered from the start, as if removed while the node was down.
		// Agents 2 and 5 become unregistered after they have posted.
		var later atomic.Bool
		s = openStore(t, Options{Dir: s.o.Dir, Registered: func(id agent.ID) bool { return id == 3 || id != 1 && !later.Load() }})
		postHotfixes(t, s, 2, 0, 1)
		postHotfixes(t, s, 5, 0, 1)
		later.Store(true)
		advance(2 * minDelay)
		if got := s.Orphans(); !slices.Equal(got, []agent.ID{1, 2}) {
			t.Errorf("orphans: %v", got)
		}
		for id := range agent.ID(6) {
			if removed, err := s.RemoveOrphan(t.Context(), id); removed != (id == 1 || id == 2) || err != nil {
				t.Errorf("agent %v: %v, %v", id, removed, err)
			}
		}
		wantFiles(t, s, "000.db 003.db ")
	})
}
