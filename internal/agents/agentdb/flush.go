package agentdb

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
)

// Whether an agent is to be reported changes twice with each report of it: when
// it has changed and when the master has confirmed. The second, and the marks of
// a new session, are at once so in the roster, which is what counts, and in the
// file a little later: with the next write of the row, or after marksLater. Until
// then the record lags.
//
// A crash in between does no harm. What the file still calls unreported is
// reported again, and what it does not yet is marked anew by the next session.
// Whoever reads the column through the store finds it caught up.

const (
	// flushDelay is how long the file may lag: longer than most agents are silent.
	flushDelay = 30 * time.Second
	// flushPause is how long others get their turn between two parts of it.
	flushPause = 10 * time.Millisecond
)

// setSyncreq records in the roster whether an agent is to be reported.
func (t *tx) setSyncreq(id agent.ID, syncreq bool) {
	if r := t.edit(id); r != nil && r.syncreq != syncreq {
		r.syncreq, r.syncDirty = syncreq, !r.syncDirty
	}
}

// flushTimer is the writer's alarm for rows that lag.
type flushTimer struct {
	timer *time.Timer
	due   <-chan time.Time // nil while nothing lags
	next  time.Duration

	failing logging.Recurring
}

// arm sets the alarm unless it is set. more tells that the parts are not done yet.
func (l *flushTimer) arm(unflushed, more bool) {
	switch {
	case !unflushed:
		l.stop()
		l.due, l.next = nil, 0
	case l.due == nil:
		if l.next == 0 || !more {
			l.next = flushDelay
		}
		l.timer = time.NewTimer(l.next)
		l.due, l.next = l.timer.C, 0
	}
}

func (l *flushTimer) stop() {
	if l.timer != nil {
		l.timer.Stop()
	}
}

// flushOp is an operation that writes the next rows that lag.
func (s *Store) flushOp(l *flushTimer) *op {
	l.due, l.next = nil, flushPause
	return &op{fn: func(t *tx) error {
		if err := t.flushSyncStatus(s.roster.dirtyIDs(batchSize)); err != nil {
			return err
		}
		return t.flushJournalBatch()
	}}
}

// afterFlush leaves the file alone for a while when it has not taken the part.
func (s *Store) afterFlush(l *flushTimer, flush *op) {
	err := flush.err
	if err == nil {
		l.failing.Recovered(s.log, "What the rows of agents lacked is written again.")
		return
	}
	l.next = flushDelay
	l.failing.Fail(s.log, slog.LevelError, "What the rows of agents lack could not be written; it is kept and tried again.", slog.Any("error", err))
}

// flushSyncStatus writes what lags of some agents.
func (t *tx) flushSyncStatus(ids []agent.ID) error {
	for _, id := range ids {
		if r, ok := t.get(id); ok && r.syncDirty {
			if err := t.setKeepalive(id, nullTime, r.syncreq); err != nil {
				return err
			}
		}
	}
	return nil
}

// dirtyIDs returns the agents whose row lags, at most so many.
func (r *roster) dirtyIDs(limit int) (ids []agent.ID) {
	limit = min(limit, int(r.dirtyCount.Load()))
	for a := range r.after(beforeAll) {
		if len(ids) == limit {
			break
		}
		if a.syncDirty {
			ids = append(ids, a.id)
		}
	}
	return ids
}

// hasUnflushed tells whether the file has yet to be told something.
func (s *Store) hasUnflushed() bool {
	return s.roster.dirtyCount.Load() > 0 || s.journal.inUse.Load()
}

// flushAgents writes what lags of agents, given in ascending order.
func (s *Store) flushAgents(ctx context.Context, ids ...agent.ID) error {
	var dirty []agent.ID
	for _, id := range ids {
		if s.journal.isBehind(id) {
			dirty = append(dirty, id)
		} else if s.roster.dirtyCount.Load() > 0 {
			if r, ok := s.roster.get(id); ok && r.syncDirty {
				dirty = append(dirty, id)
			}
		}
	}
	return s.flushRows(ctx, dirty)
}

func (s *Store) flushRows(ctx context.Context, ids []agent.ID) error {
	for batch := range slices.Chunk(ids, batchSize) {
		err := s.write(ctx, false, func(t *tx) error {
			if err := t.flushSyncStatus(batch); err != nil {
				return err
			}
			return t.flushKeepalives(batch)
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// flushJournal has all rows follow that are behind the journal.
func (s *Store) flushJournal(ctx context.Context) error {
	return s.flushRows(ctx, s.journal.allBehind())
}

// flushAll writes all that lags.
func (s *Store) flushAll(ctx context.Context) error {
	if err := s.flushJournal(ctx); err != nil {
		return err
	}
	for s.roster.dirtyCount.Load() > 0 {
		if err := s.flushRows(ctx, s.roster.dirtyIDs(batchSize)); err != nil {
			return err
		}
	}
	return nil
}

// readGuard is what a statement can read of the columns in which rows lag.
type readGuard struct {
	keepalive, syncStatus bool
	flushed               bool // it may
}

// newReadGuard is for one statement. SQLite tells of no column that a join compares
// because both sides have it.
func newReadGuard(statement string, flushed bool) readGuard {
	lower := strings.ToLower(statement)
	joins := strings.Contains(lower, "natural") || strings.Contains(lower, "using")
	return readGuard{keepalive: joins, syncStatus: joins, flushed: flushed}
}

func (n *readGuard) mayRead(table, column string) bool {
	if table != "agent" {
		return true
	}
	switch column {
	case "last_keepalive":
		n.keepalive = true
	case "sync_status":
		n.syncStatus = true
	default:
		return true
	}
	return n.flushed
}

// flushDirectly writes all that lags by the given connection; the roster is to be
// read anew behind it, and the journal is then empty.
func (s *Store) flushDirectly(c *sqlitedb.Conn) error {
	for _, id := range s.journal.allBehind() {
		if r, ok := s.roster.get(id); ok {
			if err := writeKeepalive(c, id, journalEntry{r.keepalive, r.syncreq}); err != nil {
				return err
			}
		}
	}
	for _, id := range s.roster.dirtyIDs(int(s.roster.dirtyCount.Load())) {
		r, _ := s.roster.get(id)
		if err := writeSyncStatus(c, id, r.syncreq); err != nil {
			return err
		}
	}
	return emptyJournal(c)
}

// finalFlush writes all that lags at the writer's end.
func (s *Store) finalFlush() error {
	if !s.hasUnflushed() {
		return nil
	}
	if err := s.db.Load().Write(context.Background(), s.flushDirectly); err != nil {
		return fmt.Errorf("agent database: write what the rows of agents lack: %w", err)
	}
	return nil
}
