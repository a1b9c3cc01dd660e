package inventory

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sqlitedb"
)

// The reserve is the disk space that backups must leave free: 1/reserveShare of the file
// system, but at most maxReserve bytes. After a switch to a newer release, the node backs
// up every agent's file. Without a reserve, these copies could leave no space for alerts
// and for the databases themselves.
const (
	reserveShare = 20
	maxReserve   = 1 << 30
)

// backUp copies a database before its upgrade, and returns the path of the copy. from is
// its schema version. If that version is still writable, the upgrade isn't urgent, so
// backUp fails rather than use the reserved disk space (see checkReserve).
func (s *Store) backUp(ctx context.Context, db *sqlitedb.DB, from agenttable.Version) (string, error) {
	if err := sqlitedb.MakeDir(s.o.Backups); err != nil {
		return "", err
	}
	if from.IsWritable() {
		if err := s.checkReserve(db.Path()); err != nil {
			return "", err
		}
	}
	path := filepath.Join(s.o.Backups, fmt.Sprintf("%s-backup-v%d-pre_upgrade", filepath.Base(db.Path()), from))
	return path, db.Backup(ctx, path)
}

// checkReserve returns an error unless the disk has room for a copy of the file at path, a
// journal of the same size, and the reserve (see reserveShare).
func (s *Store) checkReserve(path string) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	free, total := s.diskSpace(s.o.Backups)
	if needed := 2*info.Size() + min(total/reserveShare, maxReserve); total > 0 && free < needed {
		return fmt.Errorf("%s has %d MiB free and needs %d MiB; free some space, for example by deleting the files *.db-backup-v*-pre_upgrade there",
			s.o.Backups, free>>20, needed>>20+1)
	}
	return nil
}

// diskSpace returns the free and the total bytes of the file system that holds dir. Both
// are 0 if the file system doesn't report them.
func diskSpace(dir string) (free, total int64) {
	var info unix.Statfs_t
	if unix.Statfs(dir, &info) != nil {
		return 0, 0
	}
	size := int64(info.Bsize) //nolint:unconvert // the type differs between systems
	return int64(info.Bavail) * size, int64(info.Blocks) * size
}

// unfinishedBackup matches the temporary name of a backup, and the name of its journal.
var unfinishedBackup = lazyregexp.New(`^\.\d+\.db-backup-v\d+-pre_upgrade\.`)

// removeUnfinishedBackups removes the partial copies that a killed process left in dir.
func removeUnfinishedBackups(dir string) error {
	entries, err := os.ReadDir(dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	for _, e := range entries {
		if unfinishedBackup.MatchString(e.Name()) {
			err = errors.Join(err, removeIfExists(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
