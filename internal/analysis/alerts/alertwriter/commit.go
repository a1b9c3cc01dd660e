package alertwriter

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"time"

	"testudo/internal/analysis/spool"
)

// This file ties the records to their events, so that a crash neither loses nor repeats one.

// commit holds what Options.Commit needs besides the files' data.
type commit struct {
	isDue    bool
	finished []spool.Ticket
	changes  []byte
}

func (c *commit) add(more commit) {
	c.isDue, c.finished, c.changes = c.isDue || more.isDue, append(c.finished, more.finished...), append(c.changes, more.changes...)
}

func (c *commit) reset() { *c = commit{finished: c.finished[:0], changes: emptied(c.changes)} }

// stage moves all waiting data to the files' write buffers. The caller holds j.io and j.mu,
// and must commit before it writes.
func (j *Journal) stage() {
	j.copying.Wait()
	for _, f := range j.files {
		if f.written == len(f.writing) {
			f.writing, f.waiting, f.written = f.waiting, emptied(f.writing), 0
		} else {
			whole := f.wholeRecords()
			f.writing, f.waiting, f.written = append(f.writing[whole:], f.waiting...), emptied(f.waiting), f.written-whole
		}
		f.pending.count += f.queued.count
		f.pending.noteArrival(f.queued.oldest)
		f.queued = records{}
	}
	j.staged.add(j.queued)
	j.queued.reset()
}

// commit passes the staged events and all unwritten data to Options.Commit. The caller holds j.io.
func (j *Journal) commit() error {
	if j.staged.isDue && j.o.Commit != nil {
		if err := j.checkRoomForCommit(); err != nil {
			return err
		}
		var outputs []spool.Output
		for _, f := range j.files {
			if f.written == len(f.writing) {
				continue
			}
			size, err := f.open.Seek(0, io.SeekEnd) // f.size is wrong if another program has truncated the file
			if err != nil {
				return err
			}
			outputs = append(outputs, spool.Output{Path: f.path, Offset: size, Data: f.writing[f.written:]})
		}
		if err := j.o.Commit(j.staged.finished, j.staged.changes, outputs); err != nil {
			return err
		}
	}
	j.staged.reset()
	return nil
}

// accountCommit records the result of a commit. It is used like account.
func (j *Journal) accountCommit(err error) (report func()) {
	hadFailed, alerts := j.commitErr != nil, j.folders[0]
	j.commitErr = err
	switch {
	case err != nil && !hadFailed:
		return func() {
			j.o.Log.Error("Can't write log files; events wait. Free disk space or fix the directory's permissions.", "folder", alerts.name, "err", err)
			j.o.Report(alerts.name, err)
		}
	case err == nil && hadFailed:
		j.room.Notify()
		remaining := alerts.err
		return func() {
			j.o.Report(alerts.name, remaining)
			if remaining == nil {
				j.o.Log.Info("Log files can be written again.", "folder", alerts.name)
			}
		}
	}
	return func() {}
}

// Commit waits until all batches appended so far are committed, so that their events can't
// be analysed again. It returns false if commits fail and Interrupt has been called.
func (j *Journal) Commit() bool {
	for {
		j.flush()
		j.mu.Lock()
		err, isInterrupted, room := j.commitErr, j.isInterrupted, j.room.Next()
		j.mu.Unlock()
		if err == nil || isInterrupted {
			return err == nil
		}
		j.sleep(retryInterval, room)
	}
}

// Interrupt makes Append and Commit stop waiting for the disk, now and later.
func (j *Journal) Interrupt() {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.isInterrupted = true
	j.room.Notify()
}

// Failure returns why alerts can't be written, or nil.
func (j *Journal) Failure() error {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, f := range j.folders {
		if f.err != nil && !f.mayDrop {
			return f.err
		}
	}
	if alerts := j.folders[0]; j.commitErr == nil && alerts.waiting > 0 && time.Since(alerts.progress) > j.o.DropAfter {
		return fmt.Errorf("a write has been hanging for over %v", j.o.DropAfter)
	}
	return j.commitErr
}

// Sync writes the files to disk, so that their records survive a power failure.
func (j *Journal) Sync() (err error) {
	var dirty []*os.File
	j.io.Lock()
	for _, f := range j.files {
		if f.isDirty {
			dirty, f.isDirty = append(dirty, f.open), false
		}
	}
	j.io.Unlock()
	for _, file := range dirty {
		if failed := spool.SyncFile(file); !errors.Is(failed, syscall.EINVAL) { // it may be a device
			err = errors.Join(err, failed)
		}
	}
	return err
}
