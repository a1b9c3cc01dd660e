package inventory

import (
	"context"
	"errors"
	"strings"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/sqlitedb"
)

// This file serves a cache of all agents' data: it announces changes, and reads closed files cheaply.

// Effect is the kind of a change to some parts of an agent's data.
type Effect uint8

// The effects.
const (
	Written  Effect = iota // rows may have changed
	Verified               // an integrity check has matched, and has deleted no row
	Deleted                // the database is gone
)

// Observer is called for each change to agents' data. A Peek that starts afterwards sees the change.
// An Observer must be fast, and must not call the Store.
type Observer func(agent.ID, agenttable.Parts, Effect)

// Observe sets the Store's only Observer. nil removes it.
func (s *Store) Observe(o *Observer) { s.observer.Store(o) }

func (s *Store) announce(id agent.ID, parts agenttable.Parts, e Effect) {
	if observe := s.observer.Load(); observe != nil {
		(*observe)(id, parts, e)
	}
}

func (s *Store) announceCommand(id agent.ID, text string, e Effect) {
	if s.observer.Load() != nil && !strings.HasPrefix(text, "sca query") {
		s.announce(id, agenttable.PartsOf(text), e)
	}
}

// runAndAnnounce is like run, for a command that wasn't announced when it was queued.
func (s *Store) runAndAnnounce(f *file, c command) (string, error) {
	_, args, _ := strings.Cut(c.text, " ")
	if s.observer.Load() == nil || !strings.HasPrefix(args, "integrity_check_global ") {
		s.announceCommand(f.id, c.text, Written)
		return s.run(f, c)
	}

	before := f.writtenRows()
	reply, err := s.run(f, c)
	effect := Written
	if reply == "ok " && f.writtenRows() == before+1 { // the one row is the record of the check
		effect = Verified
	}
	s.announceCommand(f.id, c.text, effect)
	return reply, err
}

// writtenRows returns how many rows the connection of the open transaction has written, or 0 after an error.
func (f *file) writtenRows() (rows int64) {
	_ = f.tx.Do(func(c *sqlitedb.Conn) error {
		return sqlitedb.Select(c, "SELECT total_changes()", func(row *sqlitedb.Stmt) error {
			rows = row.ColumnInt64(0)
			return nil
		})
	})
	return rows
}

// Peek is like Read, but doesn't call fn if the agent has no database. It reads a closed file through a
// connection of its own, so no open file has to make room. fn may be called more than once.
func (s *Store) Peek(ctx context.Context, id agent.ID, fn func(*sqlitedb.Conn) error) error {
	f, err := s.lock(ctx, id, forClient)
	if err != nil {
		return err
	}
	isDone, err := s.peekClosed(ctx, f, fn)
	s.unlock(f)
	if isDone {
		return err
	}
	return s.Read(ctx, id, fn)
}

// peekClosed reads a locked file. isDone is false if the file is in use, or must first be upgraded or
// recovered from a crash.
func (s *Store) peekClosed(ctx context.Context, f *file, fn func(*sqlitedb.Conn) error) (isDone bool, err error) {
	s.mu.Lock()
	isInUse := f.db != nil || f.bytes > 0
	s.mu.Unlock()
	if isInUse {
		return false, nil
	}
	if !s.onDisk(f.id) {
		return true, nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.o.SlowTime)
	defer cancel()
	var version agenttable.Version
	setup := func(c *sqlitedb.Conn) (err error) {
		version, err = readVersion(c)
		return err
	}
	db, err := sqlitedb.Open(ctx, sqlitedb.Options{Path: s.path(f.id), ReadOnly: true, Readers: 1, Setup: setup})
	if err != nil {
		return sqlitedb.IsBroken(err), err
	}
	if version < agenttable.Oldest {
		return version == noTables, db.Close()
	}
	err = db.Read(ctx, fn)
	return true, errors.Join(err, db.Close())
}
