package spool

import (
	"errors"
	"os"
	"path/filepath"
	"sync"

	"testudo/internal/platform/openfile"
)

// commitLog is a write-ahead log: a commit reaches the disk before any of its effects. The commit
// stays until a checkpoint has synced all its effects.
type commitLog struct {
	checkpointing sync.Mutex // lock it before mu

	mu       sync.Mutex // lock it before Spool.maintaining
	current  commitFile // gets the commits
	previous commitFile // waits for a checkpoint, or is empty
	number   uint64     // number of the last commit
	pending  []Output   // outputs of the commits before Open, until Recover has completed them
	prepared []Ticket   // the tickets of Prepare, which the next Commit finishes
	buffer   []byte
	memory   memoryLog

	isPrepared bool // the last commit came from Prepare
}

// Commit finishes the records of the tickets, and stores what their analysis has produced:
// the changes of the rules' memory, and the outputs. If there are changes or outputs, it waits until
// they are on disk. The caller then appends the outputs to their files. [Spool.Recover] completes
// the outputs that a crash or a power failure has cut short.
//
// The outputs must include all data that is committed or prepared, but not yet written. After an
// error nothing is finished.
func (s *Spool) Commit(tickets []Ticket, changes []byte, outputs []Output) error {
	return s.commit(tickets, changes, outputs, true)
}

// Prepare is like Commit, but doesn't wait for the disk, so only a power failure can undo it. The
// outputs are the data since the last Prepare or Commit. They may be written only after the next
// Commit, which also finishes these tickets.
func (s *Spool) Prepare(tickets []Ticket, changes []byte, outputs []Output) error {
	return s.commit(tickets, changes, outputs, false)
}

func (s *Spool) commit(tickets []Ticket, changes []byte, outputs []Output, isFinal bool) error {
	if err := s.makeRoomForCommit(); err != nil {
		return err
	}
	c := &s.commits
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isPrepared {
		if err := c.memory.flush(); err != nil {
			return err
		}
	}
	earlier := len(c.memory.unwritten)
	if len(changes) > 0 {
		outputs = append(outputs, c.memory.stage(changes))
	}
	hasOutputs := len(outputs) > 0 || earlier > 0
	if err := s.writeCommit(tickets, outputs, isFinal && hasOutputs); err != nil {
		c.memory.unwritten = c.memory.unwritten[:earlier]
		return err
	}
	c.isPrepared = !isFinal
	if c.isPrepared {
		c.prepared = append(c.prepared, tickets...)
		return nil
	}

	c.current.hasAllOutputs = true
	s.mu.Lock()
	s.finish(c.prepared...)
	s.finish(tickets...)
	s.mu.Unlock()
	c.prepared = c.prepared[:0]
	_ = c.memory.flush() // the next commit retries, and reports the error
	return nil
}

// writeCommit appends a commit to the current file. The caller holds s.commits.mu.
func (s *Spool) writeCommit(tickets []Ticket, outputs []Output, shouldSync bool) error {
	c := &s.commits
	if err := s.createCommitFile(&c.current); err != nil {
		return err
	}
	if shouldSync {
		if err := s.syncProgress(); err != nil {
			return err
		}
	}
	c.buffer = appendHead(c.buffer[:0], c.number+1, tickets)
	if err := c.current.write(s.o.Home, c.buffer, outputs, shouldSync); err != nil {
		return err
	}
	c.number++
	return nil
}

// createCommitFile creates and opens an empty file for f, unless f is open. It replaces an existing file.
func (s *Spool) createCommitFile(f *commitFile) error {
	if f.open != nil {
		return nil
	}
	open, err := s.create(filepath.Base(f.path), func(file *os.File) error {
		_, err := file.Write(zeros[:commitHeader]) // reserves a block before the disk is full
		return err
	})
	if err != nil {
		return err
	}
	if err := s.syncDirectory(); err != nil {
		return errors.Join(err, open.Close())
	}
	f.open = open
	return nil
}

// reopenDeleted closes the commit files that were deleted, and reports whether there were any. The
// next commits then create new files.
func (c *commitLog) reopenDeleted() (isDeleted bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range []*commitFile{&c.current, &c.previous} {
		if f.open != nil && !openfile.HasName(f.open, f.path) {
			f.close()
			isDeleted = true
			c.memory.limit = 0
		}
	}
	return isDeleted
}

func (c *commitLog) close() {
	c.checkpointing.Lock()
	defer c.checkpointing.Unlock()
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, f := range []*commitFile{&c.current, &c.previous} {
		f.close()
		f.closeTargets()
	}
	if c.memory.file != nil {
		_ = c.memory.file.Close() // every write has reported its own error
	}
	c.memory.file = nil
}
