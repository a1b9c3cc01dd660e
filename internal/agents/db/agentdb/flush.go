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

// An agent's sync_status changes twice each time a worker sends the agent to the
// master: to "syncreq" when the agent changes, and back to "synced" when the master
// confirms. To save writes, the confirmation and ReportAll change only the in-memory
// record and mark it as dirty. The row is updated with its next write, or by a flush
// after flushDelay.
//
// A crash before the flush is harmless. Agents whose rows still say "syncreq" are sent
// again, and the worker calls ReportAll anyway when it reconnects. Methods that return
// the column flush it first, except for Query.

const (
	// flushDelay is how long rows may stay out of date in a small fleet. Most agents send a
	// keep-alive sooner, which updates their sync_status at no extra cost.
	flushDelay = 30 * time.Second
	// flushPause is the gap between two batches of a flush, in which other writes run.
	flushPause = 10 * time.Millisecond
)

// flushDelayFor returns the time between two flushes. A flush rewrites the rows of all active agents, so
// the time grows with their number, until their keep-alives would fill a quarter of the journal.
func flushDelayFor(agents int) time.Duration {
	const perAgent, keepaliveInterval = 30 * time.Millisecond, 10 * time.Second
	longest := keepaliveInterval * maxJournalIDs / 4 / time.Duration(max(agents, 1))
	return max(min(perAgent*time.Duration(agents), longest), flushDelay)
}

// setSyncreq sets whether an agent has changes to send to the master. It changes only
// the in-memory record; the row's sync_status is written later. It leaves record.partial
// as it is.
func (t *tx) setSyncreq(id agent.ID, syncreq bool) {
	if r := t.edit(id); r != nil && r.syncreq != syncreq {
		r.syncreq, r.syncDirty = syncreq, !r.syncDirty
	}
}

// flushTimer schedules the writer's next flush.
type flushTimer struct {
	timer *time.Timer
	due   <-chan time.Time // nil while there is nothing to flush
	next  time.Duration

	failing logging.Recurring
}

// arm starts the timer if there is unflushed data and the timer isn't running yet. It
// stops the timer if there is no unflushed data. The argument "more" is true if a flush
// is in progress and has batches left to write.
func (l *flushTimer) arm(unflushed, more bool, agents int) {
	switch {
	case !unflushed:
		l.stop()
		l.due, l.next = nil, 0
	case l.due == nil:
		if l.next == 0 || !more {
			l.next = flushDelayFor(agents)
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

// flushOp returns an operation that flushes the next batch of rows.
func (s *Store) flushOp(l *flushTimer) *op {
	l.due, l.next = nil, flushPause
	return &op{fn: func(t *tx) error {
		if err := t.flushSyncStatus(s.roster.dirtyIDs(batchSize)); err != nil {
			return err
		}
		return t.flushJournalBatch()
	}}
}

// afterFlush logs the outcome of a flush. After a failure the next attempt waits for
// flushDelay.
func (s *Store) afterFlush(l *flushTimer, flush *op) {
	err := flush.err
	if err == nil {
		l.failing.Recovered(s.log, "Keep-alives and sync states are written to the agents' rows again.")
		return
	}
	l.next = flushDelay
	l.failing.Fail(s.log, slog.LevelError, "Can't write keep-alives and sync states to the agents' rows; retrying in 30 s.", slog.Any("error", err))
}

// flushSyncStatus writes sync_status to the rows of the given agents, skipping rows
// that are up to date.
func (t *tx) flushSyncStatus(ids []agent.ID) error {
	for _, id := range ids {
		if r, ok := t.get(id); ok && r.syncDirty {
			if err := t.setKeepaliveMark(id, nullTime, r.mark()); err != nil {
				return err
			}
		}
	}
	return nil
}

// dirtyIDs returns at most limit agents whose sync_status hasn't been flushed.
func (r *roster) dirtyIDs(limit int) (ids []agent.ID) {
	limit = min(limit, int(r.dirtyCount.Load()))
	for a := range r.having(traitSyncDirty, beforeAll) {
		if len(ids) == limit {
			break
		}
		ids = append(ids, a.id)
	}
	return ids
}

// hasUnflushed reports whether a flush is needed: some sync_status hasn't been written
// yet, or the keep-alive journal has entries.
func (s *Store) hasUnflushed() bool {
	return s.roster.dirtyCount.Load() > 0 || s.journal.inUse.Load()
}

// flushAgents brings the rows of the given agents up to date. The ids must be
// ascending.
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

// flushJournal writes all keep-alives that are only in the journal to the agents' rows.
func (s *Store) flushJournal(ctx context.Context) error {
	return s.flushRows(ctx, s.journal.allBehind())
}

// flushAll brings all rows up to date.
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

// readGuard records whether an SQL statement reads last_keepalive or sync_status. It
// denies such reads while these columns may be out of date.
type readGuard struct {
	keepalive, syncStatus bool
	flushed               bool // the rows are up to date, so reads are allowed
}

// newReadGuard returns the guard for one statement. A statement with a NATURAL or USING
// join is assumed to read both last_keepalive and sync_status, because SQLite's
// authorizer doesn't report the columns that such a join compares.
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

// flushDirectly writes all unflushed keep-alives and sync_status values to the agents'
// rows, using the connection c, and empties the keep-alive journal table. It doesn't
// update the state in memory. Unless the store is closing, the caller must then reload
// the agents' records (s.roster) and clear s.journal.
func (s *Store) flushDirectly(c *sqlitedb.Conn) error {
	for _, id := range s.journal.allBehind() {
		if r, ok := s.roster.get(id); ok {
			if err := writeKeepalive(c, id, journalEntry{r.keepalive, r.mark()}); err != nil {
				return err
			}
		}
	}
	for _, id := range s.roster.dirtyIDs(int(s.roster.dirtyCount.Load())) {
		r, _ := s.roster.get(id)
		if err := writeSyncStatus(c, id, r.mark()); err != nil {
			return err
		}
	}
	return emptyJournal(c)
}

// finalFlush brings all rows up to date when the writer stops.
func (s *Store) finalFlush() error {
	if !s.hasUnflushed() {
		return nil
	}
	if err := s.db.Load().Write(context.Background(), s.flushDirectly); err != nil {
		return fmt.Errorf("agent database: flush keep-alives and sync states: %w", err)
	}
	return nil
}
