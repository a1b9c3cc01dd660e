package agentdb

import (
	"os"
	"testing"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/testkit/check"
)

func TestRefill_AfterTruncation(t *testing.T) {
	for _, backup := range []bool{false, true} {
		s := startHome(t, BackupOptions{})
		addAgent(t, s, 1, "removed")
		addAgent(t, s, 2, "early")
		if backup {
			_, err := s.Backup(t.Context())
			check.Must(t, err)
		}
		check.Must(t, s.DeleteAgent(t.Context(), 1))
		addAgent(t, s, 3, "late")
		check.Must(t, s.SetKey(t.Context(), agent.Key{ID: 3, Address: "any", Secret: agent.NewSecret("abc")}))
		check.Must(t, s.InsertGroup(t.Context(), "web"))
		check.Must(t, s.SetGroups(t.Context(), GroupChange{Mode: GroupsOverride, Sync: syncReq, Data: []AgentGroups{{ID: 3, Groups: []string{"web"}}}}))
		check.Must(t, s.UpdateKeepalive(t.Context(), 2, "active", syncReq))
		check.Must(t, os.Mkdir(s.homePath("etc"), 0o750))
		check.Must(t, os.WriteFile(s.homePath("etc/client.keys"), []byte("003 late any abc\n"), 0o600))
		want := dump(t, s, selectRecord)

		check.Must(t, s.db.Load().WriteWithoutTx(t.Context(), func(c *sqlitedb.Conn) error {
			check.Must(t, os.Truncate(s.o.Path, 0))
			check.Must(t, os.Truncate(s.o.Path+"-wal", 0))
			return sqlitedb.ExecAll(c, "PRAGMA shrink_memory") // empty the page cache, as if the file were too large for it
		}))
		check.Must(t, s.Close())

		s = startAt(t, s.o)
		wantRows(t, s, selectRecord, want)
		wantRows(t, s, "SELECT internal_key k FROM agent JOIN belongs ON id = id_agent", `[{"k":"abc"}]`)
		checkNoTempDirs(t, s)
	}
}
