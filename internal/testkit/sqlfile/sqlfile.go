// Package sqlfile creates and fills SQLite database files for tests.
package sqlfile

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/db/inventory"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// Read returns the statements of a script. Each must end with ";" at the end of a line.
func Read(t testing.TB, path string) []string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return strings.Split(strings.TrimSuffix(string(text), ";\n"), ";\n")
}

// Exec runs statements on a database file, which it creates if necessary.
func Exec(t testing.TB, path string, statements ...string) {
	t.Helper()
	db, err := sqlitedb.Open(t.Context(), sqlitedb.Options{Path: path, Rollback: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		t.Fatal(err)
	}
	err = db.Write(t.Context(), func(c *sqlitedb.Conn) error { return sqlitedb.ExecAll(c, statements...) })
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

// Agent creates a new per-agent database (NNN.db), runs the statements on it and returns
// the file's content.
func Agent(t testing.TB, statements ...string) []byte {
	t.Helper()
	dir := t.TempDir()
	store, err := inventory.Open(inventory.Options{Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	_, err = store.SQL(t.Context(), agent.Manager, "SELECT 1") // creates the file
	if err := errors.Join(err, store.Close()); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dir, "000.db")
	Exec(t, path, statements...)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content
}
