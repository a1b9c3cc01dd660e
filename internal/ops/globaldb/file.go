package globaldb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/sqlitedb"
)

// withFile opens the agent database of a stopped node, calls work and closes the
// database.
func withFile(ctx context.Context, dir string, isMaster bool, work func(*agentdb.Store) error) error {
	path := filepath.Join(dir, layout.GlobalDB)
	if err := sqlitedb.MakeDir(filepath.Dir(path)); err != nil {
		return err
	}
	keep := math.MaxInt // keep all backups if the configuration is invalid
	if cfg, problems := config.Load(config.LoadOptions{Home: dir}); !config.HasErrors(problems) {
		keep = cfg.Backup.MaxFiles
	}
	store, err := agentdb.Open(ctx, agentdb.Options{Path: path, Master: isMaster, Backups: agentdb.BackupOptions{MaxFiles: keep}})
	if err != nil {
		return err
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var writer sync.WaitGroup
	var ended error
	writer.Go(func() { ended = store.Run(running) })
	err = work(store)
	stop()
	writer.Wait()
	return errors.Join(err, ended, store.Close())
}

// backupFile backs up the database file of a stopped node.
func backupFile(ctx context.Context, dir string) (path string, err error) {
	file := filepath.Join(dir, layout.GlobalDB)
	version, err := agentdb.FileVersion(ctx, file)
	if errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s does not exist; the node has never run", layout.GlobalDB)
	}
	if errors.Is(err, agentdb.ErrNewSchema) || err == nil && version >= 0 && version < agentdb.BaseSchema {
		return agentdb.BackupFile(ctx, file) // don't upgrade the schema: another release may still use the file
	}
	err = withFile(ctx, dir, false, func(s *agentdb.Store) error {
		path, err = s.Backup(ctx)
		return err
	})
	return path, err
}

// DeleteGroup deletes a group and its memberships from the database file of a stopped master, if the node has
// created that file.
func DeleteGroup(ctx context.Context, dir, name string) error {
	version, err := agentdb.FileVersion(ctx, filepath.Join(dir, layout.GlobalDB))
	if errors.Is(err, fs.ErrNotExist) || err == nil && version < agentdb.BaseSchema { // another release may still use an older file
		return nil
	}
	if err != nil {
		return err
	}
	return withFile(ctx, dir, true, func(s *agentdb.Store) error { return s.DeleteGroup(ctx, name) })
}

// restoreFile replaces the database file of a stopped node with a backup. If the
// current database is unusable, restoreFile renames it first and returns its new path
// as aside.
func restoreFile(ctx context.Context, dir, name string, save bool) (aside string, err error) {
	root, err := home.Open(dir)
	if err != nil {
		return "", err
	}
	defer root.Close()
	at, err := confine.Locate(root, layout.GlobalDB)
	if err != nil {
		return "", err
	}
	defer at.Close()
	path := at.Path()
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) {
		save = false // no database to save
	}
	restore := func(s *agentdb.Store) error { return s.Restore(ctx, name, save) }
	err = withFile(ctx, dir, false, restore)
	unusable := sqlitedb.IsBroken(err) || errors.Is(err, agentdb.ErrNewSchema) || errors.Is(err, agentdb.ErrNotAgents)
	if !unusable || !isUnusable(ctx, path) {
		return "", err
	}
	save = false
	mark := layout.DamagedInfix
	if errors.Is(err, agentdb.ErrNewSchema) {
		mark = ".newer-"
	}
	aside = path + mark + time.Now().Format("2006-01-02-15:04:05")
	if err := sqlitedb.Rename(path, aside); err != nil {
		return "", fmt.Errorf("move the database aside: %w", err)
	}
	err = nil
	if at.IsLink { // create the link's target, because a dangling link can't be opened
		err = atomicfile.Write(root, layout.GlobalDB, nil, atomicfile.Options{Mode: 0o640})
	}
	if err == nil {
		err = withFile(ctx, dir, false, restore)
	}
	if err != nil {
		return "", errors.Join(err, sqlitedb.Rename(aside, path))
	}
	return aside, nil
}

// isUnusable reports whether the database at path is damaged or has the wrong schema.
// After a failed restore, it tells the caller whether the database or the backup is to
// blame.
func isUnusable(ctx context.Context, path string) bool {
	report := Report{File: path}
	err := report.read(ctx)
	return sqlitedb.IsBroken(err) || err == nil && len(report.Problems) > 0
}
