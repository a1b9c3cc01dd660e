package agenttable

import (
	"context"
	"crypto/sha1"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// testTime is the time of every command, unless a test says otherwise.
var testTime = time.Unix(1700000000, 0)

// testDB is an agent's database file with an open transaction.
type testDB struct {
	t    testing.TB
	conn *sqlitedb.Conn
}

func newFile(t testing.TB) *sqlitedb.DB {
	t.Helper()
	return newFileOf(t, Oldest)
}

func newFileOf(t testing.TB, version Version) *sqlitedb.DB {
	t.Helper()
	db, err := sqlitedb.Open(context.Background(), sqlitedb.Options{
		Path:  filepath.Join(t.TempDir(), "001.db"),
		Setup: func(c *sqlitedb.Conn) error { return Create(c, version) },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := db.Close(); err != nil {
			t.Error(err)
		}
	})
	return db
}

// inTransaction calls fn with a transaction on file.
func inTransaction(t testing.TB, file *sqlitedb.DB, fn func(db testDB)) {
	t.Helper()
	err := file.Write(context.Background(), func(c *sqlitedb.Conn) error {
		fn(testDB{t, c})
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}

// run returns the reply to a command. It also understands "sql STATEMENT".
func (db testDB) run(command string) string { return db.runAt(command, testTime) }

func (db testDB) runAt(command string, now time.Time) string {
	db.t.Helper()
	if statement, ok := strings.CutPrefix(command, "sql "); ok {
		return "ok [" + strings.Join(db.rows(statement), ",") + "]"
	}
	reply, err := Run(db.conn, db.version(), command, now)
	if err != nil {
		db.t.Errorf("%.200s: %v", command, err)
	}
	return reply
}

func (db testDB) version() (v Version) {
	db.t.Helper()
	err := sqlitedb.Select(db.conn, "SELECT value FROM metadata WHERE key = 'db_version'", func(row *sqlitedb.Stmt) error {
		v = Version(row.ColumnInt(0))
		return nil
	})
	if err != nil {
		db.t.Error(err)
	}
	return v
}

// rows returns each row of a statement as a JSON object.
func (db testDB) rows(statement string) (rows []string) {
	db.t.Helper()
	err := sqlitedb.SelectOnce(db.conn, statement, func(row *sqlitedb.Stmt) error {
		rows = append(rows, string(sqlitedb.AppendRow(nil, row)))
		return nil
	})
	if err != nil {
		db.t.Errorf("%s: %v", statement, err)
	}
	return rows
}

func sha1Hex(s string) string { return fmt.Sprintf("%x", sha1.Sum([]byte(s))) }
