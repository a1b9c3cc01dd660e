package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"sync"
	"sync/atomic"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"testudo/internal/platform/diskwatch"
)

// DB is an open database. It is safe for concurrent use.
type DB struct {
	o         Options
	immutable bool // open connections with SQLite's immutable=1; see openSnapshot

	// closing is cancelled when Close begins, which interrupts all reads and writes.
	closing context.Context
	stop    context.CancelFunc
	closed  sync.Once
	err     error // result of Close

	writer  chan *Conn  // holds the write connection while it is idle
	level   Synchronous // the write connection's durability setting; only the holder of that connection may use it
	readers chan *Conn  // pool of read connections; a nil entry hasn't been opened yet

	gate diskwatch.Gate // see awaitDisk

	protector atomic.Pointer[protector] // nil unless Protect was called
	watching  sync.WaitGroup
}

func newDB(o Options) *DB {
	db := &DB{o: o, writer: make(chan *Conn, 1), readers: make(chan *Conn, o.Readers)}
	db.closing, db.stop = context.WithCancel(context.Background())
	for range o.Readers {
		db.readers <- nil
	}
	return db
}

// Path returns the path of the database file.
func (db *DB) Path() string { return db.o.Path }

// Close interrupts running operations, waits for them and closes the connections. The
// last process to close a database checkpoints its log. Later calls return the result
// of the first.
func (db *DB) Close() error {
	db.closed.Do(func() {
		db.stop()
		var writer *Conn
		var unsaved error
		if !db.o.ReadOnly {
			writer = <-db.writer
		}
		db.watching.Wait()
		if p := db.protector.Load(); p != nil {
			writer, unsaved = db.repair(p, writer)
			p.Health.Clear(db.condition())
			defer p.files.Load().close()
		}
		errs := []error{unsaved}
		// Close the readers first: the last connection checkpoints the log, and only
		// the writer is allowed to.
		for range cap(db.readers) {
			if c := <-db.readers; c != nil {
				errs = append(errs, c.Close())
			}
		}
		if writer != nil {
			if db.o.Rollback && unsaved == nil {
				leaveWAL(writer)
			}
			errs = append(errs, writer.Close())
		}
		if err := errors.Join(errs...); err != nil {
			db.err = fmt.Errorf("close database %s: %w", db.o.Path, err)
		}
	})
	return db.err
}

// Read waits for a free read-only connection and calls fn with it. fn sees a consistent
// snapshot of the database and must not retain the connection.
func (db *DB) Read(ctx context.Context, fn func(*Conn) error) error {
	ctx, done := db.scope(ctx)
	defer done()
	c, err := db.takeReader(ctx)
	for errors.Is(err, errJustVanished) { // retry: takeReader then either rebuilds the file or fails differently
		c, err = db.takeReader(ctx)
	}
	if err != nil {
		return err
	}
	defer func() { db.readers <- c }()
	db.awaitDisk()
	return db.transact(ctx, c, "BEGIN", fn)
}

// takeReader returns a read connection, which the caller must send back to db.readers.
func (db *DB) takeReader(ctx context.Context) (c *Conn, err error) {
	filesErr := db.checkFiles(ctx)
	select {
	case c = <-db.readers:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	switch {
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case c != nil: // ignore filesErr: an open connection works even on deleted files
	case filesErr != nil:
		err = filesErr
	default:
		c, err = db.openCheckedReader()
	}
	if err != nil {
		db.readers <- c
		return nil, classify(ctx, err)
	}
	return c, nil
}

// Write calls fn in a transaction on the write connection. It commits if fn returns nil
// and rolls back otherwise. Writes run one at a time. If another process holds the lock
// for Options.BusyTimeout, Write returns ErrBusy. fn must not retain the connection or
// end the transaction.
func (db *DB) Write(ctx context.Context, fn func(*Conn) error) error {
	return db.WriteSync(ctx, db.o.Synchronous, fn)
}

// WriteSync is like Write, but commits with the given durability level instead of
// Options.Synchronous.
func (db *DB) WriteSync(ctx context.Context, level Synchronous, fn func(*Conn) error) error {
	return db.WriteThen(ctx, level, fn, func(*Conn) {})
}

// WriteThen is like WriteSync, but also calls the function committed after a successful
// commit, before any other write or Protection.Refill can run. That function may use
// the connection passed to it, but must not call the DB's methods.
func (db *DB) WriteThen(ctx context.Context, level Synchronous, fn func(*Conn) error, committed func(*Conn)) error {
	return db.withWriter(ctx, func(ctx context.Context, c *Conn) error {
		if level != db.level {
			if err := pragma(c, "synchronous", level.pragma()); err != nil {
				return classify(ctx, err)
			}
			db.level = level
		}
		err := db.transact(ctx, c, "BEGIN IMMEDIATE", fn)
		if err == nil {
			committed(c)
		}
		return err
	})
}

// WriteExclusive is like Write, but takes an exclusive lock before calling fn. If the
// database has a rollback journal, other processes can't read it until the commit.
func (db *DB) WriteExclusive(ctx context.Context, fn func(*Conn) error) error {
	return db.withWriter(ctx, func(ctx context.Context, c *Conn) error { return db.transact(ctx, c, "BEGIN EXCLUSIVE", fn) })
}

// WriteWithoutTx calls fn with the write connection outside a transaction, for
// statements such as VACUUM. Other writes wait meanwhile. fn must not retain the
// connection or leave a transaction open.
func (db *DB) WriteWithoutTx(ctx context.Context, fn func(*Conn) error) error {
	return db.withWriter(ctx, func(ctx context.Context, c *Conn) (err error) {
		defer func() {
			c.SetInterrupt(nil)
			if !c.AutocommitEnabled() {
				err = errors.Join(err, sqlitex.ExecuteTransient(c, "ROLLBACK", nil))
			}
		}()
		c.SetInterrupt(ctx.Done())
		return classify(ctx, fn(c))
	})
}

// withWriter acquires the write connection and calls fn with it.
func (db *DB) withWriter(ctx context.Context, fn func(context.Context, *Conn) error) error {
	ctx, done := db.scope(ctx)
	defer done()
	c, err := db.takeWriter(ctx)
	if err != nil {
		return err
	}
	defer db.returnWriter(c)
	return fn(ctx, c)
}

// takeWriter waits for the write connection, and rebuilds the files if necessary. The
// caller must pass the connection to returnWriter.
func (db *DB) takeWriter(ctx context.Context) (c *Conn, err error) {
	if db.o.ReadOnly {
		return nil, ErrReadOnly
	}
	select {
	case c = <-db.writer:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	case <-db.closing.Done():
		return nil, ErrClosed
	}
	db.awaitDisk()
	err = context.Cause(ctx)
	if p := db.protector.Load(); p != nil && err == nil {
		c, err = db.repair(p, c)
	}
	if err != nil {
		db.writer <- c
		return nil, err
	}
	return c, nil
}

func (db *DB) returnWriter(c *Conn) {
	if p := db.protector.Load(); p != nil {
		p.files.Store(p.files.Load().afterWrite(db.o.LogPages))
	}
	db.writer <- c
}

// scope returns a context that ends with ctx or when the database is closed.
func (db *DB) scope(ctx context.Context) (context.Context, func()) {
	ctx, cancel := context.WithCancelCause(ctx)
	unhook := context.AfterFunc(db.closing, func() { cancel(ErrClosed) })
	if db.closing.Err() != nil {
		cancel(ErrClosed) // already closed: cancel at once, since AfterFunc is asynchronous
	}
	return ctx, func() {
		unhook()
		cancel(nil)
	}
}

// transact runs fn in a transaction. The argument begin is the SQL statement that
// starts it.
func (db *DB) transact(ctx context.Context, c *Conn, begin string, fn func(*Conn) error) (err error) {
	if err := db.begin(ctx, c, begin); err != nil {
		return err
	}
	// Always end the transaction, even if ctx is cancelled or fn panics.
	committed := false
	defer func() {
		c.SetInterrupt(nil)
		// Roll back only if the transaction is still open: after some errors, SQLite has
		// already rolled it back.
		if !committed && !c.AutocommitEnabled() {
			err = errors.Join(err, sqlitex.ExecuteTransient(c, "ROLLBACK", nil))
		}
	}()
	c.SetInterrupt(ctx.Done())
	if err := fn(c); err != nil {
		return classify(ctx, err)
	}
	if err := Exec(c, "COMMIT"); err != nil {
		return classify(ctx, fmt.Errorf("commit: %w", err))
	}
	committed = true
	return nil
}

// begin starts a transaction. Our connections wait for a lock indefinitely unless they
// are interrupted, so begin enforces BusyTimeout by interrupting this one statement.
func (db *DB) begin(ctx context.Context, c *Conn, begin string) error {
	wait, cancel := context.WithTimeoutCause(ctx, db.o.BusyTimeout, ErrBusy)
	defer cancel()
	c.SetInterrupt(wait.Done())
	defer c.SetInterrupt(nil)
	err := Exec(c, begin)
	if err != nil && wait.Err() != nil {
		return context.Cause(wait)
	}
	return classify(ctx, err)
}

func (db *DB) openReader() (*Conn, error) {
	path, flags := db.o.Path, sqlite.OpenReadWrite
	if db.immutable {
		u := url.URL{Scheme: "file", OmitHost: true, Path: path, RawQuery: "immutable=1"}
		path, flags = u.String(), sqlite.OpenReadOnly|sqlite.OpenURI
	}
	c, err := sqlite.OpenConn(path, flags)
	if err != nil {
		return nil, err
	}
	c.SetBusyTimeout(db.o.BusyTimeout) // limit the wait for a lock: the pragmas below read the schema and can't be interrupted
	err = harden(c, readerCacheKiB)
	if err == nil {
		err = pragma(c, "query_only", "ON")
	}
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	c.SetBlockOnBusy()
	return c, nil
}
