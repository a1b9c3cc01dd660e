package alertwriter

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/wakeup"
)

const (
	directoryMode = 0o770
	fileMode      = 0o640
)

// folder is one of logs/alerts, logs/archives and logs/firewall. Its fields are
// guarded by Writer.mu.
type folder struct {
	name     string
	waiting  int       // bytes buffered for the folder's files
	progress time.Time // time of the last successful write, or when the buffer became non-empty
	failing  *file     // the file that can't be written, or nil
	err      error     // the error from writing the failing file
	mayDrop  bool      // the failure doesn't concern alerts, so waiting for its end would delay them needlessly
	dropping bool      // records have been dropped since writing began to fail

	written, dropped uint64 // numbers of records written and dropped
}

func (f *folder) full(limit int) bool { return f.waiting >= limit }

// file is one of the writer's output files, such as alerts.json, with its write
// buffers. It outlives rotations, which replace the file on disk.
type file struct {
	kind          Files
	folder        *folder
	series        dayfile.Series
	link          string // name of the hard link to the current file, such as "alerts.json"
	counts        bool   // this file's records go into the folder's counters; true for only one file per folder
	givesPosition bool   // alert ids are built from the alert's byte offset in this file

	// Guarded by Writer.io.
	open     *os.File
	id       fs.FileInfo // identity of the open file
	path     string
	opened   time.Time // event time at which the file was opened; used to decide when to rotate it
	number   int       // number of the current file within its day, starting at 0
	openErr  error     // why the last attempt to rotate or reopen the file failed, or nil
	writing  []byte    // data that is being written to the file; new data goes to waiting
	written  int       // how many bytes of that buffer have reached the file
	prepared int       // how many bytes after the written ones were passed to Options.Prepare
	pending  records   // summary of the records in f.writing
	isDirty  bool      // has been written to

	// Guarded by Writer.mu.
	size    int64 // file size in bytes, including data that is still buffered
	waiting []byte
	queued  records           // summary of the records in f.waiting
	notes   *alertindex.Notes // nil if the file has no index
	// cutBytes is the size of the day's files that were cut for Options.Retention. Positions go on
	// counting across such cuts, because the alerts of one second can fill several files.
	cutBytes int64
}

// unwritten returns the size of the buffered data.
func (f *file) unwritten() int64 { return int64(len(f.writing) - f.written + len(f.waiting)) }

// records summarises the records in one buffer.
type records struct {
	count  int
	oldest time.Time // arrival time of the oldest event; set only if file.givesPosition
}

// noteArrival updates r.oldest with an event's arrival time. It ignores the zero time.
func (r *records) noteArrival(received time.Time) {
	if !received.IsZero() && (r.oldest.IsZero() || received.Before(r.oldest)) {
		r.oldest = received
	}
}

// arrange returns the files to open. These are the files in use, plus every .log file,
// because the .log files must exist even if nothing is written to them.
func (w *Writer) arrange(use Files) []*file {
	alerts, archives, firewall := w.folders[0], w.folders[1], w.folders[2]
	files := []*file{
		{kind: AlertsLog, folder: alerts, series: dayfile.AlertsLog},
		{kind: AlertsJSON, folder: alerts, series: dayfile.AlertsJSON},
		{kind: ArchivesLog, folder: archives, series: dayfile.ArchivesLog},
		{kind: ArchivesJSON, folder: archives, series: dayfile.ArchivesJSON},
		{kind: FirewallLog, folder: firewall, series: dayfile.FirewallLog},
	}
	var (
		needed  []*file
		counted = map[*folder]bool{}
	)
	for _, f := range files {
		f.link = filepath.Base(f.series.Current)
		if use&f.kind != 0 && !counted[f.folder] {
			counted[f.folder], f.counts = true, true
			f.givesPosition = f.folder == alerts
		}
		if f.series.Ext == "log" || use&f.kind != 0 {
			needed = append(needed, f)
		}
	}
	return needed
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

func (w *Writer) path(f *file, now time.Time, number int) string {
	return filepath.Join(w.o.Dir, f.folder.name, f.series.Name(w.idOf(now, number)))
}

func (w *Writer) idOf(now time.Time, number int) dayfile.ID {
	return dayfile.ID{Day: dayfile.DayOf(now.In(w.o.Zone)), Number: number}
}

// openFile opens a file for appending, makes it f's current file and points the link at
// it. On failure the previous file stays open.
func (w *Writer) openFile(f *file, now time.Time, number int) error {
	path := w.path(f, now, number)
	if err := w.makeDirectories(filepath.Dir(path)); err != nil {
		return fmt.Errorf("open %s: %w", f.link, err)
	}
	open, err := fileowner.OpenFile(path, os.O_RDWR|os.O_APPEND|os.O_CREATE, fileMode)
	if err != nil {
		return fmt.Errorf("open %s: %w", f.link, err)
	}
	size, missing, err := w.repair(f, open)
	if err == nil && size == 0 {
		err = open.Chmod(fileMode) // override the umask
	}
	var id fs.FileInfo
	if err == nil {
		id, err = open.Stat()
	}
	if err == nil {
		err = replaceLink(path, filepath.Join(w.o.Dir, f.folder.name, f.link))
	}
	if err == nil {
		err = w.syncDirectories(path)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("open %s: %w", f.link, err), open.Close())
	}
	if f.open != nil {
		if err := f.open.Close(); err != nil {
			w.o.Log.Warn("Closing a log file failed.", "path", f.path, "err", err)
		}
	}
	f.open = open
	f.id = id
	f.path = path
	f.opened = now
	f.number = number
	f.size = size
	f.notes = w.o.Index.NoteOpened(f.series, w.idOf(now, number))
	if missing != "" { // buffer the newlines that end a partial record; a direct write could fail on a full disk
		copy(w.extend(f, len(missing)), missing)
		wakeup.Notify(w.wake)
	}
	return nil
}

// syncDirectories syncs the directories above a file, up to Options.Dir. The spool restores a file's
// records after a power failure only if the file exists.
func (w *Writer) syncDirectories(path string) error {
	top := filepath.Clean(w.o.Dir)
	for path != top && path != filepath.Dir(path) {
		path = filepath.Dir(path)
		if err := openfile.Sync(os.OpenFile, path); err != nil {
			return err
		}
	}
	return nil
}

// makeDirectories creates dir and its missing parents, up to Options.Dir.
func (w *Writer) makeDirectories(dir string) error {
	err := fileowner.Mkdir(dir, directoryMode)
	if errors.Is(err, fs.ErrNotExist) && dir != w.o.Dir {
		if err := w.makeDirectories(filepath.Dir(dir)); err != nil {
			return err
		}
		err = fileowner.Mkdir(dir, directoryMode)
	}
	switch {
	case errors.Is(err, fs.ErrExist):
		return nil
	case err != nil:
		return err
	}
	return os.Chmod(dir, directoryMode) // override the umask
}

// replaceLink atomically makes link a hard link to path, so readers always find a file
// there.
func replaceLink(path, link string) error {
	target, err := os.Lstat(path)
	if err != nil {
		return err
	}
	if old, err := os.Lstat(link); err == nil && os.SameFile(old, target) {
		return nil
	}
	temporary := link + ".new"
	if err := os.Remove(temporary); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.Link(path, temporary); err != nil {
		return err
	}
	return os.Rename(temporary, link)
}
