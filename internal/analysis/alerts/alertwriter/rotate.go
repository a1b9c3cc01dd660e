package alertwriter

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/diskreserve"
)

// Rotate switches to new files when the day changes, or when rotate_interval, max_output_size or
// Options.Retention requires it. Call it once a second with the arrival time of the
// latest event, or a later time. Because it runs only once a second, events from the
// first second of a day can end up in the previous day's files, as they do in Wazuh.
//
// If a new file can't be opened, the old one stays in use and the next call tries
// again.
func (w *Writer) Rotate(now time.Time) {
	var reports []func()
	w.io.Lock()
	deleted := w.deleted(func(*file) bool { return true })
	w.mu.Lock()
	// Rotate all files under one lock, so that they switch at the same record: the ids in
	// alerts.json contain offsets into alerts.log.
	for i, f := range w.files {
		var err error
		switch due, newDay := w.isDue(f, now); {
		case due:
			err = w.rotate(f, now, newDay, &reports)
		case deleted[i]:
			err = w.reopen(f)
		case w.isPartFull(f):
			err = w.cut(f, now, &reports)
		default:
			continue
		}
		if err != nil && f.openErr == nil {
			path := f.path
			reports = append(reports, func() {
				w.o.Log.Error("Can't open a new log file; the old one stays in use.", "path", path, "err", err)
			})
		}
		f.openErr = err
	}
	w.mu.Unlock()
	w.io.Unlock()
	for _, report := range reports {
		report()
	}
}

// deleted reports, for each file, whether the file or its link has been deleted or
// replaced. It looks up only the names of suspect files. The caller holds w.io.
func (w *Writer) deleted(isSuspect func(*file) bool) []bool {
	deleted := make([]bool, len(w.files))
	for i, f := range w.files {
		if !isSuspect(f) {
			continue
		}
		for _, path := range []string{f.path, filepath.Join(w.o.Dir, f.folder.name, f.link)} {
			named, err := os.Stat(path)
			isReplaced := err == nil && !os.SameFile(named, f.id)
			if isReplaced || errors.Is(err, fs.ErrNotExist) {
				deleted[i] = true
			}
		}
	}
	return deleted
}

// hasLostLink reports whether the open file has fewer than its two names. That is cheap enough
// to ask before each write. A renamed file loses no records, and Rotate finds it.
func (f *file) hasLostLink() bool {
	var info syscall.Stat_t
	return syscall.Fstat(int(f.open.Fd()), &info) != nil || info.Nlink < 2
}

// reopen recreates a deleted file or link. An incomplete write continues in the old file if
// that still has a name. Otherwise the new file gets the torn record whole, and closing the old
// one frees its space. The caller holds w.io and w.mu.
func (w *Writer) reopen(f *file) error {
	isTorn := f.written < len(f.writing)
	if isTorn {
		info, err := f.open.Stat()
		if err != nil {
			return err
		}
		if info.Sys().(*syscall.Stat_t).Nlink > 0 {
			return nil
		}
	}
	if err := w.openFile(f, f.opened, f.number); err != nil {
		return err
	}
	if isTorn {
		whole := f.wholeRecords()
		f.folder.waiting += f.written - whole
		f.written = whole
		w.staged.isDue = true // the last commit has an offset in the old file
	}
	f.size += f.unwritten()
	return nil
}

// isDue reports whether f must be rotated. The caller holds w.io and w.mu.
func (w *Writer) isDue(f *file, now time.Time) (due, newDay bool) {
	if dayfile.DayOf(now.In(w.o.Zone)) != dayfile.DayOf(f.opened.In(w.o.Zone)) {
		return true, true
	}
	age := now.Sub(f.opened)
	if w.o.RotateInterval > 0 && age > w.o.RotateInterval {
		if f.size == 0 {
			f.opened = now
		}
		return f.size > 0, false
	}
	return w.o.MaxSize > 0 && f.size > w.o.MaxSize && age > w.o.MinRotateInterval, false
}

// rotate writes f's buffered data and opens the next file. The caller must run the
// functions appended to reports after releasing the locks.
func (w *Writer) rotate(f *file, now time.Time, newDay bool, reports *[]func()) error {
	err := w.complete(f, reports)
	if err != nil {
		return err
	}
	old, carried := f.path, f.unwritten()
	// A day is signed only if it has an uncompressed file, so the last one of a cut day must stay.
	isSpare := newDay && f.size == carried && (f.number == 0 || w.partSize(f) == 0)
	if newDay {
		err = w.openDay(f, now)
	} else {
		err = w.openFile(f, now, f.number+1)
	}
	if err != nil {
		return err
	}
	f.size += carried
	f.cutBytes = 0
	if isSpare {
		return os.Remove(old)
	}
	return nil
}

// complete writes and syncs a file that is about to be closed. On a full disk, it leaves the
// uncommitted records for the next file: only a closed file can be compressed or deleted.
func (w *Writer) complete(f *file, reports *[]func()) error {
	w.stage()
	err := w.commit()
	switch {
	case errors.Is(err, diskreserve.ErrReached) && f.folder.failing == nil:
	case err != nil:
		return err
	case f.written < len(f.writing):
		n, err := f.write()
		*reports = append(*reports, w.account(f, n, err))
		if err != nil {
			return err
		}
	}
	if !f.isDirty {
		return nil
	}
	err = spool.SyncFile(f.open)
	if errors.Is(err, syscall.EINVAL) { // the file is a device
		return nil
	}
	if err != nil && w.o.Checkpoint != nil { // now, because the file may be compressed once it is closed
		err = w.o.Checkpoint()
	}
	if err != nil { // a failing disk must not keep the file in use
		path := f.path
		*reports = append(*reports, func() {
			w.o.Log.Error("Can't write a finished log file to disk; its last records stay in the spool until that works. Check the disk.",
				"path", path, "err", err)
		})
	}
	return nil
}

// cut is like rotate, for Options.Retention.
func (w *Writer) cut(f *file, now time.Time, reports *[]func()) error {
	position := f.cutBytes + f.size
	err := w.rotate(f, now, false, reports)
	f.cutBytes = position - f.size
	return err
}
