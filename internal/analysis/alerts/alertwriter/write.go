package alertwriter

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/platform/wakeup"
)

// run writes buffered data until the writer is closed.
func (w *Writer) run() {
	var flushed time.Time
	for {
		select {
		case <-w.wake:
		case <-w.stop:
			return
		}
		for waiting, ok := true, true; waiting; waiting, ok = w.flush() {
			pause, idle := flushInterval, w.idle
			if !ok {
				pause, idle = retryInterval, nil
			} else if time.Since(flushed) < flushInterval { // busy workers are often idle for a moment
				idle = nil
			}
			select {
			case <-time.After(pause):
			case <-idle:
			case <-w.hurry:
			case <-w.stop:
				return
			}
			flushed = time.Now()
			wakeup.Clear(w.wake) // the flush answers all signals so far
			wakeup.Clear(w.idle)
		}
	}
}

// flush writes the buffered data. It reports whether data is still waiting, either
// because it arrived meanwhile or because a write failed. After a failed write, ok is
// false.
func (w *Writer) flush() (waiting, ok bool) {
	w.io.Lock()
	defer w.io.Unlock()
	deleted := w.deleted((*file).hasLostLink)
	w.mu.Lock()
	for i, f := range w.files {
		if deleted[i] {
			_ = w.reopen(f) // ignore the error: Rotate tries again and reports it
		}
	}
	w.stage()
	w.mu.Unlock()
	err := w.commit()
	w.mu.Lock()
	report := w.accountCommit(err)
	w.mu.Unlock()
	report()
	if err != nil {
		return true, false
	}
	ok = w.writeAll()
	w.mu.Lock()
	defer w.mu.Unlock()
	waiting = w.queued.isDue
	for _, folder := range w.folders {
		waiting = waiting || folder.waiting > 0
	}
	return waiting, ok
}

// writeAll writes the committed data, and reports whether that has succeeded. The kernel appends to one
// file on one processor, so files with much data are written side by side. The caller holds w.io.
func (w *Writer) writeAll() (ok bool) {
	type outcome struct {
		file *file
		n    int
		err  error
	}
	outcomes := make([]outcome, 0, len(w.files))
	for _, f := range w.files {
		if f.written < len(f.writing) {
			outcomes = append(outcomes, outcome{file: f})
		}
	}

	var writing sync.WaitGroup
	for i := range outcomes {
		o := &outcomes[i]
		write := func() { o.n, o.err = w.write(o.file) }
		isLast := i == len(outcomes)-1
		if w.o.Commit != nil && len(o.file.writing) >= flushSize && !isLast {
			writing.Go(write)
		} else {
			write()
		}
	}
	writing.Wait()

	ok = true
	for _, o := range outcomes {
		w.mu.Lock()
		report := w.account(o.file, o.n, o.err)
		w.mu.Unlock()
		report()
		ok = ok && o.err == nil
	}
	return ok
}

// write is like file.write, but spares the reserve of a disk that the commit hasn't checked.
func (w *Writer) write(f *file) (n int, err error) {
	if !w.isOnDiskOfAlerts(f) {
		if err := f.checkRoom(f.folder.failing != nil); err != nil {
			return 0, err
		}
	}
	return f.write()
}

// write writes the rest of f.writing. Any unwritten part is kept for the next attempt.
func (f *file) write() (n int, err error) {
	n, err = f.open.Write(f.writing[f.written:])
	f.written, f.isDirty = f.written+n, true
	return n, err
}

// wholeRecords returns how many of the written bytes of f.writing form complete records.
func (f *file) wholeRecords() int {
	end := []byte("\n")
	if f.kind == AlertsLog {
		end = []byte("\n\n")
	}
	if at := bytes.LastIndex(f.writing[:f.written], end); at >= 0 {
		return at + len(end)
	}
	return 0
}

// account records the result of a write. The caller holds w.mu and must call the
// returned function after unlocking. If writes to the folder have just started failing
// or have recovered, that function logs the change and calls Options.Report.
func (w *Writer) account(f *file, n int, err error) (report func()) {
	folder := f.folder
	if n > 0 {
		folder.progress = time.Now()
		if folder.full(w.o.Buffer) {
			w.room.Notify()
		}
		folder.waiting -= n
	}
	if err == nil {
		w.countWritten(f)
	}
	switch {
	case err != nil && folder.failing == nil:
		folder.failing = f
		folder.mayDrop = folder != w.folders[0] && !w.isDiskOfAlertsFull(f, err)
		folder.err = fmt.Errorf("write %s: %w", f.link, err)
		failure := folder.err
		return func() {
			w.o.Log.Error("Can't write log files; events wait. Free disk space or fix the directory's permissions.",
				"folder", folder.name, "err", failure)
			w.o.Report(folder.name, failure)
		}
	case err == nil && (folder.failing == f || folder.failing == nil && folder.dropping):
		folder.failing = nil
		folder.err = nil
		folder.mayDrop = false
		folder.dropping = false
		dropped := folder.dropped
		return func() {
			w.o.Log.Info("Log files can be written again.", "folder", folder.name, "dropped", dropped)
			w.o.Report(folder.name, nil)
		}
	}
	return func() {}
}

// countWritten updates the counters and metrics once all of f.writing is in the file.
// The caller holds w.mu.
func (w *Writer) countWritten(f *file) {
	if f.counts {
		f.folder.written += uint64(f.pending.count)
	}
	if !f.pending.oldest.IsZero() {
		w.o.Metrics.Observe(alertDelay, time.Since(f.pending.oldest))
	}
	f.pending = records{}
}

func closeFiles(files []*file) error {
	var errs []error
	for _, f := range files {
		if f.open != nil {
			errs = append(errs, f.open.Close())
		}
	}
	return errors.Join(errs...)
}
