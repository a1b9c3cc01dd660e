package sqlitedb

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"zombiezen.com/go/sqlite"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// dirMode is the mode of a recreated database directory.
const dirMode = 0o770

// rebuild is one attempt to replace deleted or overwritten database files. It copies
// the data out through the write connection, which can still read a deleted file as
// long as it stays open.
type rebuild struct {
	db      *DB
	p       *protector
	changes [3]tampering
	path    string // path of the main file

	lossy bool   // the copy may be missing data
	aside string // where we moved the main file that another program wrote; "" if there was none
}

// run rebuilds the files, closes the write connection old, and returns a write
// connection to the new files. After an error, old is still open.
func (r *rebuild) run(ctx context.Context, old *Conn) (*Conn, error) {
	r.lossy = r.lossy || slices.Contains(r.changes[:], overwritten)
	if r.changes[shmFile] == overwritten {
		// Restore the size of the -shm file. It is memory-mapped, and accessing a
		// mapping beyond the end of its file kills the process. SQLite rebuilds the
		// zeroed content from the write-ahead log.
		shm := r.p.files.Load().states[shmFile]
		if err := os.Truncate(shm.path, shm.size); err != nil {
			return nil, err
		}
	}
	readers, err := r.db.takeReaders()
	defer func() {
		for _, c := range readers {
			r.db.readers <- c
		}
	}()
	if err != nil {
		return nil, err
	}
	dir, name := filepath.Split(r.path)
	work := filepath.Join(dir, "."+name+".rebuild")
	if err := MakeDir(dir); err != nil {
		return nil, err
	}
	if err := os.RemoveAll(work); err != nil {
		return nil, err
	}
	if err := fileowner.Mkdir(work, dirMode); err != nil {
		return nil, err
	}
	defer os.RemoveAll(work)
	if err := r.copy(ctx, old, filepath.Join(work, name)); err != nil {
		return nil, err
	}
	if err := r.install(filepath.Join(work, name)); err != nil {
		return nil, err
	}
	fresh, err := r.db.openWriter(ctx)
	if err != nil {
		return nil, err
	}
	if err := r.p.adopt(r.db.o.Path, fresh); err != nil {
		return nil, errors.Join(err, fresh.Close())
	}
	// Closing the old connections is safe: SQLite notices that their file has moved,
	// and doesn't touch the new write-ahead log.
	for _, c := range append([]*Conn{old}, readers...) {
		if c != nil {
			_ = c.Close() // ignore the error: the new files already hold all the data
		}
	}
	clear(readers)
	return fresh, nil
}

// takeReaders takes all reader slots, waiting for running reads to finish. The caller
// must put the slots back, even after an error.
func (db *DB) takeReaders() (slots []*Conn, err error) {
	timeout := time.After(db.o.BusyTimeout)
	for len(slots) < cap(db.readers) {
		select {
		case c := <-db.readers:
			slots = append(slots, c)
		case <-timeout:
			return slots, errors.New("a query is still running")
		}
	}
	return slots, nil
}

// MakeDir creates dir and its parent if they are missing. It deliberately goes no
// higher, so that it never recreates an installation that was deleted on purpose.
func MakeDir(dir string) error {
	dir = filepath.Clean(dir)
	for _, path := range []string{filepath.Dir(dir), dir} {
		if err := fileowner.Mkdir(path, dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// copy writes the new main file to path.
func (r *rebuild) copy(ctx context.Context, from *Conn, path string) error {
	if err := fileowner.WriteFile(path, nil, r.p.mode); err != nil {
		return err
	}
	err := r.db.transact(ctx, from, "BEGIN", func(c *Conn) error { return copyInto(ctx, path, c) })
	if err == nil {
		err = classify(ctx, verifyCopy(path))
	}
	if IsBroken(err) || sqlite.ErrCode(err) == sqlite.ResultIOErrShortRead {
		r.lossy, err = true, os.Remove(path)
	}
	if err == nil && r.lossy {
		err = r.p.Refill(ctx, path)
	}
	if err != nil {
		return err
	}
	f, err := fileowner.OpenFile(path, os.O_RDWR|os.O_CREATE, r.p.mode)
	if err != nil {
		return err
	}
	return errors.Join(f.Chmod(r.p.mode), f.Sync(), f.Close())
}

// verifyCopy runs a full integrity check on the copy. That includes comparing indexes
// with their tables, because an overwritten file can mix pages from two databases.
func verifyCopy(path string) error {
	c, err := sqlite.OpenConn(path, sqlite.OpenReadWrite)
	if err != nil {
		return err
	}
	defer c.Close()
	tables, err := Tables(c)
	if err != nil {
		return err
	}
	if len(tables) == 0 {
		return ErrDamaged
	}
	return checkStructure(c, "integrity_check")
}

// install moves the copy into place. If the existing write-ahead log doesn't belong to
// the copy, install removes it first, so that SQLite can't apply it to the copy after a
// crash.
func (r *rebuild) install(copied string) error {
	r.changes, _ = r.p.files.Load().detectTampering() // check again: another program may have created a file while we copied
	aside := r.path + ".overwritten"
	if slices.Contains(r.changes[:], replaced) { // the new file may be the user's only copy, so keep it under a unique name
		aside = r.path + time.Now().UTC().Format(".replaced-20060102T150405.000Z")
	}
	var err error
	switch {
	case r.changes[walFile] == replaced:
		err = os.Rename(r.path+"-wal", aside+"-wal")
	case r.lossy:
		err = os.Remove(r.path + "-wal")
	}
	if ignoreMissing(err) != nil {
		return err
	}
	if h := r.changes[mainFile]; h == replaced || h == overwritten {
		if err := os.Rename(r.path, aside); err != nil {
			return err
		}
		r.aside = aside
	}
	if err := os.Rename(copied, r.path); err != nil {
		return err
	}
	for _, suffix := range []string{"-wal", "-shm", "-journal"} {
		if err := ignoreMissing(os.Remove(r.path + suffix)); err != nil {
			return err
		}
	}
	return openfile.Sync(os.OpenFile, filepath.Dir(r.path))
}
