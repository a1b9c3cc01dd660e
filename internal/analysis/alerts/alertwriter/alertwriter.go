// Package alertwriter writes the output files of the analysis: alerts, archives and the
// firewall log. It names and rotates them as a Wazuh 4.7.5 manager does. It also fills
// in each alert's position, the file offset that is part of the alert's id.
//
// Workers render records into their own batches and append these to the writer. A few
// milliseconds later it commits the buffered records, and then writes all files at once.
//
// If a folder can't be written, for instance on a full disk, records are buffered in
// memory, and Append blocks once the buffer is full. Alerts are never dropped. Records of
// the other folders are dropped after Options.DropAfter, unless the disk of the alerts is
// full. Dropped records are counted and reported to Options.Report.
package alertwriter

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// Options configures a Writer.
type Options struct {
	Dir string // the installation's logs directory

	// Use selects the files that receive records. The files alerts.log, archives.log
	// and firewall.log are created regardless.
	Use Files

	RotateInterval    time.Duration // rotate_interval; 0 for none
	MaxSize           int64         // max_output_size; 0 for none
	MinRotateInterval time.Duration // minimum file age for rotation by size (analysisd.min_rotate_interval)

	// Retention returns the limits of size, which make the files rotate too. It may be nil.
	Retention func() config.RetentionSettings

	Zone *time.Location // time zone in which days begin; nil means local time

	Buffer    int           // bytes buffered per log folder (such as logs/alerts) before Append blocks; 0 means up to 4 MiB
	DropAfter time.Duration // how long writes to a folder may fail before Append drops its records; 0 means 30 s

	// Commit is called before data is appended to the files, with the events and changes of
	// the same batches; see spool.Spool.Commit. It may be nil.
	Commit func(finished []spool.Ticket, changes []byte, outputs []spool.Output) error
	// Prepare is like Commit, but doesn't sync; see spool.Spool.Prepare. It may be nil.
	Prepare func(finished []spool.Ticket, changes []byte, outputs []spool.Output) error
	// Checkpoint is called if a finished file can't be synced. It writes the file's last records again;
	// see spool.Spool.Checkpoint. It may be nil.
	Checkpoint func() error

	Index *alertindex.Indexer // gets the drafts of the JSON records; may be nil
	Log   *slog.Logger        // nil disables logging

	// Report is called with an error when writes to a folder start failing, again when
	// records start being dropped, and with nil on recovery. It may be nil.
	Report func(folder string, err error)

	Metrics *status.Registry  // may be nil
	Blocked *status.Stopwatch // measures the time for which Append is blocked; may be nil
}

const (
	defaultBuffer    = 4 << 20
	defaultDropAfter = 30 * time.Second

	flushInterval = 10 * time.Millisecond // how long records wait for more, unless the workers are idle
	flushSize     = 256 << 10             // buffered bytes that trigger a folder's write without waiting for flushInterval
	retryInterval = time.Second           // pause after a failed write

	secureInterval = 100 * time.Millisecond // see Writer.Secure
)

// Writer writes the files. It is safe for concurrent use.
type Writer struct {
	o       Options
	folders []*folder
	files   []*file // in the order of the Files constants; Use holds io and mu to change it

	io sync.Mutex // guards the open files and staged; lock it before mu

	staged     commit    // the events of the staged data that isn't committed yet
	isPrepared bool      // Options.Prepare was called since the last commit
	securedAt  time.Time // when Secure last waited for the disk

	mu       sync.Mutex       // guards the buffers and position
	copying  sync.WaitGroup   // the workers that are filling their places; wait for them before a buffer moves
	position int64            // file offset of the last alert
	room     wakeup.Broadcast // notified when a full buffer has space again

	queued        commit // the events of the files' waiting data
	commitErr     error  // why the last commit failed, or nil
	isInterrupted bool   // see Interrupt

	wake    chan struct{} // tells run that there is data to write
	hurry   chan struct{} // tells run that a folder's buffer has reached flushSize
	idle    chan struct{} // tells run that no more data is about to come
	stop    chan struct{}
	done    sync.WaitGroup
	closing sync.Once
}

// Stats counts records since the writer was opened.
type Stats struct {
	Alerts, Archives, Firewall       uint64 // records written
	DroppedArchives, DroppedFirewall uint64 // records dropped because the buffer stayed full
}

// Open opens the files for the day on which now falls, and appends to any that exist.
// If a crash left the last line of a file unfinished, Open removes the line from
// alerts.json and archives.json. In the other files it adds the missing newline.
func Open(o Options, now time.Time) (*Writer, error) {
	if o.Zone == nil {
		o.Zone = time.Local
	}
	if o.Buffer == 0 {
		o.Buffer = bufferFor(diskreserve.At(o.Dir))
	}
	if o.DropAfter == 0 {
		o.DropAfter = defaultDropAfter
	}
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.Report == nil {
		o.Report = func(string, error) {}
	}
	w := &Writer{
		o:     o,
		wake:  make(chan struct{}, 1),
		hurry: make(chan struct{}, 1),
		idle:  make(chan struct{}, 1),
		stop:  make(chan struct{}),
	}
	w.folders = []*folder{{name: "alerts"}, {name: "archives"}, {name: "firewall"}}
	if err := w.Use(o, now); err != nil {
		return nil, err
	}
	w.done.Go(w.run)
	return w, nil
}

// Use switches to the files that o.Use selects, and to o's rules of rotation. No Append may
// run meanwhile. After an error nothing has changed.
func (w *Writer) Use(o Options, now time.Time) error {
	w.flush()
	w.io.Lock()
	defer w.io.Unlock()
	w.mu.Lock()
	defer w.mu.Unlock()
	files, leaving := w.arrange(o.Use), slices.Clone(w.files)
	kept := make([]*file, len(files))
	for i, f := range files {
		if at := slices.IndexFunc(leaving, func(old *file) bool { return old.kind == f.kind }); at >= 0 {
			kept[i] = leaving[at]
			leaving = slices.Delete(leaving, at, at+1)
		}
	}
	for _, f := range leaving {
		if f.written < len(f.writing) || len(f.waiting) > 0 {
			return fmt.Errorf("close %s: its last records can't be written", f.link)
		}
	}
	for i, f := range files {
		if kept[i] != nil {
			continue
		}
		if err := w.openDay(f, now); err != nil {
			for _, opened := range files {
				opened.folder.waiting -= len(opened.waiting)
			}
			return errors.Join(err, closeFiles(files))
		}
	}
	for i, old := range kept {
		if old != nil {
			old.counts = files[i].counts
			old.givesPosition = files[i].givesPosition
			files[i] = old
		}
	}
	if err := closeFiles(leaving); err != nil {
		w.o.Log.Warn("Closing a log file failed.", "err", err)
	}
	w.files = files
	w.o.RotateInterval = o.RotateInterval
	w.o.MaxSize = o.MaxSize
	w.o.MinRotateInterval = o.MinRotateInterval
	return nil
}

// NoteIdle says that no further Append is about to follow, so the buffered records needn't wait.
func (w *Writer) NoteIdle() { wakeup.Notify(w.idle) }

// Stats returns the counters.
func (w *Writer) Stats() Stats {
	w.mu.Lock()
	defer w.mu.Unlock()
	alerts, archives, firewall := w.folders[0], w.folders[1], w.folders[2]
	return Stats{
		Alerts: alerts.written, Archives: archives.written, Firewall: firewall.written,
		DroppedArchives: archives.dropped, DroppedFirewall: firewall.dropped,
	}
}

// Position returns the file offset of the last alert. The ids of archived events and of
// logtest output end with this number.
func (w *Writer) Position() int64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.position
}

// Close writes the buffered records and closes the files. It doesn't retry a failed write: the
// next start writes the committed records, and analyses the other events again. Append must not
// be called afterwards.
func (w *Writer) Close() error {
	var err error
	w.closing.Do(func() {
		close(w.stop)
		w.done.Wait()
		w.flush()
		err = errors.Join(w.sync(), closeFiles(w.files))
	})
	return err
}
