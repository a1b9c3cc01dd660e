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
)

// dirMode is the mode of a database's directory that is made again.
const dirMode = 0o770

// rebuild is one attempt to replace harmed files by a copy of what the writing
// connection sees. A deleted file lives on while that connection is open.
type rebuild struct {
	db    *DB
	p     *protector
	harms [3]harm
	path  string // of the main file

	lossy bool   // the copy may lack something
	aside string // where another program's file was moved
}

// run returns a writing connection to the new files and closes old. After an error
// old is still open.
func (r *rebuild) run(ctx context.Context, old *Conn) (*Conn, error) {
	r.lossy = r.lossy || slices.Contains(r.harms[:], overwritten)
	if r.harms[shmFile] == overwritten {
		// Touching a mapped file beyond its end would kill the process. SQLite restores
		// an index of zeros from the log.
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
	if err := errors.Join(MakeDir(dir), os.RemoveAll(work), os.Mkdir(work, dirMode)); err != nil {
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
	// The old connections see that their file has moved, and leave the new log alone.
	for _, c := range append([]*Conn{old}, readers...) {
		if c != nil {
			_ = c.Close() // the copy has all that they had
		}
	}
	clear(readers)
	return fresh, nil
}

// takeReaders waits until no read runs. The caller puts the slots back, also after an
// error.
func (db *DB) takeReaders() (slots []*Conn, err error) {
	timeout := time.After(db.o.BusyTimeout)
	for len(slots) < cap(db.readers) {
		select {
		case c := <-db.readers:
			slots = append(slots, c)
		case <-timeout:
			return slots, errors.New("a query still runs")
		}
	}
	return slots, nil
}

// MakeDir makes a deleted directory of databases again, and its parent. It makes
// nothing above these: whoever deletes a whole installation means it.
func MakeDir(dir string) error {
	dir = filepath.Clean(dir)
	for _, path := range []string{filepath.Dir(dir), dir} {
		if err := os.Mkdir(path, dirMode); err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// copy writes the new main file to path.
func (r *rebuild) copy(ctx context.Context, from *Conn, path string) error {
	if err := os.WriteFile(path, nil, r.p.mode); err != nil {
		return err
	}
	err := r.db.transact(ctx, from, "BEGIN", func(c *Conn) error { return copyInto(ctx, path, c) })
	if err == nil {
		err = explain(ctx, verifyCopy(path))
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
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, r.p.mode)
	if err != nil {
		return err
	}
	return errors.Join(f.Chmod(r.p.mode), f.Sync(), f.Close())
}

// verifyCopy also compares indices with their tables, because the pages of an
// overwritten file can come from two databases.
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

// install moves the copy into place. A log that doesn't fit the copy goes first, so that
// SQLite can't apply it after a crash.
func (r *rebuild) install(copied string) error {
	r.harms, _ = r.p.files.Load().harms() // a file may have arrived while the copy was made
	aside := r.path + ".overwritten"
	if slices.Contains(r.harms[:], replaced) { // perhaps somebody's only copy
		aside = r.path + time.Now().UTC().Format(".replaced-20060102T150405.000Z")
	}
	var err error
	switch {
	case r.harms[walFile] == replaced:
		err = os.Rename(r.path+"-wal", aside+"-wal")
	case r.lossy:
		err = os.Remove(r.path + "-wal")
	}
	if ignoreMissing(err) != nil {
		return err
	}
	if h := r.harms[mainFile]; h == replaced || h == overwritten {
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
	return syncDir(filepath.Dir(r.path))
}
