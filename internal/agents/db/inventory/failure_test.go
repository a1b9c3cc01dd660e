package inventory

import (
	"errors"
	"log/slog"
	"os"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/filelimit"
)

// breakFile makes the database of agent 1 impossible to open, even for root.
func breakFile(t *testing.T, s *Store) { check.Must(t, os.Symlink(s.path(1), s.path(1))) }

func TestPost_RetriesUntilTheFileIsWritable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		board := status.NewBoard()
		s := openStore(t, Options{Health: board})
		breakFile(t, s)
		postHotfixes(t, s, 1, 0, 10)
		postHotfixes(t, s, 2, 0, 10)
		advance(time.Minute)
		wantCommitted(t, s, 2, 10)
		if all := board.All(); len(all) != 1 || !strings.Contains(all[0].Detail, "001.db") {
			t.Errorf("conditions: %+v", all)
		}
		if _, err := s.Query(t.Context(), 1, hotfix("refused")); !errors.Is(err, ErrOpen) {
			t.Errorf("%v, want ErrOpen", err)
		}
		check.Must(t, os.Remove(s.path(1)))
		advance(maxRetry + tick)
		wantCommitted(t, s, 1, 10)
		if all := board.All(); len(all) != 0 || s.Status().Lost != 0 {
			t.Errorf("conditions: %+v, %+v", all, s.Status())
		}
	})
}

func TestPost_DiscardsForAnUnwritableFileWhenMemoryIsShort(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = 1000
		var log strings.Builder
		s := openStore(t, Options{QueueBytes: 256 << 10, Log: slog.New(slog.NewTextHandler(&log, nil))})
		breakFile(t, s)
		began := time.Now()
		for n := range rows {
			postHotfixes(t, s, 1, n, n+1)
			postHotfixes(t, s, 2, n, n+1)
		}
		if waited := time.Since(began); waited < graceTime || waited > graceTime+time.Second {
			t.Errorf("the sender waited %v", waited)
		}
		if err := s.Close(); err == nil && s.Status().Lost != rows {
			t.Error("Close doesn't report the loss")
		}
		wantCommitted(t, s, 2, rows)
		if got := s.Status(); got.Lost != rows || strings.Count(log.String(), "Discarding") != 1 {
			t.Errorf("%+v\n%s", got, &log)
		}
	})
}

// After a write failure, commands are kept for the whole graceTime, even if the same file
// has already failed long ago.
func TestPost_KeepsCommandsAfterAnOldFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const rows = 100 // enough rows to trigger an immediate write
		s := openStore(t, Options{QueueBytes: 256 << 10})
		breakFile(t, s)
		if err := s.Commit(t.Context(), 1); !errors.Is(err, ErrOpen) {
			t.Fatalf("%v, want ErrOpen", err)
		}
		advance(time.Hour)
		postHotfixes(t, s, 1, 0, rows)
		advance(graceTime / 2)
		check.Must(t, os.Remove(s.path(1)))
		advance(graceTime / 2)
		wantCommitted(t, s, 1, rows)
	})
}

func TestCommit_FullDiskLosesNothing(t *testing.T) {
	filelimit.Run(t, func(limit filelimit.Limit) {
		board := status.NewBoard()
		s := openStore(t, Options{Health: board})
		check.Must(t, addHotfix(t, s, 1, "0"))
		info, err := os.Stat(s.path(1))
		check.Must(t, err)
		limit(info.Size(), func() {
			// Also write through Query. Its change must be replayed after the rollback,
			// like the posted commands.
			_, err := s.Query(t.Context(), 1, hotfix("1"))
			check.Must(t, err)
			postHotfixes(t, s, 1, 2, 2000)
			if _, err := s.Exec(t.Context(), 1, hotfix("refused")); !sqlitedb.IsFull(err) || len(board.All()) != 1 {
				t.Errorf("%v, conditions %+v", err, board.All())
			}
		})
		if got := query(t, s, 1, inOrder); got != `[{"ordered":2000,"other":0}]` || len(board.All()) != 0 {
			t.Errorf("%s, conditions %+v", got, board.All())
		}
	})
}

func TestQuery_FileVanishesDuringTheTransaction(t *testing.T) {
	for name, change := range map[string]string{"after a write": hotfix("1"), "after a read": "sca query 1"} {
		t.Run(name, func(t *testing.T) {
			s := openStore(t, Options{})
			check.Must(t, addHotfix(t, s, 1, "0"))
			_, err := s.Query(t.Context(), 1, change)
			check.Must(t, err)
			check.Must(t, os.Remove(s.path(1)))
			for n := 1; n < 3; n++ {
				_, err = s.Query(t.Context(), 1, hotfix(strconv.Itoa(n)))
				check.Must(t, err)
			}
			check.Must(t, s.Close())
			wantCommitted(t, s, 1, 3)
		})
	}
}
