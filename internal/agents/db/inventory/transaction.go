package inventory

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/sqlitedb"
)

// The functions in this file need the file's lock.

// maxTransaction is how long queued commands run before they are committed, even if
// more are waiting.
const maxTransaction = time.Second

// attempt calls work, which writes to the file. If work fails, attempt rolls back, so that
// the uncommitted commands will run again. If the file turns out to be damaged, overwritten
// or deleted, attempt retries work once with a usable file.
func (s *Store) attempt(ctx context.Context, f *file, work func() error) error {
	err := work()
	if err == nil {
		return nil
	}
	s.rollback(f)
	// Also retry after ErrReadOnly, which SQLite returns if the file was deleted. The next
	// transaction rebuilds the file.
	if s.closeIfUnusable(ctx, f, err) || errors.Is(err, sqlitedb.ErrReadOnly) {
		if err = work(); err == nil {
			return nil
		}
		s.rollback(f)
	}
	if ctx.Err() == nil && !errors.Is(err, errReadOnly) {
		s.noteFailure(f, err)
	}
	return err
}

// write commits the queued commands in the background. It drops them if the agent no
// longer exists.
func (s *Store) write(f *file) error {
	if !s.Admit(s.closing, f.id) { // Admit re-registers an agent whose row is missing only because of a restore
		s.countUnknown(f.id, s.drop(f))
		return nil
	}
	ctx := context.Background()
	return s.attempt(ctx, f, func() error { return s.flush(ctx, f) })
}

// flush runs and commits the queued commands, if there are any. It discards them if the
// file must not be changed.
func (s *Store) flush(ctx context.Context, f *file) error {
	s.take(f)
	if len(f.taken) == 0 {
		return nil
	}
	err := s.catchUp(ctx, f)
	if errors.Is(err, errReadOnly) {
		s.discard(f, err)
		return nil
	}
	if err != nil {
		return err
	}
	return s.commit(f)
}

// take moves the commands from f.queue to f.taken.
func (s *Store) take(f *file) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(f.taken) == 0 {
		f.taken, f.queue = f.queue, nil
	} else {
		f.taken, f.queue = append(f.taken, f.queue...), nil
	}
}

// catchUp runs the queued commands and leaves a transaction open.
func (s *Store) catchUp(ctx context.Context, f *file) error {
	if err := s.begin(ctx, f); err != nil {
		return err
	}
	if err := f.recordRepeats(); err != nil {
		return err
	}
	s.take(f)
	for began := time.Now(); f.ran < len(f.taken); {
		c := &f.taken[f.ran]
		reply, err := s.run(f, *c)
		if err != nil {
			return err
		}
		if !c.settled && strings.HasPrefix(reply, "err") && reply != replyFull {
			s.noteRefusal(f, c.text, reply)
			c.settled = true
		}
		f.ran++
		if time.Since(began) > maxTransaction {
			if err := s.commit(f); err != nil {
				return err
			}
			if err := s.begin(ctx, f); err != nil {
				return err
			}
			began = time.Now()
		}
	}
	return nil
}

// begin opens the file and starts a transaction, unless one is open already. If the file is
// due for an upgrade, begin commits the open transaction and starts a new one.
func (s *Store) begin(ctx context.Context, f *file) (err error) {
	if f.tx != nil && !s.isUpgradeDue(f) {
		return nil
	}
	if err := s.commit(f); err != nil {
		return err
	}
	if err := s.ensureOpen(ctx, f); err != nil {
		return err
	}
	if f.isReadOnly() {
		return errReadOnly
	}
	f.full = s.IsFull(f.id)
	if f.tx, err = f.db.Begin(context.WithoutCancel(ctx)); err != nil {
		return err
	}
	return f.tx.Do(f.checkVersion)
}

// run executes one command in the open transaction. A fault that concerns only this
// command becomes an "err" reply, because it would otherwise block the agent's queue
// for good.
func (s *Store) run(f *file, c command) (reply string, err error) {
	defer func() {
		if v := recover(); v != nil {
			s.dropped.Note(slog.LevelError, droppedinput.Panic, "agent "+f.id.String(), "Internal error in a command on the database of an agent.",
				slog.Any("panic", v), slog.String("stack", string(debug.Stack())))
			reply, err = "err Internal error", nil
		}
	}()
	err = f.tx.Do(func(conn *sqlitedb.Conn) (err error) {
		if f.full {
			reply, err = runWithoutGrowth(conn, f.version, c)
		} else {
			reply, err = agenttable.Run(conn, f.version, c.text, c.arrived)
		}
		return err
	})
	if reply == replyFull {
		s.noteFull(f)
	}
	if s.o.Changed != nil && strings.HasPrefix(reply, "ok") {
		if change, ok := agenttable.ChangeOf(c.text); ok {
			s.o.Changed(f.id, change)
		}
	}
	if err != nil && sqlitedb.IsStatementError(err) && f.tx.Active() {
		return "err Cannot execute SQL query; " + sqlitedb.Text(err), nil
	}
	return reply, err
}

// commit ends the transaction, if there is one, and forgets the commands that it holds.
func (s *Store) commit(f *file) error {
	if f.tx == nil {
		return nil
	}
	tx, n := f.tx, f.ran
	f.tx, f.ran = nil, 0
	if err := tx.Commit(); err != nil {
		return fmt.Errorf("%s: %w", s.path(f.id), err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetLocked(f, n)
	s.counts.Commits++
	s.counts.Committed += uint64(n)
	s.clearFailureLocked(f)
	return nil
}

// rollback ends the transaction, if there is one. Its commands stay queued.
func (s *Store) rollback(f *file) {
	if f.tx == nil {
		return
	}
	_ = f.tx.Rollback() // if this fails, SQLite finishes the rollback in the next transaction
	f.tx, f.ran = nil, 0
}

// drop forgets all uncommitted commands and returns their number.
func (s *Store) drop(f *file) int {
	s.rollback(f)
	s.take(f)
	f.matches = nil // they may have counted rows that were never committed
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forgetResultsLocked(f)
	n := len(f.taken)
	s.forgetLocked(f, n)
	return n
}

// forgetLocked removes the first n commands of f.taken.
func (s *Store) forgetLocked(f *file, n int) {
	for _, c := range f.taken[:n] {
		f.bytes -= c.bytes()
		s.queueBytes -= c.bytes()
	}
	switch f.taken = slices.Delete(f.taken, 0, n); {
	case len(f.taken) > 0:
		f.oldest = f.taken[0].arrived
	case len(f.queue) > 0:
		f.taken, f.oldest = nil, f.queue[0].arrived
	default:
		f.taken = nil
		delete(s.pending, f)
	}
}
