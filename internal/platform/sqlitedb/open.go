package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitemigration"
	"zombiezen.com/go/sqlite/sqlitex"

	"testudo/internal/platform/fileowner"
)

// minPageBytes is SQLite's smallest page size, and so the minimum size of a non-empty
// database.
const minPageBytes = 512

// Open opens the database. Unless o.Existing is set, it creates the file if necessary
// and migrates its schema; ctx can cancel the migrations. The directory must exist.
// Errors include ErrNotDatabase, ErrDamaged, ErrForeign, ErrSchema, ErrBusy and file
// system errors such as fs.ErrNotExist.
func Open(ctx context.Context, o Options) (*DB, error) {
	o = o.withDefaults()
	db, err := open(ctx, o)
	if err != nil {
		return nil, fmt.Errorf("open database %s: %w", o.Path, classify(ctx, err))
	}
	return db, nil
}

func open(ctx context.Context, o Options) (*DB, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if err := prepareFile(o); err != nil {
		return nil, err
	}
	db := newDB(o)
	if o.ReadOnly {
		if err := db.openSnapshot(ctx); err != nil {
			return nil, errors.Join(err, db.Close())
		}
		return db, nil
	}
	c, err := db.openWriter(ctx)
	if err != nil {
		db.stop() // db.Close would block, waiting for a write connection that doesn't exist
		return nil, err
	}
	db.writer <- c
	return db, nil
}

// prepareFile creates the file unless o.Existing is set. It gives it o.Mode, which
// SQLite later copies to the -wal and -shm files. It never opens an existing file,
// because closing any descriptor of a file drops all of this process's POSIX locks on
// it.
func prepareFile(o Options) error {
	if !o.Existing {
		f, err := fileowner.OpenFile(o.Path, os.O_RDWR|os.O_CREATE|os.O_EXCL, o.Mode)
		if err == nil {
			// Set the mode again, because the umask may have cleared some bits.
			return errors.Join(f.Chmod(o.Mode), f.Close())
		}
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	info, err := os.Stat(o.Path)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%w: not a regular file", ErrNotDatabase)
	}
	if size := info.Size(); size > 0 && size < minPageBytes { // check the size ourselves, because SQLite would treat a one-byte file as empty
		return ErrNotDatabase
	}
	return nil
}

// openWriter opens and sets up the write connection.
func (db *DB) openWriter(ctx context.Context) (*Conn, error) {
	c, err := sqlite.OpenConn(db.o.Path, sqlite.OpenReadWrite)
	if err != nil {
		return nil, err
	}
	if err := db.setUpWriter(ctx, c); err != nil {
		return nil, errors.Join(err, c.Close())
	}
	return c, nil
}

func (db *DB) setUpWriter(ctx context.Context, c *Conn) error {
	// The following steps take locks, so limit the wait for other processes.
	wait, cancel := context.WithTimeoutCause(ctx, db.o.BusyTimeout, ErrBusy)
	defer cancel()
	c.SetInterrupt(wait.Done())
	defer c.SetInterrupt(nil)

	err := db.setUpJournal(c)
	if err != nil {
		return classify(wait, err)
	}
	if db.o.Existing {
		return classify(wait, db.checkSchema(c))
	}
	if db.o.Setup != nil {
		return classify(wait, db.setUpForeign(c))
	}
	if err := db.checkOwner(c); err != nil {
		return classify(wait, err)
	}
	// A migration may take longer than BusyTimeout, so use ctx rather than the "wait"
	// context, which has that timeout.
	schema := sqlitemigration.Schema{Migrations: db.o.Migrations, AppID: db.o.AppID}
	if err := sqlitemigration.Migrate(ctx, c, schema); err != nil {
		return classify(ctx, err)
	}
	return nil
}

// setUpForeign runs Options.Setup in a transaction.
func (db *DB) setUpForeign(c *Conn) (err error) {
	end, err := sqlitex.ImmediateTransaction(c)
	if err != nil {
		return err
	}
	defer end(&err)
	return db.o.Setup(c)
}

func (db *DB) setUpJournal(c *Conn) error {
	if err := harden(c, writerCacheKiB); err != nil {
		return err
	}
	if db.o.NoForeignKeys {
		if err := pragma(c, "foreign_keys", "OFF"); err != nil {
			return err
		}
	}
	if !db.o.Existing {
		if err := useWAL(c); err != nil {
			return err
		}
	}
	if err := pragma(c, "wal_autocheckpoint", fmt.Sprint(db.o.LogPages)); err != nil {
		return err
	}
	if err := pragma(c, "journal_size_limit", fmt.Sprint(walKeepBytes)); err != nil {
		return err
	}
	db.level = db.o.Synchronous
	return pragma(c, "synchronous", db.level.pragma())
}

// useWAL switches to WAL mode. It checks the mode that SQLite returns, because SQLite
// silently keeps the old one where WAL isn't supported.
func useWAL(c *Conn) error {
	mode := ""
	err := sqlitex.ExecuteTransient(c, "PRAGMA journal_mode = WAL", &sqlitex.ExecOptions{
		ResultFunc: func(s *Stmt) error {
			mode = s.ColumnText(0)
			return nil
		},
	})
	if err != nil {
		return fmt.Errorf("use a write-ahead log: %w", err)
	}
	if !strings.EqualFold(mode, "wal") {
		return fmt.Errorf("use a write-ahead log: journal mode is %q", mode)
	}
	return nil
}

// checkOwner rejects a database that belongs to another application or to a later
// release of this one. It accepts an empty database.
func (db *DB) checkOwner(c *Conn) error {
	id, err := pragmaInt(c, "application_id")
	if err != nil {
		return err
	}
	version, err := pragmaInt(c, "user_version")
	if err != nil {
		return err
	}
	tables, err := pragmaInt(c, "schema_version")
	if err != nil {
		return err
	}
	if int32(id) != db.o.AppID && (id != 0 || tables != 0) {
		return fmt.Errorf("%w: application id %#x instead of %#x", ErrForeign, id, db.o.AppID)
	}
	if version > int64(len(db.o.Migrations)) {
		return fmt.Errorf("%w: version %d, but the latest known is %d", ErrSchema, version, len(db.o.Migrations))
	}
	return nil
}

// checkSchema is like checkOwner, but also rejects an older schema. It is used when
// migrating isn't allowed.
func (db *DB) checkSchema(c *Conn) error {
	if db.o.Setup != nil {
		return db.o.Setup(c)
	}
	if err := db.checkOwner(c); err != nil {
		return err
	}
	version, err := pragmaInt(c, "user_version")
	if err != nil {
		return err
	}
	if version < int64(len(db.o.Migrations)) {
		return fmt.Errorf("%w: version %d instead of %d", ErrSchema, version, len(db.o.Migrations))
	}
	return nil
}

// openSnapshot opens a database read-only and checks its schema.
func (db *DB) openSnapshot(ctx context.Context) error {
	err := db.Read(ctx, db.checkSchema)
	if err == nil || !cannotOpen(err) || hasLog(db.o.Path) {
		return err
	}
	// We lack permission to create the -wal and -shm files, for example in another
	// user's directory. The write-ahead log is missing or empty, so no process is
	// writing, and it is safe to open the file as immutable.
	db.immutable = true
	return db.Read(ctx, db.checkSchema)
}

func cannotOpen(err error) bool {
	switch sqlite.ErrCode(err).ToPrimary() {
	case sqlite.ResultCantOpen, sqlite.ResultReadOnly, sqlite.ResultPerm:
		return true
	default:
		return false
	}
}

// hasLog reports whether the database has a non-empty write-ahead log.
func hasLog(path string) bool {
	info, err := os.Stat(path + "-wal")
	return err == nil && info.Size() > 0
}
