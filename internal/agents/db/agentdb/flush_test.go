package agentdb

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

// rowSyncStatus reads an agent's sync_status from its row without flushing first.
func rowSyncStatus(t *testing.T, s *Store, id agent.ID) (text string) {
	t.Helper()
	err := s.read(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT sync_status FROM agent WHERE id = ?1", func(st *sqlitedb.Stmt) error {
			text = st.ColumnText(0)
			return nil
		}, int64(id))
	})
	check.Must(t, err)
	return text
}

// startConfirmed returns a store with three agents that the master has confirmed. They
// are "synced" in memory, but their rows still say "syncreq".
func startConfirmed(t *testing.T, change ...func(*Options)) *Store {
	t.Helper()
	s := start(t, change...)
	s.journal.pause() // write keep-alives straight to the rows
	insert(t, s, 3)
	check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 3, "worker1", 1700000000, agent.Active)))
	for id := agent.ID(1); id <= 3; id++ {
		check.Must(t, s.UpdateKeepalive(t.Context(), id, "active", syncReq))
	}
	_, _, confirm := pendingIDs(t, s, 0)
	check.Must(t, confirm(t.Context()))
	if got := rowSyncStatus(t, s, 2); got != syncReq {
		t.Fatal("the row has", got, "before any flush")
	}
	return s
}

func TestSyncStatus_ReadersSeeCurrentValue(t *testing.T) {
	for name, read := range map[string]func(*Store) (Page, error){
		"row": func(s *Store) (Page, error) { return s.AgentInfo(t.Context(), 2) },
		"statement": func(s *Store) (Page, error) {
			return s.SQL(t.Context(), "SELECT Sync_Status FROM agent WHERE id = 2", false)
		},
		"all": func(s *Store) (Page, error) { return s.SQL(t.Context(), "SELECT * FROM agent WHERE id = 2", false) },
	} {
		t.Run(name, func(t *testing.T) {
			page, err := read(startConfirmed(t))
			if err != nil || !bytes.Contains(page.JSON, []byte(`"sync_status":"synced"`)) && !bytes.Contains(page.JSON, []byte(`"Sync_Status":"synced"`)) {
				t.Errorf("%s, %v", page.JSON, err)
			}
		})
	}
	s := startConfirmed(t)
	if page, err := s.SyncInfo(t.Context(), nil); err != nil || string(page.JSON) != "[]" {
		t.Errorf("reported again: %s, %v", page.JSON, err)
	}
}

func TestSyncStatus_FlushedByNextWrite(t *testing.T) {
	s := startConfirmed(t)
	check.Must(t, s.UpdateKeepalive(t.Context(), 2, "active", syncReq)) // the row hasn't been flushed, so it already says "syncreq"
	if r, _ := s.roster.get(2); !r.syncreq || r.syncDirty || rowSyncStatus(t, s, 2) != syncReq {
		t.Error(r)
	}
	check.Must(t, s.UpdateConnectionStatus(t.Context(), 1, "active", synced, 0))
	if r, _ := s.roster.get(1); r.syncreq || r.syncDirty || rowSyncStatus(t, s, 1) != synced {
		t.Error(r)
	}
	if n := s.roster.dirtyCount.Load(); n != 1 {
		t.Error(n, "records are dirty")
	}
	check.Must(t, s.DeleteAgent(t.Context(), 3))
	if n := s.roster.dirtyCount.Load(); n != 0 {
		t.Error(n, "records are dirty")
	}
	checkRoster(t, s)
}

func TestSyncStatus_FlushedByTimerAndClose(t *testing.T) {
	s := startConfirmed(t)
	check.Must(t, s.Close())
	s = startAt(t, s.o)
	if got := rowSyncStatus(t, s, 3); got != synced {
		t.Error("after Close the row has", got)
	}
	check.Must(t, s.ReportAll(t.Context(), "worker1"))
	if got := rowSyncStatus(t, s, 3); got != synced {
		t.Error("ReportAll wrote", got)
	}
	check.Must(t, s.Close())
	synctest.Test(t, func(t *testing.T) {
		s := startAt(t, s.o)
		if due, _, _ := pendingIDs(t, s, 0); len(due) != 3 {
			t.Error("waiting after ReportAll and a restart:", due)
		}
		_, _, confirm := pendingIDs(t, s, 0)
		check.Must(t, confirm(t.Context()))
		time.Sleep(flushDelay + time.Second) // instant, because synctest's clock is fake
		synctest.Wait()
		if n := s.roster.dirtyCount.Load(); n != 0 || rowSyncStatus(t, s, 3) != synced {
			t.Error(n, "records are dirty, and the row has", rowSyncStatus(t, s, 3))
		}
	})
}

func TestSyncStatus_SurvivesSQLWrite(t *testing.T) {
	s := startConfirmed(t, func(o *Options) { o.AllowWrites = true })
	if _, err := s.SQL(t.Context(), "UPDATE agent SET os_arch = 'x' WHERE id = 1", true); err != nil {
		t.Fatal(err)
	}
	if due, _, _ := pendingIDs(t, s, 0); len(due) != 0 {
		t.Error("reported again:", due)
	}
	checkRoster(t, s)
}

// An SQL statement sees the current last_keepalive no matter how it refers to the
// column. Only statements that read the column pause the keep-alive journal.
func TestSQL_SeesJournalledKeepalives(t *testing.T) {
	const first, later = 1990000000, 1990000001
	s := start(t, func(o *Options) { o.AllowWrites = true })
	insert(t, s, 2)
	for _, statement := range []string{
		"CREATE VIEW seen AS SELECT id, last_keepalive AS at, sync_status AS mark FROM agent",
		"CREATE TABLE times (id, last_keepalive)", "INSERT INTO times VALUES (2, 1990000001)",
	} {
		if _, err := s.SQL(t.Context(), statement, true); err != nil {
			t.Fatal(err)
		}
	}
	for _, tt := range []struct {
		statement, want string
		paused          bool
	}{
		{"SELECT id, last_keepalive AS at FROM agent WHERE id = 2", `[{"id":2,"at":1990000001}]`, true},
		{"SELECT a.\"LAST_KEEPALIVE\" AS at FROM agent a WHERE id = 2", `[{"at":1990000001}]`, true},
		{"SELECT [last_keepalive]+0 AS at FROM (SELECT agent.* FROM agent) WHERE id = 2", `[{"at":1990000001}]`, true},
		{"SELECT id FROM (SELECT * FROM agent WHERE id > 0 ORDER BY last_keepalive DESC LIMIT 1)", `[{"id":2}]`, true},
		{"SELECT id FROM agent WHERE id = 2 AND EXISTS (SELECT 1 FROM agent b WHERE b.last_keepalive = 1990000001)", `[{"id":2}]`, true},
		{"SELECT at FROM seen WHERE id = 2", `[{"at":1990000001}]`, true},
		{"SELECT count(at) AS n FROM seen WHERE id IN (SELECT id FROM seen WHERE at = 1990000001)", `[{"n":1}]`, true},
		{"SELECT id FROM agent NATURAL JOIN times", `[{"id":2}]`, true},
		{"SELECT id FROM agent JOIN times USING (id, last_keepalive)", `[{"id":2}]`, true},
		{"SELECT count(*) AS n FROM agent", `[{"n":3}]`, false},
		{"SELECT * FROM labels", `[]`, false},
		{"SELECT id, 'last_keepalive' AS x FROM agent WHERE id = 2", `[{"id":2,"x":"last_keepalive"}]`, false},
	} {
		for _, at := range []int64{first - 1, first} { // report twice: the second keep-alive goes to the journal table
			check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 2, "worker1", at, agent.Active)))
		}
		s.journal.pausedUntil.Store(0)
		check.Must(t, s.SetSyncInfo(t.Context(), fullReport(2, 2, "worker1", later, agent.Active)))
		if !s.journal.isBehind(2) {
			t.Fatal("the row is not behind")
		}
		page, err := s.SQL(t.Context(), tt.statement, false)
		if err != nil || string(page.JSON) != tt.want || s.journal.accepts(time.Now().Unix()) == tt.paused {
			t.Errorf("%s: %s, %v; rows are written at once: %v", tt.statement, page.JSON, err, !tt.paused)
		}
	}
}

// The store keeps working after a statement has dropped Testudo's own tables.
func TestSQL_DropsExtensionTables(t *testing.T) {
	s := startWithJournal(t, func(o *Options) { o.AllowWrites, o.Master = true, true })
	check.Must(t, s.FollowAgents(t.Context(), []NewAgent{{ID: 7, Name: "a"}}))
	for _, table := range []string{"t_keepalive", "t_foreseen", "t_silence"} {
		if _, err := s.SQL(t.Context(), "DROP TABLE "+table, true); err != nil {
			t.Error(err)
		}
	}
	for at := range int64(2) {
		check.Must(t, s.SetSyncInfo(t.Context(), fullReport(1, 3, "worker1", 1990000000+at, agent.Active)))
	}
	if s.journal.behind.Load() != 3 {
		t.Error(s.journal.behind.Load(), "rows are behind")
	}
	check.Must(t, s.FollowAgents(t.Context(), []NewAgent{{ID: 8, Name: "a"}}))
	checkRoster(t, s)
	checkCrashCopy(t, s)
}

func TestFlushDelayFor(t *testing.T) {
	for agents, want := range map[int]time.Duration{0: flushDelay, 1000: flushDelay, 10_000: 5 * time.Minute, 1_000_000: flushDelay} {
		if got := flushDelayFor(agents); got != want {
			t.Errorf("%d agents: %v, want %v", agents, got, want)
		}
	}
}
