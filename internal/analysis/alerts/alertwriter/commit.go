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

// stage moves all waiting data to the files' write buffers. The caller holds w.io and w.mu,
// and must commit before it writes.
func (w *Writer) stage() {
	w.copying.Wait()
	for _, f := range w.files {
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
	w.staged.add(w.queued)
	w.queued.reset()
}

// commit passes the staged events and all unwritten data to Options.Commit. The caller holds w.io.
func (w *Writer) commit() error {
	if w.staged.isDue && w.o.Commit != nil {
		if err := w.checkRoomForCommit(); err != nil {
			return err
		}
		var outputs []spool.Output
		for _, f := range w.files {
			if f.written == len(f.writing) {
				continue
			}
			size, err := f.open.Seek(0, io.SeekEnd) // f.size is wrong if another program has truncated the file
			if err != nil {
				return err
			}
			outputs = append(outputs, spool.Output{Path: f.path, Offset: size, Data: f.writing[f.written:]})
		}
		if err := w.o.Commit(w.staged.finished, w.staged.changes, outputs); err != nil {
			return err
		}
	}
	w.staged.reset()
	return nil
}

// accountCommit records the result of a commit. It is used like account.
func (w *Writer) accountCommit(err error) (report func()) {
	hadFailed, alerts := w.commitErr != nil, w.folders[0]
	w.commitErr = err
	switch {
	case err != nil && !hadFailed:
		return func() {
			w.o.Log.Error("Can't write log files; events wait. Free disk space or fix the directory's permissions.", "folder", alerts.name, "err", err)
			w.o.Report(alerts.name, err)
		}
	case err == nil && hadFailed:
		w.room.Notify()
		remaining := alerts.err
		return func() {
			w.o.Report(alerts.name, remaining)
			if remaining == nil {
				w.o.Log.Info("Log files can be written again.", "folder", alerts.name)
			}
		}
	}
	return func() {}
}

// Commit waits until all batches appended so far are committed, so that their events can't
// be analysed again. It returns false if commits fail and Interrupt has been called.
func (w *Writer) Commit() bool {
	for {
		w.flush()
		w.mu.Lock()
		err, isInterrupted, room := w.commitErr, w.isInterrupted, w.room.Next()
		w.mu.Unlock()
		if err == nil || isInterrupted {
			return err == nil
		}
		w.sleep(retryInterval, room)
	}
}

// Interrupt makes Append and Commit stop waiting for the disk, now and later.
func (w *Writer) Interrupt() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.isInterrupted = true
	w.room.Notify()
}

// Failure returns why alerts can't be written, or nil.
func (w *Writer) Failure() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.folders {
		if f.err != nil && !f.mayDrop {
			return f.err
		}
	}
	if alerts := w.folders[0]; w.commitErr == nil && alerts.waiting > 0 && time.Since(alerts.progress) > w.o.DropAfter {
		return fmt.Errorf("a write has been hanging for over %v", w.o.DropAfter)
	}
	return w.commitErr
}

// Sync writes the files to disk, so that their records survive a power failure.
func (w *Writer) Sync() (err error) {
	var dirty []*os.File
	w.io.Lock()
	for _, f := range w.files {
		if f.isDirty {
			dirty, f.isDirty = append(dirty, f.open), false
		}
	}
	w.io.Unlock()
	for _, file := range dirty {
		if failed := spool.SyncFile(file); !errors.Is(failed, syscall.EINVAL) { // it may be a device
			err = errors.Join(err, failed)
		}
	}
	return err
}
