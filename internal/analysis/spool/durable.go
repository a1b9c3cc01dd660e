package spool

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"testudo/internal/platform/openfile"
)

// This file writes the stored records to disk.

// syncState describes the syncs of the segments. Spool.mu guards it.
type syncState struct {
	begun    uint64 // the number of the last sync that has begun
	err      error  // result of the last sync
	failures uint64 // how many syncs have failed
	failure  error  // the last error

	hasNewFiles bool // the directory has changed since the last sync began
	// progress is the number of the sync that covers the last position or part marker.
	progress uint64
	// succeeded is the number of the last sync without an error.
	succeeded uint64
}

// Sync writes the stored events to disk, so that they survive a power failure. It begins at once
// unless another sync is under way. All callers that arrive during a sync share the next sync.
func (s *Spool) Sync() error {
	s.mu.Lock()
	wanted := s.syncs.begun + 1
	s.mu.Unlock()

	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.syncs.begun < wanted {
		s.syncDirty()
	}
	return s.syncs.err
}

// SyncAfter calls add, which adds events, and then Sync. It also fails if another sync has failed
// meanwhile, because the kernel reports a lost write only once.
func (s *Spool) SyncAfter(add func() error) error {
	s.mu.Lock()
	failures := s.syncs.failures
	s.mu.Unlock()
	if err := add(); err != nil {
		return err
	}
	_ = s.Sync() // a failure shows in s.syncs.failures

	s.mu.Lock()
	defer s.mu.Unlock()
	if s.syncs.failures > failures {
		return fmt.Errorf("write the spool to disk: %w", s.syncs.failure)
	}
	return nil
}

// syncDirty syncs the changed segments, and the directory if it has changed. The caller holds
// s.maintaining and s.mu. syncDirty releases s.mu while it waits for the disk.
func (s *Spool) syncDirty() {
	state := &s.syncs
	state.begun++
	var dirty []*segment
	for _, g := range s.segments {
		if g != nil && g.isDirty {
			dirty = append(dirty, g)
			g.isDirty = false
		}
	}
	hasNewFiles := state.hasNewFiles
	state.hasNewFiles = false

	s.mu.Unlock()
	var err error
	for _, g := range dirty {
		err = errors.Join(err, g.sync())
	}
	if hasNewFiles {
		err = errors.Join(err, s.syncDirectory(), s.mark.sync())
	}
	s.mu.Lock()

	state.err = err
	if err == nil {
		state.succeeded = state.begun
		return
	}
	state.failures++
	state.failure = err
	state.hasNewFiles = state.hasNewFiles || hasNewFiles
	for _, g := range dirty {
		g.isDirty = true
	}
}

// syncDirectory syncs the spool's directory and its parent.
func (s *Spool) syncDirectory() error {
	err := openfile.Sync(os.OpenFile, s.dir)
	if isGone(err) { // somebody has deleted it, and Maintain deals with that
		return nil
	} else if err != nil {
		return err
	}
	return openfile.Sync(os.OpenFile, filepath.Dir(s.dir))
}

// noteProgress records that a position or a part marker was stored. The caller holds s.mu.
func (s *Spool) noteProgress() { s.syncs.progress = s.syncs.begun + 1 }

// syncProgress syncs the spool if a position or a part marker isn't on disk. If a power failure lost
// the position or marker but kept the alerts, their lines or parts would be analysed again.
func (s *Spool) syncProgress() error {
	s.mu.Lock()
	isSynced := s.syncs.succeeded >= s.syncs.progress
	s.mu.Unlock()
	if isSynced {
		return nil
	}
	return s.Sync()
}
