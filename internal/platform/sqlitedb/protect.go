package sqlitedb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"time"

	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// checkInterval is how often the files of an idle database are checked, and the
// pause after a failed rebuild.
const checkInterval = 250 * time.Millisecond

// notRebuilt means that a deleted database can't be rebuilt; don't stop the node
// (docs/reference/databases.md#deleted-or-replaced-files).
var notRebuilt = status.Declaration{
	Name:     "database-vanished:",
	Subject:  "FILE",
	Severity: status.Critical,
	Title:    "A vanished database can't be rebuilt",
}

// Protection configures [DB.Protect].
type Protection struct {
	Log    *slog.Logger
	Health *status.Board // gets a health condition while rebuilding fails; may be nil

	Interval time.Duration       // between two checks of an idle database; 0 means 250 ms
	Notifier *filewatch.Notifier // avoids polling unchanged files; may be nil

	// Refill is called during a rebuild if data may have been lost because a file was
	// overwritten in place. It should write the lost data to the new database at path,
	// which isn't in use yet. That database is a valid but possibly outdated copy of
	// the old one; the file doesn't exist if nothing could be saved. Reads and writes
	// wait until Refill returns.
	Refill func(ctx context.Context, path string) error
}

// protector holds the state of Protect. The field "files" may be read by any goroutine.
// The other fields belong to the goroutine that holds the write connection.
type protector struct {
	Protection
	files atomic.Pointer[fileSet]
	mode  fs.FileMode // permissions of the main file

	failing  logging.Recurring
	failure  error
	failedAt time.Time
	lossy    bool // a failed rebuild found possible data loss; passed on to the next attempt
}

// Protect lets the database survive when another program deletes, replaces or
// overwrites its files, or deletes their directory. The files are checked before each
// read and write, at Close and at intervals, and are rebuilt from the write connection
// if necessary. While the rebuild fails, writes return ErrVanished.
//
// Call it once, and only in the process that owns the database.
func (db *DB) Protect(ctx context.Context, o Protection) error {
	return db.WriteWithoutTx(ctx, func(c *Conn) error {
		info, err := os.Stat(db.o.Path)
		if err != nil {
			return err
		}
		p := &protector{Protection: o, mode: info.Mode().Perm()}
		if err := p.adopt(db.o.Path, c); err != nil {
			return err
		}
		db.protector.Store(p)
		db.watching.Go(func() { db.watch(p) })
		return nil
	})
}

// adopt records the current state of the files that the write connection c has open, as
// the baseline for detecting tampering.
func (p *protector) adopt(path string, c *Conn) error {
	if _, err := pragmaInt(c, "schema_version"); err != nil { // read once, so that SQLite creates the -wal and -shm files
		return err
	}
	mode, err := selectStrings(c, "PRAGMA journal_mode")
	if err != nil {
		return err
	}
	files := statFiles(path)
	for i, f := range files.states {
		switch {
		case i != mainFile && !slices.Contains(mode, "wal"):
			files.states[i].inode = 0
		case f.inode == 0:
			return fmt.Errorf("%s: %w", f.path, fs.ErrNotExist)
		}
	}
	if shm := files.states[shmFile]; shm.inode != 0 {
		if files.index, err = os.Open(shm.path); err != nil {
			return err
		}
		files.position = files.readPosition()
	}
	if files.hasLog() && files.states[mainFile].size < writerCacheKiB<<10 {
		// Read the whole database into SQLite's page cache, so that the data can be
		// rescued if the file is overwritten.
		_ = checkStructure(c, "quick_check") // ignore the error: a later query will report any corruption
	}
	p.files.Store(files)
	return nil
}

func (db *DB) watch(p *protector) {
	files := p.Notifier.Watch()
	defer files.Close()
	for files.Next(db.closing, cmp.Or(p.Interval, checkInterval)) {
		if db.checkFiles(db.closing) != nil { // db.repair has logged the error
			files.KeepPolling()
		}
		states := &p.files.Load().states
		files.Set(states[mainFile].path, states[walFile].path, states[shmFile].path)
	}
}

// checkFiles rebuilds the files if they were tampered with. The caller must not hold
// the write connection.
func (db *DB) checkFiles(ctx context.Context) error {
	p := db.protector.Load()
	if p == nil {
		return nil
	}
	changes, found := p.files.Load().detectTampering()
	// Ignore changes to the main file and the write-ahead log while a write of our own is
	// in progress.
	ownWrite := len(db.writer) == 0 && changes[shmFile] == intact && !anyMoved(changes)
	if !found || ownWrite {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, db.o.BusyTimeout, ErrVanished)
	defer cancel()
	return db.withWriter(ctx, func(context.Context, *Conn) error { return nil })
}

// errJustVanished is returned if a file vanished while a connection was being opened.
var errJustVanished = errors.New("database file has just vanished")

// openCheckedReader is like openReader, but verifies that the reader has opened the
// same files as the writer.
func (db *DB) openCheckedReader() (*Conn, error) {
	c, err := db.openReader()
	if p := db.protector.Load(); p != nil {
		if changes, _ := p.files.Load().detectTampering(); anyMoved(changes) {
			if err == nil {
				err = c.Close()
			}
			return nil, errors.Join(errJustVanished, err)
		}
	}
	return c, err
}

// confirmTampering is like fileSet.detectTampering, but ignores changes caused by other
// programs' checkpoints.
func (p *protector) confirmTampering() (changes [3]tampering, found bool) {
	for {
		files := p.files.Load()
		changes, found = files.detectTampering()
		if !found || anyMoved(changes) || changes[shmFile] != intact {
			return changes, found
		}
		if checkpointRunning(files.index) {
			return [3]tampering{}, false
		}
		was, now := files.position, files.readPosition()
		next := files.advance(now, now.restartedSince(was), now.checkpointedSince(was))
		if next.position == was {
			return changes, found
		}
		p.files.Store(next)
	}
}

// repair rebuilds the files if any was tampered with. c is the write connection. The
// caller must use the returned connection instead, even after an error.
func (db *DB) repair(p *protector, c *Conn) (*Conn, error) {
	changes, found := p.confirmTampering()
	if !found {
		db.clearFailure(p) // a rebuild is no longer needed if the original file was moved back
		return c, nil
	}
	if p.failure != nil && time.Since(p.failedAt) < checkInterval && db.closing.Err() == nil {
		return c, p.failure
	}
	files := p.files.Load()
	first := slices.IndexFunc(changes[:], func(h tampering) bool { return h != intact })
	event := fmt.Sprintf("The database file %s was %s while in use", files.states[first].path, changes[first])
	r := rebuild{db: db, p: p, changes: changes, path: FollowLink(db.o.Path), lossy: p.lossy}
	fresh, err := r.run(context.Background(), c)
	if err != nil {
		const remedy = "Don't stop the node: it holds the only copy. Make the directory writable and free some space; the node retries automatically."
		p.failure, p.failedAt, p.lossy = fmt.Errorf("%w: %w", ErrVanished, err), time.Now(), r.lossy
		p.failing.Fail(p.Log, slog.LevelError, event+" and can't be rebuilt. "+remedy, slog.Any("error", err))
		p.Health.Raise(db.condition(), event+" and can't be rebuilt: "+Text(err)+".", remedy)
		return c, p.failure
	}
	files.close()
	text := event + "; rebuilt it from the open connection without loss."
	if r.lossy {
		text = event + "; rebuilt it from memory as far as possible."
	}
	if r.aside != "" {
		text += " The other file is kept as " + r.aside + "; stop the node before you replace a database."
	}
	p.Log.Warn(text)
	db.clearFailure(p)
	return fresh, nil
}

func (db *DB) clearFailure(p *protector) {
	if p.failure != nil {
		p.failure, p.lossy = nil, false
		p.failing.Recovered(p.Log, "The database file has been rebuilt.", slog.String("file", db.o.Path))
		p.Health.Clear(db.condition())
	}
}

func (db *DB) condition() status.Declaration { return notRebuilt.For(filepath.Base(db.o.Path)) }
