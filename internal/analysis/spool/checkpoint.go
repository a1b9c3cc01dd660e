package spool

import (
	"errors"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"testudo/internal/platform/openfile"
)

// This file discards commits once their effects are on disk: the outputs in their files, and the
// states of the finished records in their segments.

// maxCommitFile is the size at which the spool switches to the other commit file. A small spool
// switches earlier, at an eighth of its limit.
const maxCommitFile = 128 << 20

// checkpoint discards all commits whose outputs are written.
func (s *Spool) checkpoint() error {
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
	}
	return nil
}

// discardPrevious syncs the effects of the previous file's commits, and empties that file. It
// keeps the commits if they have the only copy of unwritten data. The caller holds checkpointing.
func (s *Spool) discardPrevious() error {
	c := &s.commits
	c.mu.Lock()
	hasCommits := c.previous.end > 0
	sizes := maps.Clone(c.previous.sizes)
	isRepeated := c.current.hasAllOutputs
	c.mu.Unlock()

	for path, wanted := range sizes {
		isWritten, err := s.secureOutput(path, wanted)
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

// secureOutput is like syncOutput, but rewrites the file's outputs first if its last sync has failed.
// The kernel marks the pages of a failed sync as clean, so another sync alone would skip them.
// The outputs can still be lost if the node restarts before a sync succeeds, or if their file is being rotated.
// The caller holds checkpointing.
func (s *Spool) secureOutput(path string, wanted int64) (isWritten bool, err error) {
	c := &s.commits
	if i := slices.Index(c.unsynced, path); i >= 0 {
		if err := rewriteOutputs(s.o.Home, path); err != nil && !isGone(err) {
			return false, err
		}
		c.unsynced = slices.Delete(c.unsynced, i, i+1)
	}
	isWritten, err = syncOutput(path, wanted)
	if err != nil {
		c.unsynced = append(c.unsynced, path)
	}
	return isWritten, err
}

// rewriteOutputs writes a file's outputs again, from both commit files. It stops at the end of the
// file, because the caller of Commit appends the rest.
func rewriteOutputs(home, path string) error {
	commits, err := readCommits(os.OpenFile, home)
	if err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	for _, o := range outputsOf(commits) {
		if filepath.Join(home, o.Path) != filepath.Clean(path) {
			continue
		}
		if err := o.rewrite(file); err != nil {
			return err
		}
	}
	return nil
}

// rewrite writes the part of o.Data that lies within the file. It leaves the file alone if somebody
// has truncated or replaced it.
func (o Output) rewrite(file *os.File) error {
	written := make([]byte, len(o.Data))
	n, err := file.ReadAt(written, o.Offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if !o.matches(written[:n]) {
		return nil
	}
	_, err = file.WriteAt(o.Data[:n], o.Offset)
	return err
}

// syncOutput syncs an output file, and reports whether it had the wanted size by then. A file that
// was deleted or compressed needs nothing more.
func syncOutput(path string, wanted int64) (isWritten bool, err error) {
	file, info, err := openfile.Regular(os.OpenFile, path)
	if isGone(err) {
		return true, nil
	} else if err != nil {
		return false, err
	}
	defer file.Close()
	return info.Size() >= wanted, SyncFile(file)
}

// isGone reports whether an error means that a path no longer names a regular file.
func isGone(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, openfile.ErrNotRegular)
}
