package agentdb

import (
	"errors"
	"log/slog"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
)

// quietPeriod is how much time must pass after the last "disk full" error before
// the disk counts as writable again. One successful write isn't enough, because a
// small write may fit on a full disk.
const quietPeriod = 5 * time.Second

// condUnwritable means that agents' states can't be saved.
var condUnwritable = status.Declaration{
	Name:     "agent-database-unwritable",
	Severity: status.Critical,
	Title:    "The agent database can't be written",
}

// diskFull tracks whether writes fail because the disk is full. Only the writer uses
// it.
type diskFull struct {
	failing logging.Recurring
	last    time.Time     // time of the last failure; zero if writes work
	quiet   time.Duration // set to quietPeriod; tests shorten it
	timer   *time.Timer
	due     <-chan time.Time // fires when the next test write is due; nil if writes work
}

// checkDiskFull raises a health condition if the transaction or one of its operations
// failed on a full disk, or if the transaction couldn't begin. Repeated failures are logged
// only once, but every caller still gets its error.
func (s *Store) checkDiskFull(ran []*op, err error) {
	for _, o := range ran {
		if err == nil && sqlitedb.IsFull(o.err) {
			err = o.err
		}
	}
	remedy := "Free space on the disk that holds queue/db; the node recovers automatically."
	if _, panicked := errors.AsType[*panicError](err); err == nil || panicked || len(ran) > 0 && !sqlitedb.IsFull(err) {
		return
	}
	if !sqlitedb.IsFull(err) {
		remedy = "Check that queue/db/global.db is writable, and that no other program locks it."
	}
	s.diskFull.last = time.Now()
	text := sqlitedb.Text(err)
	s.diskFull.failing.Fail(s.log, slog.LevelError, "The agent database cannot be written.",
		slog.String("path", s.o.Path), slog.String("error", text))
	s.o.Health.Raise(condUnwritable, "The agent database cannot be written: "+text+".", remedy)
	s.diskFull.arm()
}

// arm schedules the next test write (see probe) unless one is scheduled already.
func (b *diskFull) arm() {
	if b.due == nil {
		b.timer = time.NewTimer(b.quiet)
		b.due = b.timer.C
	}
}

func (b *diskFull) stop() {
	if b.timer != nil {
		b.timer.Stop()
	}
}

// probe returns an operation that tests whether the file can be written again. Without
// it, an idle node might never notice that the disk has space again.
func (s *Store) probe() *op {
	s.diskFull.due = nil
	return &op{needsNewTx: true, fn: func(t *tx) error {
		return t.exec("UPDATE metadata SET value = value WHERE key = 'db_version'")
	}}
}

// afterProbe handles the result of a test write. If it succeeded and no write has
// failed for quietPeriod, the database counts as writable again. Otherwise afterProbe
// schedules another test write.
func (s *Store) afterProbe(probe *op) {
	if probe.err != nil || time.Since(s.diskFull.last) < s.diskFull.quiet {
		s.diskFull.arm()
		return
	}
	s.diskFull.last = time.Time{}
	s.diskFull.failing.Recovered(s.log, "The agent database can be written again.")
	s.o.Health.Clear(condUnwritable)
}
