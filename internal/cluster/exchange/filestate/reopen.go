package filestate

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/wakeup"
)

// damagedKept is how many damaged database files are kept on disk after being replaced.
const damagedKept = 2

// needsReopening reports whether err persists until the database is reopened.
func needsReopening(err error) bool {
	return unusable(err) || errors.Is(err, sqlitedb.ErrClosed)
}

// unusable reports whether err means that the database file must be replaced. That
// includes a file written by another application or by a later release; replacing it is
// safe because the content can be rebuilt.
func unusable(err error) bool {
	return sqlitedb.IsBroken(err) || errors.Is(err, sqlitedb.ErrForeign) || errors.Is(err, sqlitedb.ErrSchema)
}

// openOrRebuild opens the database, replacing an unusable file.
func (s *Store) openOrRebuild(ctx context.Context) (*sqlitedb.DB, nodeTable, error) {
	db, nodes, err := s.openChecked(ctx)
	if !unusable(err) {
		return db, nodes, err
	}
	aside, moveErr := moveAside(s.path, time.Now())
	if moveErr != nil {
		return nil, nil, errors.Join(err, moveErr)
	}
	s.epoch.Add(1)
	s.log.Warn("The database of file states is unusable; creating a new one, which fills automatically.",
		slog.String("file", s.path), slog.String("moved_to", aside), slog.Any("error", err))
	return s.openChecked(ctx)
}

// openChecked opens the database and reads its nodes. A non-empty write-ahead log means
// an unclean shutdown, so it then checks the whole file.
func (s *Store) openChecked(ctx context.Context) (*sqlitedb.DB, nodeTable, error) {
	wal, err := os.Stat(s.path + "-wal")
	unclean := err == nil && wal.Size() > 0
	db, err := sqlitedb.Open(ctx, options(s.path))
	if err != nil {
		return nil, nil, err
	}
	if unclean {
		err = db.QuickCheck(ctx)
	}
	var nodes nodeTable
	if err == nil {
		nodes, err = readNodeTable(ctx, db)
	}
	if err == nil {
		err = db.Protect(ctx, sqlitedb.Protection{Log: s.log, Health: s.health, Notifier: s.notifier, Refill: s.refill})
	}
	if err != nil {
		return nil, nil, errors.Join(err, db.Close())
	}
	return db, nodes, nil
}

// refill implements [sqlitedb.Protection.Refill]. It is called after another program
// has overwritten the database file. path holds whatever data could be rescued; refill
// deletes that file unless it is a valid cluster.db. It also tells the writer goroutine
// to fill the database again.
func (s *Store) refill(ctx context.Context, path string) error {
	s.overwritten.Store(true)
	wakeup.Notify(s.kick)
	db, err := sqlitedb.Open(ctx, options(path))
	if err != nil {
		return os.RemoveAll(path)
	}
	return db.Close()
}

// rewriteNodes writes the node states from memory again if another program has
// overwritten the database. It deletes the file states and increments s.epoch, which
// tells the Store's users to pass in each node's file states again.
func (s *Store) rewriteNodes(ctx context.Context) error {
	if !s.overwritten.Swap(false) {
		return nil
	}
	err := s.database().Write(ctx, func(c *sqlitedb.Conn) error {
		err := sqlitedb.ExecAll(c, "DELETE FROM inherited", "DELETE FROM file_state", "DELETE FROM file_count", "DELETE FROM node_state")
		for _, k := range s.nodes {
			k.merged = false
			if err == nil {
				err = writeNode(c, k.state, k.touched)
			}
		}
		return err
	})
	if err != nil {
		s.overwritten.Store(true)
		return err
	}
	s.epoch.Add(1)
	return nil
}

// reopen closes the database and opens it again, rebuilding it if necessary. cause is
// the error that made this necessary.
func (s *Store) reopen(ctx context.Context, cause error) error {
	s.dbMu.Lock()
	defer s.dbMu.Unlock()
	if err := s.db.Close(); err != nil {
		s.log.Warn("Closing the database of file states failed.", slog.Any("error", err))
	}
	db, nodes, err := s.openOrRebuild(ctx)
	if err != nil {
		return errors.Join(cause, err)
	}
	s.db, s.nodes = db, nodes
	return nil
}

// moveAside renames the database and its -wal and -shm files, and returns the new name.
// It deletes all but the newest damagedKept such databases.
func moveAside(path string, now time.Time) (string, error) {
	const mark = layout.DamagedInfix
	aside := path + mark + now.UTC().Format("20060102T150405.000")
	if err := sqlitedb.Rename(path, aside); err != nil {
		return "", fmt.Errorf("move %s aside: %w", path, err)
	}
	stamps := map[string]bool{}
	names, err := filepath.Glob(path + mark + "*")
	if err != nil {
		return "", fmt.Errorf("list %s: %w", path+mark+"*", err)
	}
	sort.Strings(names)
	for _, name := range slices.Backward(names) {
		stamp := name[:len(aside)]
		stamps[stamp] = true
		if len(stamps) <= damagedKept {
			continue
		}
		if err := os.Remove(name); err != nil {
			return "", fmt.Errorf("remove an old damaged database: %w", err)
		}
	}
	return aside, nil
}
