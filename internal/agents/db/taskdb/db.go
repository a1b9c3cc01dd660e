// Package taskdb manages queue/tasks/tasks.db, in which the master tracks the
// upgrades of agents (docs/internals/agentdb.md#the-actor-task).
//
// Requests are rare, so each one opens the file, creating it if necessary, and commits
// and closes it before it returns.
package taskdb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"testudo/internal/platform/sqlitedb"
)

var (
	// ErrOpen is returned when the file can't be opened or created.
	ErrOpen = errors.New("task database cannot be opened")

	// ErrWriteRefused is returned by SQL for a statement that would write without
	// permission.
	ErrWriteRefused = errors.New("statement would write, which the configuration does not allow")
)

// DB is the task database. It is safe for concurrent use.
type DB struct {
	path string
	turn chan struct{} // holds a token while a request has the file open

	agents atomic.Pointer[map[int32]bool] // the agents that may have tasks; nil if unknown
}

// New returns the database at path. It doesn't touch the file. If path is empty, every
// request returns ErrOpen.
func New(path string) *DB { return &DB{path: path, turn: make(chan struct{}, 1)} }

// Exists reports whether the database file exists. The file isn't created until a request
// needs it.
func (db *DB) Exists() bool {
	_, err := os.Stat(db.path)
	return err == nil
}

// createTables creates Wazuh's tables in a file that lacks them.
func createTables(c *sqlitedb.Conn) error {
	tables, err := sqlitedb.Tables(c)
	if err != nil || slices.Contains(tables, "TASKS") {
		return err
	}
	return sqlitedb.ExecAll(c,
		`CREATE TABLE TASKS (
  TASK_ID INTEGER PRIMARY KEY AUTOINCREMENT, AGENT_ID INT NOT NULL, NODE TEXT NOT NULL, MODULE TEXT NOT NULL,
  COMMAND TEXT NOT NULL, CREATE_TIME INTEGER NOT NULL, LAST_UPDATE_TIME INTEGER, STATUS TEXT NOT NULL,
  ERROR_MESSAGE TEXT DEFAULT NULL)`,
		`CREATE INDEX IN_TASK_AGENT ON TASKS (AGENT_ID)`,
		`CREATE INDEX IN_TASK_STATUS ON TASKS (STATUS)`,
		`CREATE TABLE METADATA (key TEXT PRIMARY KEY, value TEXT)`,
		`INSERT INTO METADATA VALUES ('db_version', '1')`)
}

// withFile calls fn with the open file.
func (db *DB) withFile(ctx context.Context, fn func(*sqlitedb.DB) error) error {
	if db.path == "" {
		return ErrOpen
	}
	select {
	case db.turn <- struct{}{}:
		defer func() { <-db.turn }()
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	if err := sqlitedb.MakeDir(filepath.Dir(db.path)); err != nil {
		return fmt.Errorf("%w: %w; run 'testudo init --force' as root", ErrOpen, err)
	}
	file, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: db.path, Readers: 1, Setup: createTables})
	if err != nil {
		return fmt.Errorf("%w: %w", ErrOpen, err)
	}
	err = fn(file)
	closeErr := file.Close()
	if err == nil {
		return closeErr
	}
	return err
}

// write calls fn in a transaction.
func (db *DB) write(ctx context.Context, fn func(*sqlitedb.Conn) error) error {
	return db.withFile(ctx, func(file *sqlitedb.DB) error { return file.Write(ctx, fn) })
}

// SQL runs the first statement in the text and returns its rows as a JSON array. It
// stops adding rows once the array exceeds limit bytes. Unless mayWrite is true, it
// returns ErrWriteRefused for a statement that writes.
func (db *DB) SQL(ctx context.Context, statement string, limit int, mayWrite bool) (rows []byte, err error) {
	run := func(c *sqlitedb.Conn) (err error) {
		rows, err = sqlitedb.SelectJSON(c, statement, limit)
		return err
	}
	err = db.withFile(ctx, func(file *sqlitedb.DB) error {
		switch err := file.Read(ctx, run); {
		case !errors.Is(err, sqlitedb.ErrReadOnly):
			return err
		case !mayWrite:
			return ErrWriteRefused
		}
		return file.Write(ctx, run)
	})
	return rows, err
}
