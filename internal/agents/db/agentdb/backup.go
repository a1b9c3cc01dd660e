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
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sqlitedb"
)

// ErrNoBackup is returned by Restore if the named backup doesn't exist, or if there is
// no backup at all.
var ErrNoBackup = errors.New("no such backup of the agent database")

// BackupOptions configures the directory, interval and number of backups
// (docs/reference/databases.md#backups).
type BackupOptions struct {
	// Dir is the backup directory, which is created if it is missing. The default is
	// backup/db in the installation directory that holds the database.
	Dir string

	Off      bool          // disables RunBackups
	Interval time.Duration // time between scheduled backups; default 24 h
	MaxFiles int           // number of backups to keep; default 3
}

const (
	// A backup's name consists of the prefix, the local time, an optional tag and the
	// suffix.
	backupPrefix = "global.db-backup-"
	backupSuffix = ".gz"
	backupTime   = "2006-01-02-15:04:05"

	// backupPathPrefix is the directory in the paths that Backup returns. Clients
	// expect it relative to the installation directory.
	backupPathPrefix = layout.DatabaseBackupDir + "/"

	// tagPreRestore marks the backup made just before a restore.
	tagPreRestore = "-pre_restore"
	// tagPreUpgrade marks the backup made just before a schema upgrade.
	tagPreUpgrade = "-pre_upgrade"

	backupDirMode = 0o750

	// Name patterns of the temporary directories used during a backup and a restore.
	backupTempPattern  = ".backup-*"
	restoreTempPattern = ".restore-*"
)

func (o BackupOptions) withDefaults(database string) BackupOptions {
	if o.Dir == "" {
		o.Dir = filepath.Join(filepath.Dir(database), "..", "..", "backup", "db")
	}
	if o.Interval <= 0 {
		o.Interval = 24 * time.Hour
	}
	if o.MaxFiles < 1 {
		o.MaxFiles = 3
	}
	return o
}

func (s *Store) backupOptions() BackupOptions { return s.o.Backups.withDefaults(s.o.Path) }

// Backup writes a backup without blocking readers or writers, and deletes the oldest
// backups beyond the limit. It returns the new file's path relative to the installation
// directory.
func (s *Store) Backup(ctx context.Context) (path string, err error) {
	name, err := s.createBackup(ctx, "")
	if err != nil {
		return "", fmt.Errorf("back up the agent database: %w", err)
	}
	s.prune(false)
	return backupPathPrefix + name, nil
}

// createBackup backs up the open database and returns the backup's file name.
func (s *Store) createBackup(ctx context.Context, tag string) (name string, err error) {
	if s.flushAll(ctx) != nil && ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	// Ignore a failed flush: a backup matters most when the database can't be written.
	// The backup includes the keep-alive journal table, so Testudo loses no keep-alives
	// on a restore. Wazuh ignores that table and would see slightly older keep-alives.
	s.backupMu.Lock()
	defer s.backupMu.Unlock()
	return writeBackup(ctx, s.db.Load(), s.backupOptions().Dir, tag)
}

// BackupFile is like Backup for a file that no Store has open. It neither upgrades the
// file nor deletes old backups.
func BackupFile(ctx context.Context, database string) (path string, err error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: database, ReadOnly: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		return "", err
	}
	name, err := writeBackup(ctx, db, BackupOptions{}.withDefaults(database).Dir, "")
	return backupPathPrefix + name, errors.Join(err, db.Close())
}

// writeBackup atomically creates a backup in dir and returns its file name.
func writeBackup(ctx context.Context, db *sqlitedb.DB, dir, tag string) (name string, err error) {
	if err := fileowner.MkdirAll(dir, backupDirMode); err != nil {
		return "", err
	}
	work, err := fileowner.MkdirTemp(dir, backupTempPattern)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(work)) }()
	plain := filepath.Join(work, "global.db")
	if err := db.Backup(ctx, plain); err != nil {
		return "", err
	}
	if err := compact(ctx, plain); err != nil {
		return "", err
	}
	others, err := ListBackups(dir)
	if err != nil {
		return "", err
	}
	next := nextBackup(others, time.Now(), tag)
	packed := filepath.Join(work, "global.db.gz")
	if err := pack(ctx, plain, packed, next); err != nil {
		return "", err
	}
	if err := os.Rename(packed, filepath.Join(dir, next.Name)); err != nil {
		return "", err
	}
	return next.Name, openfile.Sync(os.OpenFile, dir)
}

// compact removes the free pages from a copy of the database and leaves no write-ahead
// log beside it.
func compact(ctx context.Context, path string) error {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, Rollback: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		return err
	}
	err = db.WriteWithoutTx(ctx, vacuum)
	return errors.Join(err, db.Close())
}

// pack compresses the file at path "from" into a new gzip file at path "to". It stores
// b's creation time and sort key in the gzip header.
func pack(ctx context.Context, from, to string, b BackupInfo) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := fileowner.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	z, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
	if err != nil {
		return err
	}
	z.Comment = b.comment()
	if _, err := io.Copy(z, lifecycle.Reader(ctx, in)); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return out.Sync()
}

const (
	// backupPoll is the longest that RunBackups sleeps before checking again whether a
	// backup is due. The clock may be changed or a backup deleted in the meantime.
	backupPoll = time.Minute

	// backupRetry is how long RunBackups waits after a failed backup.
	backupRetry = 10 * time.Minute
)

// RunBackups makes a backup whenever the newest one is older than the interval, until
// ctx is done. It logs failures and retries. At its start it removes the temporary
// files of an interrupted backup or restore.
func (s *Store) RunBackups(ctx context.Context) error {
	o := s.backupOptions()
	s.removeTempDirs(o) // even if o.Off is set, because schema upgrades still make backups
	if o.Off {
		<-ctx.Done()
		return nil
	}
	for {
		wait := min(s.backupWait(o), backupPoll)
		if wait <= 0 {
			wait = min(o.Interval, backupPoll)
			if path, err := s.Backup(ctx); err == nil {
				s.log.Info("The agent database was backed up.", slog.String("file", path))
			} else if ctx.Err() == nil {
				s.log.Error("Can't back up the agent database.", slog.Any("error", err))
				wait = backupRetry
			}
		}
		if !lifecycle.Sleep(ctx, wait) {
			return nil
		}
	}
}

// removeTempDirs removes the temporary directories that a crashed process left behind.
func (s *Store) removeTempDirs(o BackupOptions) {
	s.backupMu.Lock()
	defer s.backupMu.Unlock()
	for _, pattern := range []string{filepath.Join(o.Dir, backupTempPattern), filepath.Join(filepath.Dir(s.o.Path), restoreTempPattern)} {
		left, _ := filepath.Glob(pattern)
		for _, dir := range left {
			if err := os.RemoveAll(dir); err != nil {
				s.log.Warn("Can't delete the temporary files of an interrupted backup; remove them by hand.", slog.Any("error", err))
			}
		}
	}
}

// backupWait returns the time until the next backup is due; 0 or less if it is due now.
func (s *Store) backupWait(o BackupOptions) time.Duration {
	backups, err := ListBackups(o.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("Can't list the backups of the agent database.", slog.Any("error", err))
	}
	if len(backups) == 0 {
		return 0
	}
	age := time.Since(backups[len(backups)-1].Made)
	if age < 0 { // the clock was set back
		return 0
	}
	return o.Interval - age
}
