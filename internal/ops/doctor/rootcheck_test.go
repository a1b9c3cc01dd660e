package doctor

import (
	"errors"
	"os"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
)

func TestExamine_AgentsOutsideTheDefaultGroup(t *testing.T) {
	b := newHome(t, nil)
	path := b.path(layout.GlobalDB)
	store, err := agentdb.Open(t.Context(), agentdb.Options{Path: path, Master: true})
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(store.Close(), os.Mkdir(b.path("etc/shared/db"), 0o770)); err != nil {
		t.Fatal(err)
	}
	b.write("etc/shared/db/rootkit_files.txt", "")
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: path, Rollback: true, Setup: func(*sqlitedb.Conn) error { return nil }})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Write(t.Context(), func(c *sqlitedb.Conn) error {
		return sqlitedb.Exec(c, `INSERT INTO agent (id, name, "group", date_add)
			VALUES (1, 'both', 'web,default', 1), (2, 'lonely', 'web', 1), (3, 'copied', 'db', 1), (4, 'new', NULL, 1)`)
	})
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
	wantFinding(t, Examine(t.Context(), b.dir), "rootcheck", Warning, `: 1, such as "lonely"`, "group default")
}
