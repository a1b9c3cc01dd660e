package agentdb

import (
	"log/slog"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/sqlitedb"
	"testudo/internal/platform/status"
)

const (
	condUnwritable = "agent-database-unwritable"

	// quietPeriod is how long no write may have found the disk full for the trouble to
	// be over: on a full disk a small write may fit now and then.
	quietPeriod = 5 * time.Second
)

// diskFull is whether the file can be written. It belongs to the writer.
type diskFull struct {
	failing logging.Recurring
	last    time.Time     // when a write found no room; zero while all is well
	quiet   time.Duration // calmAfter, but in tests
	timer   *time.Timer
	due     <-chan time.Time // when it is tried again; nil while all is well
}

// checkDiskFull says, once, that the file cannot be written. Who asked for a
// write is answered each time.
func (s *Store) checkDiskFull(ran []*op, err error) {
	for _, o := range ran {
		if err == nil && sqlitedb.IsFull(o.err) {
			err = o.err
		}
	}
	if !sqlitedb.IsFull(err) {
		return
	}
	s.diskFull.last = time.Now()
	text := sqlitedb.Text(err)
	s.diskFull.failing.Fail(s.log, slog.LevelError, "The agent database cannot be written.",
		slog.String("path", s.o.Path), slog.String("error", text))
	s.o.Health.Raise(condUnwritable, status.Critical, "The agent database cannot be written: "+text+".",
		"Make room on the disk of queue/db; the node goes on by itself.")
	s.diskFull.arm()
}

// arm sets when it is tried again, unless it is set.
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

// probe is an operation that writes something, to know whether that is possible
// again: perhaps nobody else has anything to write.
func (s *Store) probe() *op {
	s.diskFull.due = nil
	return &op{needsNewTx: true, fn: func(t *tx) error {
		return t.exec("UPDATE metadata SET value = value WHERE key = 'db_version'")
	}}
}

// afterProbe ends the trouble when a write has succeeded and none has failed for
// long enough.
func (s *Store) afterProbe(probe *op) {
	if probe.err != nil || time.Since(s.diskFull.last) < s.diskFull.quiet {
		s.diskFull.arm()
		return
	}
	s.diskFull.last = time.Time{}
	s.diskFull.failing.Recovered(s.log, "The agent database can be written again.")
	s.o.Health.Clear(condUnwritable)
}
