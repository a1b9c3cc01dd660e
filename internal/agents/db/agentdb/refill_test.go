package agentdb

import (
	"os"
	"testing"

	"testudo/internal/platform/sqlitedb"
)

func TestRefill_AfterTruncation(t *testing.T) {
	for _, backup := range []bool{false, true} {
		s := startHome(t, BackupOptions{})
		addAgent(t, s, 1, "removed")
		addAgent(t, s, 2, "early")
		if backup {
			_, err := s.Backup(t.Context())
			must(t, err)
		}
		must(t, s.DeleteAgent(t.Context(), 1))
		addAgent(t, s, 3, "late")
		must(t, s.InsertGroup(t.Context(), "web"))
		must(t, s.SetGroups(t.Context(), GroupChange{Mode: GroupsOverride, Sync: syncReq, Data: []AgentGroups{{ID: 3, Groups: []string{"web"}}}}))
		must(t, s.UpdateKeepalive(t.Context(), 2, "active", syncReq))
		must(t, os.Mkdir(s.homePath("etc"), 0o750))
		must(t, os.WriteFile(s.homePath("etc/client.keys"), []byte("003 late any abc\n"), 0o600))
		want := dump(t, s, selectRecord)

		must(t, s.db.Load().WriteWithoutTx(t.Context(), func(c *sqlitedb.Conn) error {
			must(t, os.Truncate(s.o.Path, 0))
			must(t, os.Truncate(s.o.Path+"-wal", 0))
			return sqlitedb.ExecAll(c, "PRAGMA shrink_memory") // empty the page cache, as if the file were too large for it
		}))
		must(t, s.Close())

		s = startAt(t, s.o)
		wantRows(t, s, selectRecord, want)
		wantRows(t, s, "SELECT internal_key k FROM agent JOIN belongs ON id = id_agent", `[{"k":"abc"}]`)
		checkNoTempDirs(t, s)
	}
}
