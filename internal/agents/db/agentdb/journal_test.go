package agentdb

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// openCrashCopy opens a copy of the database file and its write-ahead log, as a killed
// process would leave them. No write may be in progress.
func openCrashCopy(t testing.TB, s *Store) *Store {
	t.Helper()
	path := filepath.Join(t.TempDir(), "global.db")
	for _, suffix := range []string{"", "-wal"} {
		data, err := os.ReadFile(s.o.Path + suffix)
		if err == nil {
			err = os.WriteFile(path+suffix, data, 0o600)
		}
		check.Must(t, err)
	}
	return startAt(t, Options{Path: path})
}

// checkCrashCopy checks what a restart after a crash would find. Each agent's last
// keep-alive and status must survive. Only changes of sync_status that haven't been
// written to the agent's row may be lost.
func checkCrashCopy(t testing.TB, s *Store) {
	t.Helper()
	reopened := openCrashCopy(t, s)
	checkRoster(t, reopened)
	for p := range s.roster.after(beforeAll) {
		want := *p
		got, ok := reopened.roster.get(want.id)
		if !ok || got.keepalive != want.keepalive || got.status != want.status || got.syncreq != (want.syncreq != want.syncDirty) {
			t.Errorf("a crash turns %+v into %+v", want, got)
		}
	}
}

// startWithJournal returns a store with three agents whose latest keep-alives are only
// in the journal.
func startWithJournal(t *testing.T, change ...func(*Options)) *Store {
	t.Helper()
	s := start(t, change...)
	insert(t, s, 3)
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 3, "worker1", 1650000000, agent.Active)))
	for id := agent.ID(1); id <= 3; id++ {
		check.Must(t, s.UpdateKeepalive(t.Context(), id, "active", syncReq))
	}
	if got := rowKeepalive(t, s, 2); got != 1650000000 || s.journal.behind.Load() != 3 {
		t.Fatalf("the row has %d before any flush, %d rows are behind", got, s.journal.behind.Load())
	}
	return s
}

// rowKeepalive reads an agent's last_keepalive from its row without flushing first.
func rowKeepalive(t *testing.T, s *Store, id agent.ID) (at int64) {
	t.Helper()
	check.Must(t, s.read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT last_keepalive FROM agent WHERE id = ?1", func(st *sqlitedb.Stmt) error {
			at = st.ColumnInt64(0)
			return nil
		}, int64(id))
	}))
	return at
}

func TestJournal_ReadersSeeCurrentKeepalive(t *testing.T) {
	sql := func(statement string) func(*Store) ([]byte, error) {
		return func(s *Store) ([]byte, error) {
			page, err := s.SQL(t.Context(), statement, false)
			return page.JSON, err
		}
	}
	for name, read := range map[string]func(*Store) ([]byte, error){
		"row": func(s *Store) ([]byte, error) {
			page, err := s.AgentInfo(t.Context(), 2)
			return page.JSON, err
		},
		"statement": sql("SELECT Last_Keepalive FROM agent WHERE id = 2"),
		"all":       sql("SELECT * FROM agent WHERE id = 2"),
		"condition": sql("SELECT id, name FROM agent WHERE id = 2 AND last_keepalive > 1650000000"),
		"query": func(s *Store) (text []byte, err error) {
			err = s.Query(t.Context(), "SELECT id, name, last_keepalive FROM agent WHERE id = 2", nil, func(st *sqlitedb.Stmt) error {
				text = fmt.Appendf(nil, "of agent %d: %d", st.ColumnInt64(0), st.ColumnInt64(2))
				return nil
			})
			return text, err
		},
		"SyncInfo page": func(s *Store) ([]byte, error) {
			page, err := s.SyncInfo(t.Context(), nil)
			return page.JSON, err
		},
		"report": func(s *Store) ([]byte, error) {
			chunks, _, _, err := s.PendingInfo(t.Context(), 0)
			return bytes.Join(chunks, nil), err
		},
		"report of whole rows": func(s *Store) ([]byte, error) {
			chunks, _, _, err := s.PendingWhole(t.Context(), 0, 10)
			return bytes.Join(chunks, nil), err
		},
	} {
		t.Run(name, func(t *testing.T) {
			text, err := read(startWithJournal(t))
			if err != nil || bytes.Contains(text, []byte("1650000000")) || len(text) < 10 {
				t.Errorf("%s, %v", text, err)
			}
		})
	}
}

func TestJournal_IsFlushed(t *testing.T) {
	behind := startWithJournal(t)
	checkRoster(t, behind)
	checkCrashCopy(t, behind)
	check.Must(t, behind.Close())
	s := startAt(t, behind.o)
	if got := rowKeepalive(t, s, 3); got <= 1650000000 {
		t.Error("after Close the row has", got)
	}
	check.Must(t, s.Close())
	synctest.Test(t, func(t *testing.T) {
		s := startAt(t, behind.o)
		// synctest's clock starts in 2000. Set an earlier keep-alive first, so that the
		// next one counts as newer and goes to the journal.
		check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 1, "worker1", 1, agent.Active)))
		check.Must(t, s.UpdateKeepalive(t.Context(), 1, "active", syncReq))
		if n := s.journal.behind.Load(); n != 1 {
			t.Fatal(n, "rows are behind")
		}
		time.Sleep(flushDelay + time.Second)
		synctest.Wait()
		want, _ := s.roster.get(1)
		if got := rowKeepalive(t, s, 1); got != want.keepalive || s.journal.behind.Load() != 0 {
			t.Error("after flushDelay the row has", got)
		}
		if left := dump(t, s, "SELECT * FROM t_keepalive"); left != "[]" || len(s.journal.agents) != 0 || s.journal.idCount != 0 {
			t.Errorf("the journal still has %s, %v, %d", left, s.journal.agents, s.journal.idCount)
		}
	})
}

// If an agent is written again after a keep-alive, replaying the journal after a crash
// must not undo that write.
func TestJournal_LaterWritesWin(t *testing.T) {
	for name, write := range map[string]func(context.Context, *Store) error{
		"status": func(ctx context.Context, s *Store) error {
			return s.UpdateConnectionStatus(ctx, 2, "pending", synced, 0)
		},
		"report": func(ctx context.Context, s *Store) error {
			return s.SetSyncInfo(ctx, fullReport(2, 2, "worker1", 1600000000, agent.Active))
		},
		"id reused": func(ctx context.Context, s *Store) error {
			if err := s.DeleteAgent(ctx, 2); err != nil {
				return err
			}
			return s.InsertAgent(ctx, NewAgent{ID: 2, Name: "new"})
		},
		"statement": func(ctx context.Context, s *Store) error {
			_, err := s.SQL(ctx, "UPDATE agent SET last_keepalive = 1600000000 WHERE id = 2", true)
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := startWithJournal(t, func(o *Options) { o.AllowWrites = true })
			check.Must(t, write(t.Context(), s))
			checkRoster(t, s)
			checkCrashCopy(t, s)
		})
	}
}

// If another program writes a newer keep-alive between our crash and our restart,
// replaying the journal must not overwrite it.
func TestJournal_AnotherProgramInBetween(t *testing.T) {
	s := startWithJournal(t)
	now, _ := s.roster.get(1)
	check.Must(t, s.write(t.Context(), false, func(t *tx) error {
		return t.exec("UPDATE agent SET last_keepalive = ?1 WHERE id = 1", now.keepalive+5)
	}))
	reopened := openCrashCopy(t, s)
	for id, want := range map[agent.ID]int64{1: now.keepalive + 5, 2: rowKeepalive(t, reopened, 3)} {
		if r, _ := reopened.roster.get(id); r.keepalive != want || want <= 1650000000 {
			t.Errorf("agent %d was heard at %d instead of %d", id, r.keepalive, want)
		}
	}
}

func TestJournal_Pauses(t *testing.T) {
	s := startWithJournal(t)
	if _, err := s.SQL(t.Context(), "SELECT count(*) FROM agent", false); err != nil || !s.journal.accepts(time.Now().Unix()) {
		t.Error("a count paused the journal", err)
	}
	if _, err := s.SQL(t.Context(), "SELECT max(last_keepalive) FROM agent", false); err != nil || s.journal.accepts(time.Now().Unix()) {
		t.Error("reading last_keepalive did not pause the journal", err)
	}
	if n := s.journal.behind.Load(); n != 0 {
		t.Error(n, "rows are behind")
	}
	if !s.journal.accepts(time.Now().Unix() - 3600) {
		t.Error("setting the clock back prolonged the pause")
	}
}

// While the keep-alive journal is full, keep-alives are written straight to the agents'
// rows. They go to the journal again after a flush has made room in it.
func TestJournal_IsBounded(t *testing.T) {
	s := start(t)
	insert(t, s, 2)
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "worker1", 1700000000, agent.Active)))
	check.Must(t, s.UpdateKeepalive(t.Context(), 1, "active", synced))
	check.Must(t, s.runExclusive(t.Context(), func(context.Context) error {
		s.journal.idCount = maxJournalIDs
		return nil
	}))
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "worker1", 1700000000, agent.Active)))
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "worker1", 1700000001, agent.Active)))
	if got := rowKeepalive(t, s, 2); got != 1700000001 {
		t.Error("the row has", got)
	}
	check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.flushJournalBatch() }))
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "worker1", 1700000002, agent.Active)))
	if got := rowKeepalive(t, s, 2); got != 1700000001 || s.journal.idCount != 2 {
		t.Errorf("the row has %d, the journal has %d ids", got, s.journal.idCount)
	}
	checkRoster(t, s)
}

// A flush copies keep-alives from the journal table to the agents' rows. If it fails
// partway, as on a full disk, the keep-alives not yet copied stay in the journal.
func TestJournal_FailedFlush(t *testing.T) {
	s := start(t)
	const n = batchSize + 100
	insert(t, s, n)
	for at := range int64(2) {
		check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, n, "worker1", 1700000000+at, agent.Active)))
	}
	set := func(statement string) {
		check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.exec(statement) }))
	}
	set("CREATE TEMP TRIGGER no BEFORE UPDATE ON agent WHEN old.id = 2 BEGIN SELECT raise(ABORT, 'no room'); END")
	for range 3 {
		if err := s.write(t.Context(), false, func(t *tx) error { return t.flushJournalBatch() }); err == nil {
			t.Error("the row was written")
		}
	}
	checkCrashCopy(t, s)
	set("DROP TRIGGER no")
	set("CREATE TEMP TRIGGER no BEFORE DELETE ON t_keepalive BEGIN SELECT raise(ABORT, 'no room'); END")
	for range 2 {
		_ = s.write(t.Context(), false, func(t *tx) error { return t.flushJournalBatch() })
	}
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, n, "worker1", 1600000000, agent.Active)))
	checkCrashCopy(t, s)
	set("DROP TRIGGER no")
}

// A failed flush is retried after flushDelay, not at once.
func TestJournal_RetriesFlushLater(t *testing.T) {
	logged := make(logLines, 100)
	home := startAt(t, Options{Path: filepath.Join(t.TempDir(), "global.db")})
	check.Must(t, home.Close())
	synctest.Test(t, func(t *testing.T) {
		s := startAt(t, Options{Path: home.o.Path, Log: slog.New(logged)})
		insert(t, s, 1)
		for at := range int64(2) {
			check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 1, "worker1", 1+at, agent.Active)))
		}
		set := func(statement string) {
			check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.exec(statement) }))
		}
		set("CREATE TABLE tries (n)")
		// raise(FAIL) keeps the trigger's insert, so the table counts the attempts.
		set("CREATE TRIGGER no BEFORE UPDATE ON agent BEGIN INSERT INTO tries VALUES (1); SELECT raise(FAIL, 'no room'); END")
		time.Sleep(4*flushDelay + time.Second)
		synctest.Wait()
		set("DROP TRIGGER no")
		if got := dump(t, s, "SELECT count(*) AS n FROM tries"); got != `[{"n":4}]` || len(logged) != 1 {
			t.Errorf("tried %s, logged %d times", got, len(logged))
		}
	})
}

// Another program may give the id of a removed agent to a new agent. Replaying the
// journal must not apply the removed agent's keep-alive to the new one.
func TestJournal_ReusedID(t *testing.T) {
	const put = "INSERT INTO agent (id, name, date_add) VALUES (2, 'new', 1)"
	for name, ours := range map[string]bool{"removed by another": false, "removed by us": true} {
		t.Run(name, func(t *testing.T) {
			s := startWithJournal(t)
			if ours {
				check.Must(t, s.DeleteAgent(t.Context(), 2))
			}
			check.Must(t, s.write(t.Context(), false, func(t *tx) error {
				return errors.Join(t.exec("DELETE FROM agent WHERE id = 2"), t.exec(put))
			}))
			if r, _ := openCrashCopy(t, s).roster.get(2); r.name != "new" || r.keepalive != nullTime {
				t.Errorf("it was heard at %d: %+v", r.keepalive, r)
			}
		})
	}
}

// A backup succeeds even if the rows can't be flushed, and includes the journal.
func TestJournal_InABackup(t *testing.T) {
	s := startWithJournal(t, func(o *Options) { o.Backups.Dir = t.TempDir() })
	want, _ := s.roster.get(2)
	set := func(statement string) {
		check.Must(t, s.write(t.Context(), false, func(t *tx) error { return t.exec(statement) }))
	}
	set("CREATE TEMP TRIGGER no BEFORE UPDATE ON agent BEGIN SELECT raise(ABORT, 'no room'); END")
	path, err := s.Backup(t.Context())
	check.Must(t, err)
	set("DROP TRIGGER no")
	check.Must(t, s.UpdateKeepalive(t.Context(), 3, "active", synced))
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 3, "worker1", 1990000000, agent.Active)))
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 3, "worker1", 1990000001, agent.Active)))
	check.Must(t, s.Restore(t.Context(), filepath.Base(path), false))
	if got := rowKeepalive(t, s, 2); got != want.keepalive || s.journal.behind.Load() != 0 {
		t.Error("the row has", got)
	}
	checkRoster(t, s)
	checkCrashCopy(t, s)
}

// Malformed journal entries don't prevent opening the file.
func TestJournal_MalformedEntries(t *testing.T) {
	s := startWithJournal(t)
	check.Must(t, s.write(t.Context(), false, func(t *tx) error {
		return t.exec("INSERT INTO t_keepalive VALUES (99, 1800000000, 'odd', '1,,a'), (100, 'then', '', '')")
	}))
	reopened := openCrashCopy(t, s)
	if r, _ := reopened.roster.get(1); r.keepalive < 1800000000-1 {
		t.Error("heard at", r.keepalive)
	}
	checkRoster(t, reopened)
}
