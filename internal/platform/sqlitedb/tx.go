package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"unsafe"

	"modernc.org/libc"
	lib "modernc.org/sqlite/lib"
)

// Tx is a write transaction that stays open between calls, so that many small changes
// share one commit. Its statements can't be interrupted, and each waits at most
// Options.BusyTimeout for another process. Only one goroutine may use it at a time.
type Tx struct {
	db     *DB
	c      *Conn
	handle uintptr
	tls    *libc.TLS
}

// Begin starts a transaction on the write connection. The caller must end it with
// Commit or Rollback; until then, other writes and Close wait.
func (db *DB) Begin(ctx context.Context) (*Tx, error) {
	c, err := db.takeWriter(ctx)
	if err != nil {
		return nil, err
	}
	handle, err := handleOf(c)
	if err != nil {
		db.returnWriter(c)
		return nil, err
	}
	tx := &Tx{db: db, c: c, handle: handle, tls: libc.NewTLS()}
	c.SetBusyTimeout(db.o.BusyTimeout)
	if err := Exec(c, "BEGIN IMMEDIATE"); err != nil {
		return nil, errors.Join(classify(ctx, err), tx.Rollback())
	}
	return tx, nil
}

// Do calls fn with the transaction's connection, which fn must not retain.
func (tx *Tx) Do(fn func(*Conn) error) error { return classify(context.Background(), fn(tx.c)) }

// Active reports whether the transaction is still open. SQLite rolls it back after some
// errors; the caller must call Rollback all the same.
func (tx *Tx) Active() bool { return !tx.c.AutocommitEnabled() }

// CacheBytes returns the size of the pages that the transaction keeps in memory. They
// are freed when it ends.
func (tx *Tx) CacheBytes() int {
	// Allocate C memory for SQLite's two results, the current and the highest value. They
	// can't be on Go's stack, which may move.
	const intSize = int(unsafe.Sizeof(int32(0)))
	values := tx.tls.Alloc(2 * intSize)
	defer tx.tls.Free(2 * intSize)
	lib.Xsqlite3_db_status(tx.tls, tx.handle, lib.SQLITE_DBSTATUS_CACHE_USED, values, values+uintptr(intSize), 0)
	return int(libc.AtomicLoadPInt32(values))
}

// Commit ends the transaction and keeps its changes. After an error, they are rolled
// back.
func (tx *Tx) Commit() error {
	err := tx.Do(func(c *Conn) error { return Exec(c, "COMMIT") })
	if err != nil {
		err = fmt.Errorf("commit: %w", err)
	}
	return errors.Join(err, tx.Rollback()) // call Rollback even after a successful commit, to release the connection
}

// Rollback ends the transaction and discards its changes.
func (tx *Tx) Rollback() (err error) {
	if tx.Active() {
		err = ExecAll(tx.c, "ROLLBACK")
	}
	lib.Xsqlite3_db_release_memory(tx.tls, tx.handle)
	tx.tls.Close()
	tx.c.SetBlockOnBusy()
	tx.db.returnWriter(tx.c)
	return err
}
