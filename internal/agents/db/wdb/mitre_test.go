package wdb

import (
	"context"
	"path/filepath"
	"testing"

	"testudo/internal/platform/sqlitedb"
)

func TestServer_Mitre(t *testing.T) {
	path := ""
	w := newWorld(t, Options{Mitre: func() string { return path }})
	w.want("mitre sql SELECT name FROM tactic", "err Couldn't open DB mitre")
	path = filepath.Join(t.TempDir(), "mitre.db")
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: path, Rollback: true, Setup: func(c *sqlitedb.Conn) error {
		if err := sqlitedb.Exec(c, "CREATE TABLE tactic(id TEXT PRIMARY KEY, name TEXT)"); err != nil {
			return err
		}
		return sqlitedb.Exec(c, "INSERT INTO tactic VALUES('a', 'Impact')")
	}})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	for request, want := range map[string]string{
		"mitre sql SELECT name FROM tactic":              `ok [{"name":"Impact"}]`,
		"mitre sql SELECT name FROM tactic WHERE id='b'": `ok []`,
		"mitre sql SELECT x FROM tactic":                 `err Cannot execute Mitre database query; no such column: x`,
		"mitre sql DELETE FROM tactic":                   `err Cannot execute Mitre database query; the data is only read`,
		"mitre get x":                                    `err Invalid DB query syntax, near 'get'`,
	} {
		w.want(request, want)
	}
	const request, want = "mitre sql SELECT name FROM tactic", `ok [{"name":"Impact"}]`
	for name, query := range map[string]func(context.Context, string) (string, error){"client": w.client.Query, "server": w.server.Query} {
		if got, err := query(t.Context(), request); got != want || err != nil {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
	if _, err := w.client.Query(t.Context(), "mitre get x"); err == nil {
		t.Error("a refusal returned no error")
	}
}
