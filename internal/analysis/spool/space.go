package spool

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/status"
)

// This file creates, reuses and deletes segments.

const (
	// Segments start small, so that a quiet node needs little space, and grow with the spool.
	minSegment = 128 << 10
	maxSegment = 4 << 20
	// maxSpare is the total size of the empty segments that are kept. They save the work of
	// creating new ones, and take events while the disk is full.
	maxSpare = 16 << 20
	// stopReserve is how far a stopping node may exceed Options.MaxBytes; see OpenReserve.
	stopReserve = 256 << 20
)

// notWritten means that the spool can't take more events, because its files can't be written;
// senders wait (docs/reference/spool.md).
var notWritten = status.Declaration{
	Name:        "spool-not-written",
	Severity:    status.Critical,
	Title:       "The event spool can't be written",
	StopsAlerts: true,
}

// notSynced means that the disk reports errors when the node syncs the spool or the files of alerts.
var notSynced = status.Declaration{
	Name:     "spool-not-synced",
	Severity: status.Critical,
	Title:    "Events and alerts can't be synced to disk",
}

func (s *Spool) isSpare(g *segment) bool {
	return g != nil && g.live == 0 && !g.isRetired && !slices.Contains(s.heads[:], g)
}

// grow creates a segment for records of the given size. It returns nil if the limit or the
// disk doesn't allow that.
func (s *Spool) grow(records int) *segment {
	size := max(int(min(s.total/2, s.limit/32, maxSegment)), minSegment, segmentHeader+records)
	if s.total+int64(size) > s.ceiling {
		return nil
	}
	number := slices.Index(s.segments, nil)
	if number < 0 {
		number = len(s.segments)
		s.segments = append(s.segments, nil)
	}
	g := &segment{number: uint32(number), end: segmentHeader}
	file, err := s.create(g.name(), func(file *os.File) error { return writeEmpty(file, size) })
	if err == nil {
		g.data, err = mapFile(file, size)
	}
	if err != nil {
		s.fail(err)
		return nil
	}
	s.segments[number] = g
	s.total += int64(size)
	s.syncs.hasNewFiles = true
	s.mark.noteSegment(g, hasSegment)
	s.recovered()
	return g
}

// fail reports that events can't be stored. The spool doesn't grow until the next Maintain.
func (s *Spool) fail(err error) {
	s.failure = err
	s.limit = min(s.limit, s.total)
	s.ceiling = s.total
	s.failures.Fail(s.o.Log, slog.LevelError, "Can't store more events in the spool; their senders wait.", slog.Any("err", err))
	s.o.Health.Raise(notWritten, "Can't store more events in the spool: "+err.Error(),
		"Free disk space, or make "+s.dir+" writable for the node's account. Senders wait until then.")
}

func (s *Spool) recovered() {
	if s.failure != nil {
		s.failure = nil
		s.failures.Recovered(s.o.Log, "The spool takes events again.")
		s.o.Health.Clear(notWritten)
	}
}

// retire ends the use of a segment for new records.
func (s *Spool) retire(g *segment) {
	g.isRetired = true
	if at := slices.Index(s.heads[:], g); at >= 0 {
		s.heads[at] = nil
	}
}

// finish marks records as finished, and empties the segments that have no others. The caller
// holds s.mu.
func (s *Spool) finish(tickets ...Ticket) {
	for rest := tickets; len(rest) > 0; {
		s.awaitDisk()
		err := guard(func() {
			for ; len(rest) > 0; rest = rest[1:] {
				s.segments[rest[0].segment].data[rest[0].offset] = isFinished
			}
		})
		if err != nil {
			s.retire(s.segments[rest[0].segment])
			rest = rest[1:]
		}
	}
	for _, t := range tickets {
		g := s.segments[t.segment]
		g.isDirty = true
		g.live--
		if g.live == 0 {
			s.empty(g)
		}
	}
}

func (s *Spool) empty(g *segment) {
	s.used -= int64(g.end - segmentHeader)
	g.end = segmentHeader
	g.isDirty = true
	if !g.isRetired && guard(func() { g.writeEnd(segmentHeader) }) != nil {
		s.retire(g)
	}
	// Don't wake all waiting senders whenever a lane has caught up: that happens at every commit.
	if !slices.Contains(s.heads[:], g) || s.total+minSegment > s.limit {
		s.room.Notify()
	}
}

// Maintain deletes the segments that aren't needed, adapts the limit to the free disk space,
// syncs, and makes a checkpoint. Call it once a second.
func (s *Spool) Maintain() {
	s.mark.forget(time.Now().Add(-responseTime))
	for _, g := range s.trim(s.commits.reopenDeleted()) {
		_ = g.unmap() // it can only fail for a range that isn't mapped
	}
	s.recordLoss()
	err := errors.Join(s.Checkpoint(), s.Sync())
	if err == nil {
		s.o.Health.Clear(notSynced)
		return
	}
	s.syncFailures.Fail(s.o.Log, slog.LevelError, "Can't write events and alerts to disk; a power failure would lose them.", slog.Any("err", err))
	s.o.Health.Raise(notSynced, "Can't write events and alerts to disk: "+err.Error(),
		"Check the disk and the kernel's log. Until the disk works, a power failure can lose the latest alerts. Senders over HTTP have to repeat the batches that can't be written.")
}

// trim deletes the files of retired segments and of surplus empty ones, and returns these
// segments. If isDeleted is set, somebody has deleted the directory.
func (s *Spool) trim(isDeleted bool) (deleted []*segment) {
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropExtraHeads()
	s.forgetIdleSenders()
	spare := int64(0)
	for i, g := range s.segments {
		if g != nil && isDeleted {
			s.retire(g)
		}
		isSpare := s.isSpare(g)
		if isSpare {
			spare += int64(len(g.data))
		}
		if isSpare && spare > min(maxSpare, s.limit/4) || g != nil && g.isRetired && g.live == 0 {
			s.mark.noteSegment(g, noSegment)
			s.syncs.hasNewFiles = true
			_ = os.Remove(filepath.Join(s.dir, g.name())) // if the file stays, the next start finds no waiting record in it
			deleted = append(deleted, g)
			s.segments[i] = nil
			s.total -= int64(len(g.data))
		}
	}
	s.setLimit()
	if s.failure != nil {
		s.grow(0)
	}
	s.unthrottleStalled()
	s.room.Notify()
	s.reportDamage()
	return deleted
}

// OpenReserve lets Add exceed the limit by stopReserve. Call it when the node stops, before the inputs store
// the events that wait in their sockets and buffers. Pace keeps its limit, so the reserve goes only to inputs
// that no longer wait for it.
func (s *Spool) OpenReserve() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.isStopping = true
	s.setLimit()
	s.room.Notify()
}

// setLimit lets the spool take at most half of the space that is left for it, or three quarters with its
// reserve. A spool that filled the disk could never be emptied, because no alert could be written.
func (s *Spool) setLimit() {
	s.limit = s.o.MaxBytes
	withReserve := s.o.MaxBytes + stopReserve
	disk := diskreserve.At(s.dir)
	if disk.Total == 0 { // somebody has deleted the directory
		disk = diskreserve.At(filepath.Dir(s.dir))
	}
	if disk.Total > 0 {
		space := disk.Room() + s.total
		s.limit = min(s.limit, max(space/2, s.total, minSegment))
		withReserve = min(withReserve, max(space-space/4, s.limit))
	}
	s.ceiling = s.limit
	if s.isStopping {
		s.ceiling = withReserve
	}
}
