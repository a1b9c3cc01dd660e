package journal

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// Rotate opens the files of a new day, or further files of the same day if
// rotate_interval or max_output_size ask for it. now is the arrival of the last
// event; call it once a second. So the events of a new day's first second are in
// the old day's files, as in the original.
//
// A file that can't be opened leaves the old one in use, until the next call
// tries again.
func (j *Journal) Rotate(now time.Time) {
	var reports []func()
	j.io.Lock()
	deleted := j.deleted()
	j.mu.Lock()
	// No record comes in between, since alerts.json has the positions of alerts.log.
	for i, f := range j.files {
		var err error
		if due, newDay := j.isDue(f, now); due {
			err = j.rotate(f, now, newDay, &reports)
		} else if deleted[i] {
			err = j.reopen(f)
		} else {
			continue
		}
		if err != nil && f.stale == nil {
			path := f.path
			reports = append(reports, func() {
				j.o.Log.Error("Can't open a new log file; the old one stays in use.", "path", path, "err", err)
			})
		}
		f.stale = err
	}
	j.mu.Unlock()
	j.io.Unlock()
	for _, report := range reports {
		report()
	}
}

// deleted returns for each file whether somebody has deleted or replaced it or the link
// to it. j.io is held.
func (j *Journal) deleted() []bool {
	deleted := make([]bool, len(j.files))
	for i, f := range j.files {
		for _, path := range []string{f.path, filepath.Join(j.o.Dir, f.folder.name, f.link)} {
			named, err := os.Stat(path)
			deleted[i] = deleted[i] || errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(named, f.id)
		}
	}
	return deleted
}

// reopen makes a deleted file or its link again, unless half a record is written. Both
// locks are held.
func (j *Journal) reopen(f *file) error {
	if f.written < len(f.writing) {
		return nil
	}
	if err := j.openFile(f, f.opened, f.number); err != nil {
		return err
	}
	f.size += int64(len(f.waiting))
	return nil
}

// isDue returns whether f is to be replaced by another file. Both locks are held.
func (j *Journal) isDue(f *file, now time.Time) (due, newDay bool) {
	y, m, d := now.In(j.o.Zone).Date()
	if year, month, day := f.opened.In(j.o.Zone).Date(); y != year || m != month || d != day {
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

// rotate writes what waits for f, and opens the next file. It adds what is to be
// reported without the locks.
func (j *Journal) rotate(f *file, now time.Time, newDay bool, reports *[]func()) error {
	for f.written < len(f.writing) || len(f.waiting) > 0 {
		f.takeWaiting()
		n, err := f.write()
		*reports = append(*reports, j.account(f, n, err))
		if err != nil {
			return err
		}
	}
	if !newDay {
		return j.openFile(f, now, f.number+1)
	}
	old, empty := f.path, f.size == 0
	if err := j.openDay(f, now); err != nil || !empty {
		return err
	}
	return os.Remove(old)
}
