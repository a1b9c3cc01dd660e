package inventory

import (
	"cmp"
	"context"
	"sync"
	"time"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/gctune"
)

const (
	// defaultMaxOpen is the default limit on open files. It is enough for all agents that
	// send policy results at the same time in a big installation.
	defaultMaxOpen = 512
	memoryPerFile  = 200 << 10 // roughly, of an open file

	// descriptorsPerFile is the number of descriptors that one open database needs: the
	// file, its write-ahead log and the log's index.
	descriptorsPerFile = 3

	// cachePerFile is the page cache budget of an open transaction, averaged over all
	// files. Real memory use is higher: the allocator rounds each page up to twice its
	// size.
	cachePerFile = 64 << 10

	// restTime is how long a file may go without a command before it counts as idle, if all files
	// can be open at once. Opening one costs about as much as a commit.
	restTime = time.Minute
)

// openLimit returns the effective value of o.MaxOpen.
func openLimit(o Options) int {
	limit := o.MaxOpen
	switch {
	case limit > 0:
	case o.MaxIdle < defaultMaxIdle:
		limit = o.MaxIdle
	default:
		limit = max(o.MaxIdle, gctune.Fit(defaultMaxOpen*memoryPerFile)/memoryPerFile)
	}
	budget := cmp.Or(o.Descriptors, descriptors.New(descriptors.Limit(), nil, nil))
	share := budget.Claim("agents' databases", descriptors.Large, limit*descriptorsPerFile)
	return max(share.Limit()/descriptorsPerFile, 1)
}

// leastCache returns the least page cache of all open transactions together.
var leastCache = sync.OnceValue(func() int { return gctune.Fit(2*defaultMaxOpen*cachePerFile) / 2 })

// cacheFullLocked reports whether the open transactions keep too many pages in memory.
func (s *Store) cacheFullLocked() bool {
	return s.cacheBytes > max(s.o.MaxOpen*cachePerFile, leastCache())
}

// ensureOpen opens a locked file unless it is open already. It closes other files to
// make room, and waits if they are all in use.
func (s *Store) ensureOpen(ctx context.Context, f *file) (err error) {
	if f.db != nil && f.tx == nil && s.isUpgradeDue(f) {
		s.closeFile(f) // close it, so that openFile below upgrades it
	}
	s.checkStamp(f)
	if f.db != nil {
		return nil
	}
	if err := s.reserve(ctx, f); err != nil {
		return err
	}
	// Ignore cancellation, because opening may include a long upgrade. If that were
	// aborted, the next request would have to start it again.
	if err = s.openFile(context.WithoutCancel(ctx), f); err != nil {
		s.mu.Lock()
		delete(s.open, f)
		s.mu.Unlock()
	}
	return err
}

// reserve adds f to the open files.
func (s *Store) reserve(ctx context.Context, f *file) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	for len(s.open) >= s.o.MaxOpen {
		switch c := s.candidatesLocked(); {
		case c.oldestIdle != nil:
			s.evictLocked(c.oldestIdle)
		case c.anyActive != nil:
			// Evict an arbitrary file, not the least recently used. If agents send in
			// rotation, the least recently used file is always the next to be needed.
			s.evictLocked(c.anyActive)
		default:
			if err := s.waitLocked(ctx, &s.released); err != nil {
				return err
			}
		}
	}
	s.open[f] = struct{}{}
	s.counts.Opened++
	s.trimLocked(s.o.MaxIdle - 1)
	return nil
}

// trimLocked closes files until at most maxIdle are idle and the pages of the open
// transactions fit in memory. It releases s.mu meanwhile.
func (s *Store) trimLocked(maxIdle int) {
	for {
		switch c := s.candidatesLocked(); {
		case c.idle > maxIdle:
			s.evictLocked(c.oldestIdle)
		case s.cacheFullLocked() && c.largestActive != nil:
			s.evictLocked(c.largestActive)
		default:
			return
		}
	}
}

// candidates describes the open files that aren't locked. An active file has a
// transaction, or is likely to get one soon; the others are idle.
type candidates struct {
	idle                                 int
	oldestIdle, anyActive, largestActive *file
}

func (s *Store) candidatesLocked() (c candidates) {
	// A file with queued commands normally counts as active and stays open. If more agents
	// are sending than files may be open, treat it as idle: keeping it open would cost much
	// memory and save little.
	keepPending := len(s.pending) <= s.o.MaxOpen
	recent := time.Now()
	if len(s.files) <= s.o.MaxOpen {
		recent = recent.Add(-restTime)
	}
	for f := range s.open {
		switch {
		case f.locked:
		case f.tx == nil && (f.bytes == 0 && !f.oldest.After(recent) || !keepPending):
			c.idle++
			if c.oldestIdle == nil || f.used < c.oldestIdle.used {
				c.oldestIdle = f
			}
		default:
			c.anyActive = f
			if c.largestActive == nil || f.cacheBytes > c.largestActive.cacheBytes {
				c.largestActive = f
			}
		}
	}
	return c
}

// evictLocked commits and closes an unlocked file. It releases s.mu meanwhile.
func (s *Store) evictLocked(f *file) {
	f.locked = true
	s.mu.Unlock()
	defer s.mu.Lock()
	defer s.unlock(f)
	if err := s.commit(f); err != nil {
		s.noteFailure(f, err)
	}
	s.closeFile(f)
}

// closeFile rolls back and closes a locked file, if it is open. It only logs a failure,
// because committed data is safe.
func (s *Store) closeFile(f *file) {
	if f.db == nil {
		return
	}
	s.rollback(f)
	if err := f.db.Close(); err != nil {
		s.o.Log.Warn("Closing the database of an agent failed", "error", err)
	}
	f.db = nil
	s.saveStamp(f)
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.open, f)
}
