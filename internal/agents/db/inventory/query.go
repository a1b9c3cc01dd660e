package inventory

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lazyregexp"
	"testudo/internal/platform/sqlitedb"
)

// MaxReply is the maximum size in bytes of a reply on the wdb socket, including the
// leading "ok". Store.SQL stops collecting rows beyond this size.
const MaxReply = 65536

// routineWrite matches the statements that may write even if Options.Writable is false.
// Wazuh's API uses them to clear scan results, and Wazuh's vulnerability detector uses
// them to record scans.
var routineWrite = lazyregexp.New(`(?i)^\s*(delete from (fim_entry|pm_event)\s*;?\s*$|update vuln_metadata set |update sys_programs set cpe\b)`)

// SQL runs the first statement in the text on the agent's database and returns the rows
// as a JSON array (docs/internals/agentdb.md#json), or "[]" if there are none. It
// stops adding rows once the array exceeds MaxReply; the caller must truncate such a
// result. The statement sees all queued commands. It is interrupted after
// Options.Timeout, or earlier if it keeps the agent's events waiting. SQL returns
// ErrQuery, ErrWriteRefused, ErrNoAgent, ErrOpen, ErrClosed or the context's error.
func (s *Store) SQL(ctx context.Context, id agent.ID, statement string) ([]byte, error) {
	var rows []byte
	run := func(c *sqlitedb.Conn) (err error) {
		rows, err = sqlitedb.SelectJSON(c, statement, MaxReply)
		return err
	}
	timed, cancel := context.WithTimeout(ctx, s.o.Timeout)
	defer cancel()
	err := s.withDB(timed, id, func(ctx context.Context, f *file) error {
		if strings.Contains(strings.ToLower(statement), "sync_info") {
			if err := s.commitRepeats(ctx, f); err != nil {
				return err
			}
		}
		// Try a read-only connection first. It detects every write, however the
		// statement is phrased.
		err := f.db.Read(ctx, run)
		if !errors.Is(err, sqlitedb.ErrReadOnly) {
			return err
		}
		if !s.o.Writable && !routineWrite.MatchString(statement) {
			return ErrWriteRefused
		}
		s.invalidate(f, agenttable.AllParts, Written)
		return f.db.Write(ctx, run)
	})
	if err != nil {
		return nil, fmt.Errorf("agent %s: %w", id, queryError(ctx, err))
	}
	return rows, nil
}

// Read calls fn with a read-only connection to the agent's database, which has all queued
// commands. It is interrupted if it keeps the agent's events waiting.
func (s *Store) Read(ctx context.Context, id agent.ID, fn func(*sqlitedb.Conn) error) error {
	return s.withDB(ctx, id, func(ctx context.Context, f *file) error { return f.db.Read(ctx, fn) })
}

// ReadVersioned is like Read, and also passes the database's schema version.
func (s *Store) ReadVersioned(ctx context.Context, id agent.ID, fn func(*sqlitedb.Conn, agenttable.Version) error) error {
	return s.withDB(ctx, id, func(ctx context.Context, f *file) error {
		return f.db.Read(ctx, func(c *sqlitedb.Conn) error { return fn(c, f.version) })
	})
}

// Import replaces parts of the agent's data with another node's rows, in one transaction. It returns
// the database's schema version.
func (s *Store) Import(ctx context.Context, id agent.ID, parts agenttable.Parts, rows []agenttable.Rows) (v agenttable.Version, err error) {
	if !s.Admit(ctx, id) {
		return 0, ErrNoAgent
	}
	err = s.withFile(ctx, id, func(f *file) error {
		v = f.version
		if f.isReadOnly() {
			return errReadOnly
		}
		s.invalidate(f, parts, Written)
		return f.db.Write(ctx, func(c *sqlitedb.Conn) error { return parts.Import(c, v, rows) })
	})
	return v, err
}

// Vacuum compacts the agent's database and returns the remaining fragmentation in
// percent.
func (s *Store) Vacuum(ctx context.Context, id agent.ID) (fragmentation int, err error) {
	err = s.withDB(ctx, id, func(ctx context.Context, f *file) (err error) {
		fragmentation, err = f.db.Vacuum(ctx)
		return err
	})
	return fragmentation, err
}

// Fragmentation returns the percentages of fragmented and of unused pages in the agent's
// database; see [sqlitedb.Fragmentation].
func (s *Store) Fragmentation(ctx context.Context, id agent.ID) (fragmentation, free int, err error) {
	err = s.withDB(ctx, id, func(ctx context.Context, f *file) error {
		return f.db.Read(ctx, func(c *sqlitedb.Conn) (err error) {
			fragmentation, free, err = sqlitedb.Fragmentation(c)
			return err
		})
	})
	return fragmentation, free, err
}

// withDB is like withFile, but for work that may be slow. The context passed to fn ends
// when the store closes, or when fn has run for Options.SlowTime and events or a
// removal are waiting for the file.
func (s *Store) withDB(ctx context.Context, id agent.ID, fn func(context.Context, *file) error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return s.withFile(ctx, id, func(f *file) error {
		ctx, cancel := context.WithCancelCause(ctx)
		var watching sync.WaitGroup
		defer watching.Wait()
		defer cancel(nil)
		watching.Go(func() { cancel(s.waitForInterruption(ctx, f)) })
		return fn(ctx, f)
	})
}

// waitForInterruption blocks until the holder of f's lock should be interrupted, and
// returns the reason. It returns nil if ctx ends first.
func (s *Store) waitForInterruption(ctx context.Context, f *file) error {
	timer := time.NewTimer(s.o.SlowTime)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-s.closing.Done():
			return ErrClosed
		case <-timer.C:
		}
		s.mu.Lock()
		awaited := f.awaited
		s.mu.Unlock()
		if awaited {
			return errors.New("interrupted because the agent's events were waiting")
		}
		timer.Reset(tick)
	}
}

// queryError wraps a database error in ErrQuery. It returns this package's own errors
// unchanged, and the context's cause if the context has ended.
func queryError(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for _, own := range []error{ErrOpen, ErrClosed, ErrNoAgent, ErrWriteRefused} {
		if errors.Is(err, own) {
			return err
		}
	}
	return fmt.Errorf("%w: %w", ErrQuery, err)
}
