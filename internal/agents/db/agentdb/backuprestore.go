package agentdb

import (
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sqlitedb"
)

// restoreLimit is the largest uncompressed size of a backup, in bytes.
const restoreLimit = 64 << 30

// Restore replaces the database with the named backup, or with the newest if name is
// "". If saveFirst is set, it first backs up the current database with the tag
// pre_restore. The backup is unpacked, checked and upgraded in a temporary directory
// and then swapped in atomically. Writes wait during the swap; reads continue or are
// retried. An elected master keeps its groups and memberships.
//
// Restore returns ErrNoBackup, a file system error, or the error that Open would return
// for a damaged, too new or foreign file. After an error the database is unchanged.
func (s *Store) Restore(ctx context.Context, name string, saveFirst bool) error {
	name, err := s.pickBackup(name)
	if err != nil {
		return fmt.Errorf("restore the agent database: %w", err)
	}
	if err := s.restore(ctx, name, saveFirst); err != nil {
		return fmt.Errorf("restore the agent database from %s: %w", name, err)
	}
	s.replacedSignal.notify()
	s.log.Info("The agent database was restored.", slog.String("file", name))
	return nil
}

// pickBackup resolves the name given to Restore. It accepts only names that Backups
// lists, which rules out path traversal.
func (s *Store) pickBackup(name string) (string, error) {
	names, err := s.Backups()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	if name == "" && len(names) > 0 {
		return names[len(names)-1], nil
	}
	for _, n := range names {
		if n == name {
			return n, nil
		}
	}
	return "", ErrNoBackup
}

func (s *Store) restore(ctx context.Context, name string, saveFirst bool) (err error) {
	if err := sqlitedb.MakeDir(filepath.Dir(s.o.Path)); err != nil {
		return err
	}
	path := sqlitedb.FollowLink(s.o.Path)
	work, err := fileowner.MkdirTemp(filepath.Dir(path), restoreTempPattern)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	fresh := filepath.Join(work, "global.db")
	if err := unpack(ctx, filepath.Join(s.backupOptions().Dir, name), fresh); err != nil {
		return err
	}
	if err := s.checkAndUpgrade(ctx, fresh, s.wantedSchema()); err != nil {
		return err
	}
	if saveFirst {
		if _, err := s.createBackup(ctx, tagPreRestore); err != nil {
			return fmt.Errorf("back up the current database: %w", err)
		}
	}
	old := filepath.Join(work, "old.db")
	return s.runExclusive(ctx, func(ctx context.Context) error {
		err := s.reopen(ctx, func() error { return swap(path, fresh, old) })
		if err == nil {
			return s.adoptAfterRestore(ctx)
		}
		if _, missing := os.Stat(old); missing != nil {
			return err // the swap didn't happen, so there is nothing to undo
		}
		s.log.Error("Can't open the restored agent database; going back to the previous one.", slog.Any("error", err))
		return errors.Join(err, s.reopen(ctx, func() error { return replaceFile(old, path) }))
	})
}

// swap replaces the file at path with the file at fresh. The previous file stays
// available as a hard link at the path old. The database must be closed.
func swap(path, fresh, old string) error {
	// A non-empty write-ahead log or rollback journal belongs to the old file, but
	// SQLite would apply it to the new one.
	for _, suffix := range []string{"-wal", "-journal"} {
		if info, err := os.Stat(path + suffix); err == nil && info.Size() > 0 {
			return fmt.Errorf("%s%s is still in use", path, suffix)
		}
	}
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := os.Chmod(fresh, info.Mode().Perm()); err != nil {
		return err
	}
	keepOwner(fresh, info)
	if err := os.Link(path, old); err != nil {
		return err
	}
	return replaceFile(fresh, path)
}

// replaceFile renames an already synced file over another and syncs the directory.
func replaceFile(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return openfile.Sync(os.OpenFile, filepath.Dir(to))
}

// unpack decompresses a backup into a new file.
func unpack(ctx context.Context, from, to string) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	z, err := gzip.NewReader(in)
	if err != nil {
		return err
	}
	out, err := fileowner.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	n, err := io.Copy(out, io.LimitReader(lifecycle.Reader(ctx, z), restoreLimit+1))
	switch {
	case err != nil:
		return err
	case n > restoreLimit:
		return fmt.Errorf("unpacks to more than %d GiB", restoreLimit>>30)
	}
	return out.Sync()
}

// checkAndUpgrade checks that a temporary copy is an intact agent database, and
// upgrades it if its schema is older than target.
func (s *Store) checkAndUpgrade(ctx context.Context, path string, target int) (err error) {
	db, version, err := openAnyVersion(ctx, path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, db.Close()) }()
	if version == noTables {
		return ErrNotAgents
	}
	if err := db.QuickCheck(ctx); err != nil || version >= target {
		return err
	}
	return s.upgrade(ctx, db, version, target)
}

// keepOwner gives a file the owner of the file it replaces, if the process is allowed
// to.
func keepOwner(path string, of fs.FileInfo) {
	if st, ok := of.Sys().(*syscall.Stat_t); ok {
		_ = os.Chown(path, int(st.Uid), int(st.Gid)) // ignore the error: the file then keeps its current owner
	}
}
