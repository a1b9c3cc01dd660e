package alertwriter

import (
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"testudo/internal/analysis/spool"
)

// This file ties the records to their events, so that no crash or power failure loses or repeats a record.

// commit holds what Options.Commit needs besides the files' data.
type commit struct {
	isDue    bool
	finished []spool.Ticket
	changes  []byte
}

func (c *commit) add(more commit) {
	c.isDue = c.isDue || more.isDue
	c.finished = append(c.finished, more.finished...)
	c.changes = append(c.changes, more.changes...)
}

func (c *commit) reset() { *c = commit{finished: c.finished[:0], changes: emptied(c.changes)} }

// stage moves all waiting data to the files' write buffers. The caller holds w.io and w.mu,
// and must commit before it writes.
func (w *Writer) stage() {
	w.copying.Wait()
	for _, f := range w.files {
		if f.written == len(f.writing) {
			f.writing, f.waiting = f.waiting, emptied(f.writing)
			f.written = 0
		} else {
			whole := f.wholeRecords()
			f.writing = append(f.writing[whole:], f.waiting...)
			f.waiting = emptied(f.waiting)
			f.written -= whole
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
	if !w.staged.isDue || w.o.Commit == nil {
		w.staged.reset()
		return nil
	}
	if !w.isPrepared { // prepared records can't be held back: the next start would write them too
		if err := w.checkRoomForCommit(); err != nil {
			return err
		}
	}
	for _, f := range w.files {
		f.prepared = 0
	}
	outputs, err := w.unprepared()
	if err != nil {
		return err
	}
	if err := w.o.Commit(w.staged.finished, w.staged.changes, outputs); err != nil {
		return err
	}
	w.staged.reset()
	w.isPrepared = false
	return nil
}

// unprepared returns the staged data that is neither written nor prepared. The caller holds w.io.
func (w *Writer) unprepared() (outputs []spool.Output, err error) {
	for _, f := range w.files {
		data := f.writing[f.written+f.prepared:]
		if len(data) == 0 {
			continue
		}
		size, err := f.open.Seek(0, io.SeekEnd) // f.size is wrong if another program has truncated the file
		if err != nil {
			return nil, err
		}
		outputs = append(outputs, spool.Output{Path: f.path, Offset: size + int64(f.prepared), Data: data})
	}
	return outputs, nil
}

// Secure is like Commit, but is cheap enough to call for each event of a flood. It syncs at most once
// in secureInterval. In between it only prepares the batches, which then survive a crash but not a
// power failure.
func (w *Writer) Secure() bool {
	if w.prepare() {
		return true
	}
	isCommitted := w.Commit()
	w.io.Lock()
	defer w.io.Unlock()
	w.securedAt = time.Now()
	return isCommitted
}

// prepare passes the appended batches to Options.Prepare. It returns false if they need a commit.
func (w *Writer) prepare() bool {
	w.io.Lock()
	defer w.io.Unlock()
	if w.o.Prepare == nil || time.Since(w.securedAt) >= secureInterval {
		return false
	}
	w.mu.Lock()
	isFailing := w.commitErr != nil
	w.stage()
	w.mu.Unlock()
	if !w.staged.isDue {
		return true
	}
	if isFailing || w.checkRoomForCommit() != nil {
		return false
	}
	outputs, err := w.unprepared()
	if err == nil {
		err = w.o.Prepare(w.staged.finished, w.staged.changes, outputs)
	}
	if err != nil {
		return false // the commit reports the error
	}
	for _, f := range w.files {
		f.prepared = len(f.writing) - f.written
	}
	w.staged.reset()
	w.staged.isDue = true
	w.isPrepared = true
	return true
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
	alerts := w.folders[0]
	isHanging := alerts.waiting > 0 && time.Since(alerts.progress) > w.o.DropAfter
	if w.commitErr == nil && isHanging {
		return fmt.Errorf("a write has been hanging for over %v", w.o.DropAfter)
	}
	return w.commitErr
}

// sync writes the files to disk. Until Close, the spool's checkpoints do that.
func (w *Writer) sync() (err error) {
	for _, f := range w.files {
		if !f.isDirty {
			continue
		}
		if failed := spool.SyncFile(f.open); !errors.Is(failed, syscall.EINVAL) { // it may be a device
			err = errors.Join(err, failed)
		}
	}
	return err
}
