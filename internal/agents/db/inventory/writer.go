package inventory

import (
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// maxWriters is how many files are written in the background at once. A commit mostly
	// waits for the disk.
	maxWriters = 8

	// The delay before a command is committed is delayPerFile times the number of files
	// with uncommitted commands, clamped to minDelay and maxDelay. Writing a file costs
	// about 2 ms of CPU time, as much as a hundred events. This allows five commits a second
	// until the delay has reached maxDelay.
	delayPerFile = 200 * time.Millisecond
	minDelay     = time.Second
	maxDelay     = 10 * time.Second

	// tick is how often the scheduler looks for commands that have become due.
	tick = 250 * time.Millisecond

	// idleCheck is how often an unused open file is checked for tampering. Hundreds can be open.
	idleCheck = 5 * time.Second

	// sampleSize limits how many files the scheduler compares to choose one.
	sampleSize = 256
)

func (s *Store) delayLocked() time.Duration {
	return min(max(time.Duration(len(s.pending))*delayPerFile, minDelay), maxDelay)
}

// agentBytes returns how much one agent may queue, so that it can't fill the queue on its
// own.
func (s *Store) agentBytes() int { return max(s.o.QueueBytes/12, 1) }

// batchBytes returns the size at which an agent's commands are written without delay.
func (s *Store) batchBytes() int { return s.agentBytes() / 2 }

// shortLocked reports whether the queue is nearly full.
func (s *Store) shortLocked() bool { return s.queueBytes >= s.o.QueueBytes-s.agentBytes() }

// schedule starts background writers until the store closes.
func (s *Store) schedule() {
	for s.closing.Err() == nil {
		var next <-chan time.Time
		if s.startWriters() {
			next = lifecycle.Tick(tick)
		}
		select {
		case <-next:
		case <-s.wake:
		case <-s.closing.Done():
		}
	}
}

// startWriters starts writing the files that are due, or closes idle files if nothing is to be
// written. It reports whether anything is left to check later.
func (s *Store) startWriters() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	now := time.Now()
	for s.writers < min(maxWriters, s.o.MaxOpen) {
		f := s.chooseLocked(now)
		if f == nil {
			break
		}
		s.clock++
		s.writers++
		f.locked, f.used = true, s.clock
		discard := s.needsRoomLocked(f) && f.failure.hopeless(now)
		s.running.Go(func() { s.writeInBackground(f, discard) })
	}
	s.expireConditionLocked(now)
	if len(s.pending) == 0 {
		s.trimLocked(s.o.MaxIdle)
	}
	return len(s.pending) > 0 || len(s.open) > s.o.MaxIdle || !s.lastFailure.IsZero()
}

// needsRoomLocked reports whether f should be written to free memory.
func (s *Store) needsRoomLocked(f *file) bool { return f.bytes >= s.batchBytes() || s.shortLocked() }

// chooseLocked returns the file to write next, or nil. If some files are due by age and
// others by size, it alternates, so that neither kind starves.
func (s *Store) chooseLocked(now time.Time) *file {
	var oldest, largest *file
	due, seen := now.Add(-s.delayLocked()), 0
	for f := range s.pending {
		seen++
		if seen > sampleSize {
			break
		}
		if f.locked {
			continue
		}
		paused := now.Before(f.failure.retryAt)
		if !paused && !f.oldest.After(due) && (oldest == nil || f.oldest.Before(oldest.oldest)) {
			oldest = f
		}
		if (!paused || f.failure.hopeless(now)) && s.needsRoomLocked(f) && (largest == nil || f.bytes > largest.bytes) {
			largest = f
		}
	}
	if s.tookLargest = largest != nil && (oldest == nil || !s.tookLargest); s.tookLargest {
		return largest
	}
	return oldest
}

// writeInBackground writes and unlocks f. If that fails and discard is set, it drops the
// file's commands.
func (s *Store) writeInBackground(f *file, discard bool) {
	if err := s.write(f); err != nil && discard {
		s.discard(f, err)
	}
	s.unlock(f)
	s.mu.Lock()
	s.trimLocked(s.o.MaxIdle)
	s.writers--
	s.mu.Unlock()
	wakeup.Notify(s.wake)
}
