package alertwriter

import (
	"bytes"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/platform/wakeup"
)

// run writes buffered data until the journal is closed.
func (j *Journal) run() {
	var flushed time.Time
	for {
		select {
		case <-j.wake:
		case <-j.stop:
			return
		}
		for waiting, ok := true, true; waiting; waiting, ok = j.flush() {
			pause, idle := flushInterval, j.idle
			if !ok {
				pause, idle = retryInterval, nil
			} else if time.Since(flushed) < flushInterval { // busy workers are often idle for a moment
				idle = nil
			}
			select {
			case <-time.After(pause):
			case <-idle:
			case <-j.hurry:
			case <-j.stop:
				return
			}
			flushed = time.Now()
			wakeup.Clear(j.wake) // the flush answers all signals so far
			wakeup.Clear(j.idle)
		}
	}
}

// flush writes the buffered data. It reports whether data is still waiting, either
// because it arrived meanwhile or because a write failed. After a failed write, ok is
// false.
func (j *Journal) flush() (waiting, ok bool) {
	j.io.Lock()
	defer j.io.Unlock()
	deleted := j.deleted((*file).hasLostLink)
	j.mu.Lock()
	for i, f := range j.files {
		if deleted[i] {
			_ = j.reopen(f) // ignore the error: Rotate tries again and reports it
		}
	}
	j.stage()
	j.mu.Unlock()
	err := j.commit()
	j.mu.Lock()
	report := j.accountCommit(err)
	j.mu.Unlock()
	report()
	if err != nil {
		return true, false
	}
	ok = j.writeAll()
	j.mu.Lock()
	defer j.mu.Unlock()
	waiting = j.queued.isDue
	for _, folder := range j.folders {
		waiting = waiting || folder.waiting > 0
	}
	return waiting, ok
}

// writeAll writes the committed data, and reports whether that has succeeded. The kernel appends to one
// file on one processor, so files with much data are written side by side. The caller holds j.io.
func (j *Journal) writeAll() (ok bool) {
	type outcome struct {
		file *file
		n    int
		err  error
	}
	outcomes := make([]outcome, 0, len(j.files))
	for _, f := range j.files {
		if f.written < len(f.writing) {
			outcomes = append(outcomes, outcome{file: f})
		}
	}

	var writing sync.WaitGroup
	for i := range outcomes {
		o := &outcomes[i]
		write := func() { o.n, o.err = j.write(o.file) }
		isLast := i == len(outcomes)-1
		if j.o.Commit != nil && len(o.file.writing) >= flushSize && !isLast {
			writing.Go(write)
		} else {
			write()
		}
	}
	writing.Wait()

	ok = true
	for _, o := range outcomes {
		j.mu.Lock()
		report := j.account(o.file, o.n, o.err)
		j.mu.Unlock()
		report()
		ok = ok && o.err == nil
	}
	return ok
}

// write is like file.write, but spares the reserve of a disk that the commit hasn't checked.
func (j *Journal) write(f *file) (n int, err error) {
	if !j.isOnDiskOfAlerts(f) {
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

// account records the result of a write. The caller holds j.mu and must call the
// returned function after unlocking. If writes to the folder have just started failing
// or have recovered, that function logs the change and calls Options.Report.
func (j *Journal) account(f *file, n int, err error) (report func()) {
	folder := f.folder
	if n > 0 {
		folder.progress = time.Now()
		if folder.full(j.o.Buffer) {
			j.room.Notify()
		}
		folder.waiting -= n
	}
	if err == nil {
		j.countWritten(f)
	}
	switch {
	case err != nil && folder.failing == nil:
		folder.failing, folder.mayDrop = f, folder != j.folders[0] && !j.isDiskOfAlertsFull(f, err)
		folder.err = fmt.Errorf("write %s: %w", f.link, err)
		failure := folder.err
		return func() {
			j.o.Log.Error("Can't write log files; events wait. Free disk space or fix the directory's permissions.",
				"folder", folder.name, "err", failure)
			j.o.Report(folder.name, failure)
		}
	case err == nil && (folder.failing == f || folder.failing == nil && folder.dropping):
		folder.failing, folder.err, folder.mayDrop, folder.dropping = nil, nil, false, false
		dropped := folder.dropped
		return func() {
			j.o.Log.Info("Log files can be written again.", "folder", folder.name, "dropped", dropped)
			j.o.Report(folder.name, nil)
		}
	}
	return func() {}
}

// countWritten updates the counters and metrics once all of f.writing is in the file.
// The caller holds j.mu.
func (j *Journal) countWritten(f *file) {
	if f.counts {
		f.folder.written += uint64(f.pending.count)
	}
	if !f.pending.oldest.IsZero() {
		j.o.Metrics.Observe(alertDelay, time.Since(f.pending.oldest))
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
