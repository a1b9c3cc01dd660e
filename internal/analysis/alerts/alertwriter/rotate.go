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
// Options.SizeLimit requires it. Call it once a second with the arrival time of the
// latest event, or a later time. Because it runs only once a second, events from the
// first second of a day can end up in the previous day's files, as they do in Wazuh.
//
// If a new file can't be opened, the old one stays in use and the next call tries
// again.
func (j *Journal) Rotate(now time.Time) {
	var reports []func()
	j.io.Lock()
	deleted := j.deleted(func(*file) bool { return true })
	j.mu.Lock()
	// Rotate all files under one lock, so that they switch at the same record: the ids in
	// alerts.json contain offsets into alerts.log.
	for i, f := range j.files {
		var err error
		switch due, newDay := j.isDue(f, now); {
		case due:
			err = j.rotate(f, now, newDay, &reports)
		case deleted[i]:
			err = j.reopen(f)
		case j.isPartFull(f):
			err = j.cut(f, now, &reports)
		default:
			continue
		}
		if err != nil && f.openErr == nil {
			path := f.path
			reports = append(reports, func() {
				j.o.Log.Error("Can't open a new log file; the old one stays in use.", "path", path, "err", err)
			})
		}
		f.openErr = err
	}
	j.mu.Unlock()
	j.io.Unlock()
	for _, report := range reports {
		report()
	}
}

// deleted reports, for each file, whether the file or its link has been deleted or
// replaced. It looks up only the names of suspect files. The caller holds j.io.
func (j *Journal) deleted(isSuspect func(*file) bool) []bool {
	deleted := make([]bool, len(j.files))
	for i, f := range j.files {
		if !isSuspect(f) {
			continue
		}
		for _, path := range []string{f.path, filepath.Join(j.o.Dir, f.folder.name, f.link)} {
			named, err := os.Stat(path)
			deleted[i] = deleted[i] || errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(named, f.id)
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
// one frees its space. The caller holds j.io and j.mu.
func (j *Journal) reopen(f *file) error {
	isTorn := f.written < len(f.writing)
	if info, err := f.open.Stat(); isTorn && (err != nil || info.Sys().(*syscall.Stat_t).Nlink > 0) {
		return err
	}
	if err := j.openFile(f, f.opened, f.number); err != nil {
		return err
	}
	if isTorn {
		whole := f.wholeRecords()
		f.folder.waiting += f.written - whole
		f.written, j.staged.isDue = whole, true // the last commit has an offset in the old file
	}
	f.size += f.unwritten()
	return nil
}

// isDue reports whether f must be rotated. The caller holds j.io and j.mu.
func (j *Journal) isDue(f *file, now time.Time) (due, newDay bool) {
	if dayfile.DayOf(now.In(j.o.Zone)) != dayfile.DayOf(f.opened.In(j.o.Zone)) {
		return true, true
	}
	age := now.Sub(f.opened)
	if j.o.RotateInterval > 0 && age > j.o.RotateInterval {
		if f.size == 0 {
			f.opened = now
		}
		return f.size > 0, false
	}
	return j.o.MaxSize > 0 && f.size > j.o.MaxSize && age > j.o.MinRotateInterval, false
}

// rotate writes f's buffered data and opens the next file. The caller must run the
// functions appended to reports after releasing the locks.
func (j *Journal) rotate(f *file, now time.Time, newDay bool, reports *[]func()) error {
	err := j.complete(f, reports)
	if err != nil {
		return err
	}
	old, carried := f.path, f.unwritten()
	// A day is signed only if it has an uncompressed file, so the last one of a cut day must stay.
	isSpare := newDay && f.size == carried && (f.number == 0 || j.partSize(f) == 0)
	if newDay {
		err = j.openDay(f, now)
	} else {
		err = j.openFile(f, now, f.number+1)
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
func (j *Journal) complete(f *file, reports *[]func()) error {
	j.stage()
	err := j.commit()
	switch {
	case errors.Is(err, diskreserve.ErrReached) && f.folder.failing == nil:
	case err != nil:
		return err
	case f.written < len(f.writing):
		n, err := f.write()
		*reports = append(*reports, j.account(f, n, err))
		if err != nil {
			return err
		}
	}
	if !f.isDirty {
		return nil
	}
	// A failing disk must not keep the file in use. EINVAL means that the file is a device.
	if err := spool.SyncFile(f.open); err != nil && !errors.Is(err, syscall.EINVAL) {
		path := f.path
		*reports = append(*reports, func() {
			j.o.Log.Warn("Can't write a finished log file to disk; a power failure could lose its last records.",
				"path", path, "err", err)
		})
	}
	return nil
}

// cut is like rotate, for Options.SizeLimit.
func (j *Journal) cut(f *file, now time.Time, reports *[]func()) error {
	position := f.cutBytes + f.size
	err := j.rotate(f, now, false, reports)
	f.cutBytes = position - f.size
	return err
}
