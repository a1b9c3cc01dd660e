package spool

import (
	"maps"

	"testudo/internal/platform/openfile"
)

// This file discards commits once their effects are on disk: the outputs in their files, and the
// states of the finished records in their segments.

// maxCommitFile is the size at which the spool switches to the other commit file. A small spool
// switches earlier, at an eighth of its limit.
const maxCommitFile = 128 << 20

// Checkpoint syncs the output files, and discards all commits whose outputs are written. It writes outputs
// again if the disk has failed to store them. After an error, the commits stay.
func (s *Spool) Checkpoint() error {
	c := &s.commits
	c.checkpointing.Lock()
	defer c.checkpointing.Unlock()
	if err := s.switchCommitFiles(); err != nil {
		return err
	}
	return s.discardPrevious()
}

// makeRoomForCommit switches to the other commit file if the current one is full. That waits for
// the disk only if Maintain hasn't kept up.
func (s *Spool) makeRoomForCommit() error {
	s.mu.Lock()
	limit := min(maxCommitFile, s.limit/8)
	s.mu.Unlock()
	c := &s.commits
	c.mu.Lock()
	shouldSwitch := c.current.end > limit && !c.isPrepared
	c.mu.Unlock()
	if !shouldSwitch {
		return nil
	}
	c.checkpointing.Lock()
	defer c.checkpointing.Unlock()
	return s.switchCommitFiles()
}

// switchCommitFiles makes the previous file the current one, if its commits can be discarded. It
// never separates a prepared commit from the commit that syncs it. The caller holds checkpointing.
func (s *Spool) switchCommitFiles() error {
	if err := s.discardPrevious(); err != nil {
		return err
	}
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.previous.end == 0 && !c.isPrepared {
		c.current, c.previous = c.previous, c.current
		return nil
	}
	for _, t := range c.current.targets {
		if t.open != nil && !openfile.HasName(t.open, t.path) {
			t.close() // on a full disk, the next commit may need the deleted file's space
		}
	}
	return nil
}

// discardPrevious syncs the effects of the previous file's commits, and empties that file. It
// keeps the commits if they have the only copy of unwritten data. The caller holds checkpointing.
func (s *Spool) discardPrevious() error {
	c := &s.commits
	c.mu.Lock()
	hasCommits := c.previous.end > 0
	targets := maps.Clone(c.previous.targets)
	isRepeated := c.current.hasAllOutputs
	c.mu.Unlock()

	for _, t := range targets {
		isWritten, err := s.secure(t)
		if err != nil {
			return err
		}
		if !isWritten && !isRepeated {
			return nil
		}
	}
	if hasCommits {
		if err := s.Sync(); err != nil {
			return err
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.previous.empty()
	return nil
}
