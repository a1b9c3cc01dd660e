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

// announce passes a change to the Observer, and to the file's matches.
func (s *Store) announce(f *file, parts agenttable.Parts, e Effect) {
	if e != Verified {
		f.changed.Or(uint32(parts))
	}
	if observe := s.observer.Load(); observe != nil {
		(*observe)(f.id, parts, e)
	}
}

// invalidate announces a change of a locked file that no command has made, and empties the file's caches.
func (s *Store) invalidate(f *file, parts agenttable.Parts, e Effect) {
	f.matches = nil
	s.forgetResults(f)
	s.announce(f, parts, e)
}

func (s *Store) announceCommand(f *file, text string) {
	if !strings.HasPrefix(text, "sca query") {
		s.announce(f, agenttable.PartsOf(text), Written)
	}
}

// runAndAnnounce is like run, for a command that wasn't announced when it was queued.
func (s *Store) runAndAnnounce(f *file, c command) (string, error) {
	s.announceCommand(f, c.text)
	return s.run(f, c)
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

// Addresses returns up to 256 addresses of an agent's interfaces, without the link-local ones, as the
// agent has spelt them.
func (s *Store) Addresses(ctx context.Context, id agent.ID) (addresses []string, err error) {
	const query = "SELECT DISTINCT substr(address, 1, 64) FROM sys_netaddr WHERE address NOT LIKE 'fe80:%' LIMIT 256"
	err = s.Peek(ctx, id, func(c *sqlitedb.Conn) error {
		addresses = nil
		return sqlitedb.Select(c, query, func(row *sqlitedb.Stmt) error {
			addresses = append(addresses, row.ColumnText(0))
			return nil
		})
	})
	return addresses, err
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
