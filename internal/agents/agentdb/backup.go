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

	"testudo/internal/platform/sqlitedb"
)

// ErrNoBackup is returned by Restore when there is no backup, or none of the name.
var ErrNoBackup = errors.New("no such backup of the agent database")

// BackupOptions says where the snapshots of the database go, when and how many
// (docs/agentdb.md §14).
type BackupOptions struct {
	// Dir is the directory of the snapshots; backup/db of the home in whose
	// queue/db the database is, unless set. It is made when it is missing.
	Dir string

	Off      bool          // RunBackups makes none
	Interval time.Duration // between two of RunBackups; a day unless set
	MaxFiles int           // the oldest beyond so many are deleted; 3 unless set
}

const (
	// backupPrefix is before the local time in the name of a snapshot.
	backupPrefix = "global.db-backup-"
	backupSuffix = ".gz"
	backupTime   = "2006-01-02-15:04:05"

	// backupPathPrefix is what Backup puts before the name: the directory as the home's
	// programs know it.
	backupPathPrefix = "backup/db/"

	// tagPreRestore marks a snapshot of what a restore replaced.
	tagPreRestore = "-pre_restore"
	// tagPreUpgrade marks a snapshot of an older version.
	tagPreUpgrade = "-pre_upgrade"

	backupDirMode = 0o750

	// backupTempPattern and restoreWork are the directories for what is being made.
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

// Backup makes a snapshot of the database as it is now, while readers and writers
// go on, and deletes the oldest ones beyond the limit. It returns the snapshot's
// path below the home.
func (s *Store) Backup(ctx context.Context) (path string, err error) {
	name, err := s.createBackup(ctx, "")
	if err != nil {
		return "", fmt.Errorf("back up the agent database: %w", err)
	}
	s.prune(false)
	return backupPathPrefix + name, nil
}

// createBackup backs up the database in use and returns the backup's name.
func (s *Store) createBackup(ctx context.Context, tag string) (name string, err error) {
	if s.flushAll(ctx) != nil && ctx.Err() != nil {
		return "", context.Cause(ctx)
	}
	// A database that cannot be written is all the more worth a snapshot: for us it
	// has the journal, and for the original almost all.
	s.backupMu.Lock()
	defer s.backupMu.Unlock()
	return writeBackup(ctx, s.db.Load(), s.backupOptions().Dir, tag)
}

// BackupFile is Backup for a file that no Store has open. It leaves the file at its
// version, and deletes no backups.
func BackupFile(ctx context.Context, database string) (path string, err error) {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: database, ReadOnly: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		return "", err
	}
	name, err := writeBackup(ctx, db, BackupOptions{}.withDefaults(database).Dir, "")
	return backupPathPrefix + name, errors.Join(err, db.Close())
}

// writeBackup makes one file in dir and returns its name. It appears whole or not at all.
func writeBackup(ctx context.Context, db *sqlitedb.DB, dir, tag string) (name string, err error) {
	if err := os.MkdirAll(dir, backupDirMode); err != nil {
		return "", err
	}
	work, err := os.MkdirTemp(dir, backupTempPattern)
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
	return next.Name, syncDir(dir)
}

// compact rewrites a copy without its free pages and leaves it as one file.
func compact(ctx context.Context, path string) error {
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: path, Rollback: true, Setup: sqlitedb.AnySchema})
	if err != nil {
		return err
	}
	err = db.Alone(ctx, vacuum)
	return errors.Join(err, db.Close())
}

// pack compresses a file into the backup b at the path to.
func pack(ctx context.Context, from, to string, b BackupInfo) (err error) {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, fileMode)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, out.Close()) }()
	z, err := gzip.NewWriterLevel(out, gzip.BestSpeed)
	if err != nil {
		return err
	}
	z.Comment = b.comment()
	if _, err := io.Copy(z, &contextReader{ctx, in}); err != nil {
		return err
	}
	if err := z.Close(); err != nil {
		return err
	}
	return out.Sync()
}

// contextReader ends with its context.
type contextReader struct {
	ctx context.Context
	r   io.Reader
}

func (r *contextReader) Read(p []byte) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.r.Read(p)
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

const (
	// backupPoll is how often RunBackups looks whether a snapshot is due, at most:
	// the clock may be set, the file deleted.
	backupPoll = time.Minute

	// backupRetry is how long it waits after a failure.
	backupRetry = 10 * time.Minute
)

// RunBackups makes a snapshot whenever the newest is older than the interval
// allows, until ctx ends. Failures are logged and tried again. It begins by
// removing what a process that died while it made a snapshot has left.
func (s *Store) RunBackups(ctx context.Context) error {
	o := s.backupOptions()
	if o.Off {
		<-ctx.Done()
		return nil
	}
	s.removeTempDirs(o)
	for {
		wait := min(s.backupWait(o), backupPoll)
		if wait <= 0 {
			wait = min(o.Interval, backupPoll)
			if path, err := s.Backup(ctx); err == nil {
				s.log.Info("The agent database was backed up.", slog.String("file", path))
			} else if ctx.Err() == nil {
				s.log.Error("The agent database could not be backed up.", slog.Any("error", err))
				wait = backupRetry
			}
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil
		case <-timer.C:
		}
	}
}

// removeTempDirs removes what a process that died has left.
func (s *Store) removeTempDirs(o BackupOptions) {
	s.backupMu.Lock()
	defer s.backupMu.Unlock()
	for _, pattern := range []string{filepath.Join(o.Dir, backupTempPattern), filepath.Join(filepath.Dir(s.o.Path), restoreTempPattern)} {
		left, _ := filepath.Glob(pattern)
		for _, dir := range left {
			if err := os.RemoveAll(dir); err != nil {
				s.log.Warn("What an interrupted backup left stays.", slog.Any("error", err))
			}
		}
	}
}

// backupWait is how long the newest snapshot is good enough.
func (s *Store) backupWait(o BackupOptions) time.Duration {
	backups, err := ListBackups(o.Dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("The backups of the agent database cannot be listed.", slog.Any("error", err))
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
