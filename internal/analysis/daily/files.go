package daily

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/retentiondelay"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/statefile"
)

const (
	directoryMode = 0o770
	fileMode      = 0o640
)

func (w *worker) path(name string) string { return filepath.Join(w.Home, name) }

// write creates or replaces a file atomically and durably.
func (w *worker) write(name string, content io.Reader) error {
	if err := w.makeMonth(path.Dir(name)); err != nil {
		return err
	}
	dir, err := os.OpenRoot(w.path(path.Dir(name)))
	if err != nil {
		return err
	}
	defer dir.Close()
	_, err = atomicfile.WriteFrom(dir, path.Base(name), content, atomicfile.Options{Mode: fileMode, Sync: true})
	return err
}

// saveState saves a file of state in the home dir.
func saveState[T any](dir string, file statefile.File[T], value T) error {
	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := atomicfile.MakeDirs(root, path.Dir(file.Name), directoryMode); err != nil {
		return err
	}
	return statefile.Save(root, file, value)
}

// makeMonth creates a month's directory, such as logs/alerts/2026/Dec, with its parent and
// grandparent.
func (w *worker) makeMonth(month string) error {
	year := path.Dir(month)
	for _, name := range []string{path.Dir(year), year, month} {
		dir := w.path(name)
		err := fileowner.Mkdir(dir, directoryMode)
		if err == nil {
			err = os.Chmod(dir, directoryMode) // override the umask
		}
		if err != nil && !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return nil
}

// remove deletes a file, unless it is already gone.
func (w *worker) remove(name string) error {
	if err := os.Remove(w.path(name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// list returns the days of s, and deletes the temporary files that a crash has left.
func (w *worker) list(s series) ([]*day, error) {
	days, temporary, err := s.list(w.Home)
	for _, name := range temporary {
		err = errors.Join(err, w.remove(name))
	}
	return days, err
}

// expire deletes the files of the days before firstKept, and returns the remaining days.
func (w *worker) expire(ctx context.Context, days []*day, firstKept time.Time) ([]*day, error) {
	limit := config.DaysLimit(config.KeepLogDaysOption, w.Settings.KeepLogDays)
	if len(days) == 0 || !days[0].date.Before(firstKept) {
		return days, nil
	}
	if waits, err := retentiondelay.Load(w.Home); err != nil || waits.Has(limit) {
		w.Log.Warn("A retention that has come with earlier settings waits a day, and then deletes old logs.",
			"limit", limit.String())
		return days, err
	}
	var failed failures
	for ; len(days) > 0 && days[0].date.Before(firstKept) && ctx.Err() == nil; days = days[1:] {
		failed.add(w.removeDay(days[0], limit.String()))
	}
	return days, failed.first
}

// removeDay deletes a day's files. It deletes the checksum file first, so that a crash
// can't leave a checksum file without its logs, which would fail verification. cause is for the log.
func (w *worker) removeDay(d *day, cause string) error {
	written := w.withoutEmptyEnd(d)
	markErr := w.markPruned(written)
	if err := w.remove(d.sumName(d.date)); err != nil {
		return err
	}
	for _, p := range d.parts {
		name := d.name(d.date, p.number)
		waiting := w.waitingFor(name)
		if err := w.removePart(d, p); err != nil {
			return err
		}
		w.reportDeleted(name, waiting)
	}
	w.removeIndexes(d)
	w.Log.Info("Deleted old logs.", "path", d.name(d.date, d.lastID().Number), "by", cause)
	if markErr != nil { // the deletion may have made room
		markErr = w.markPruned(written)
	}
	if isDiskFull(markErr) {
		return nil // go on making room; the next file's mark covers this one
	}
	return markErr
}

// withoutEmptyEnd returns d without its last files, as far as they are empty. No bucket gets an empty file,
// so a mark that names one would make searches report it as missing.
func (w *worker) withoutEmptyEnd(d *day) *day {
	parts := d.parts
	for len(parts) > 0 && w.isEmpty(d, parts[len(parts)-1]) {
		parts = parts[:len(parts)-1]
	}
	return d.with(parts...)
}

// isEmpty reports whether a file surely has no text. A compressed file has a size even then.
func (w *worker) isEmpty(d *day, p part) bool {
	if p.plain && p.compressed { // they may differ
		return false
	}
	err := readContent(w.path(d.name(d.date, p.number)), func(text io.Reader) error {
		_, err := io.ReadFull(text, make([]byte, 1))
		return err
	})
	return errors.Is(err, io.EOF)
}

// markPruned tells searches and the master that d's files go on purpose.
func (w *worker) markPruned(d *day) error {
	index, isSearched := w.indexOf(d.series)
	if !isSearched || bytesOf(d) == 0 {
		return nil
	}
	last := index.Pruned()
	if last.File.Compare(d.lastID()) > 0 && last.Until.Before(time.Now()) { // d has come back from a backup
		return nil
	}
	written := d.parts[len(d.parts)-1].changed.Truncate(time.Second).Add(time.Second)
	until := slices.MinFunc([]time.Time{written, midnight(d.date, 1)}, time.Time.Compare)
	return w.savePruned(d, dayfile.Pruned{Until: until})
}

// savePruned saves a mark for the last file of d.
func (w *worker) savePruned(d *day, mark dayfile.Pruned) error {
	mark.Version = dayfile.PrunedVersion
	mark.File = d.lastID()
	return saveState(w.Home, dayfile.Series(d.series).PrunedFile(), mark)
}

func (w *worker) removeIndexes(d *day) {
	if index, exists := w.indexOf(d.series); exists {
		for _, p := range d.parts {
			index.RemoveIndex(d.id(p))
		}
	}
}

func (w *worker) removePart(d *day, p part) error {
	if w.IsStopped && w.isLinked(d, p) {
		if err := w.remove(d.Current); err != nil {
			return err
		}
		_ = fileowner.WriteFile(w.path(d.name(d.date, p.number+1)), nil, fileMode) // without it, the node uses the deleted name again
	}
	for _, suffix := range p.suffixes() {
		if err := w.remove(d.name(d.date, p.number) + suffix); err != nil {
			return err
		}
		w.Metrics.Add(filesTotal, 1, "deleted")
	}
	return nil
}

// failures keeps the first error of a round. It lets the round go on with the other files
// after one has failed.
type failures struct{ first error }

func (f *failures) add(err error) { f.first = cmp.Or(f.first, err) }
