package sqlitedb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"zombiezen.com/go/sqlite"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// backupPages is the number of pages copied between checks for cancellation: 4 MiB at
// the default page size.
const backupPages = 1024

// QuickCheck reads the whole file and returns ErrDamaged, with the first problem found,
// if it is corrupt. It takes about a second per 100 MB.
func (db *DB) QuickCheck(ctx context.Context) error {
	err := db.Read(ctx, func(c *Conn) error { return checkStructure(c, "quick_check") })
	if err != nil {
		return fmt.Errorf("check database %s: %w", db.o.Path, err)
	}
	return nil
}

// checkStructure runs the pragma named by check, "quick_check" or "integrity_check",
// and returns ErrDamaged if it finds a problem.
func checkStructure(c *Conn, check string) error {
	return SelectOnce(c, "PRAGMA "+check+"(1)", func(s *Stmt) error {
		if finding := s.ColumnText(0); finding != "ok" {
			return fmt.Errorf("%w: %s", ErrDamaged, finding)
		}
		return nil
	})
}

// Backup writes a snapshot of the database to path, with the file mode Options.Mode. It
// doesn't block writers. The copy atomically replaces any existing file.
func (db *DB) Backup(ctx context.Context, path string) error {
	if err := db.backup(ctx, path); err != nil {
		return fmt.Errorf("back up database %s to %s: %w", db.o.Path, path, classify(ctx, err))
	}
	return nil
}

func (db *DB) backup(ctx context.Context, path string) (err error) {
	f, err := fileowner.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*.tmp")
	if err != nil {
		return err
	}
	temporary := f.Name()
	defer func() {
		if err != nil {
			err = errors.Join(err, f.Close(), os.Remove(temporary))
		}
	}()
	if err := f.Chmod(db.o.Mode); err != nil {
		return err
	}
	if err := db.Read(ctx, func(c *Conn) error { return copyInto(ctx, temporary, c) }); err != nil {
		return err
	}
	if err := f.Sync(); err != nil {
		return err
	}
	if err := os.Rename(temporary, path); err != nil {
		return err
	}
	// The backup is in place now, and stays there even if closing or syncing fails.
	return errors.Join(f.Close(), openfile.Sync(os.OpenFile, filepath.Dir(path)))
}

// copyInto copies the snapshot that src sees into the empty file at path.
func copyInto(ctx context.Context, path string, src *Conn) (err error) {
	dst, err := sqlite.OpenConn(path, sqlite.OpenReadWrite)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, dst.Close()) }()
	// A transaction takes its snapshot at the first read. Take it now, so that
	// concurrent writes can't restart the copy.
	if _, err := pragmaInt(src, "schema_version"); err != nil {
		return err
	}
	b, err := sqlite.NewBackup(dst, "", src, "")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, b.Close()) }()
	for more := true; more; {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if more, err = b.Step(backupPages); err != nil {
			return err
		}
	}
	return nil
}
