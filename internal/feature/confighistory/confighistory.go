package confighistory

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"log/slog"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// condUnrecorded means that the master can't write the history
// (docs/reference/configuration.md#history).
var condUnrecorded = status.Declaration{
	Name:     "history-not-recorded",
	Severity: status.Warning,
	Title:    "Changes aren't recorded in the history",
}

// Source is a set of files that the master checks before it accepts a change.
type Source interface {
	// Subscribe signals wake after each accepted change, until cancel is called.
	Subscribe(wake chan<- struct{}) (cancel func())
	// Rescan returns when the master has accepted or held back all changes on its disk. If
	// paths are given, changes of other files may be missed.
	Rescan(ctx context.Context, paths ...string)
	// Snapshot returns the accepted files, or nil if they aren't known yet.
	Snapshot() *Snapshot
	// Check returns an error if the master wouldn't accept the edits.
	Check(ctx context.Context, edits Edits) error
	// Install writes the edits into the home.
	Install(ctx context.Context, edits Edits) error
}

// Snapshot is the state of a Source at one moment.
type Snapshot struct {
	Files   *manifest.Manifest
	Unknown []string          // files and directories that may exist although Files lacks them
	Held    map[string]string // the files whose edit isn't accepted, with the reason
	Open    func(ctx context.Context, file manifest.Entry) (io.ReadCloser, error)
	// Edited returns a held file as it is on disk, or fs.ErrNotExist if it was deleted.
	Edited func(path string) ([]byte, error)
}

// Edits maps paths to new contents. A nil content deletes the file.
type Edits map[string][]byte

// The names of the sources, which are part of the stored format.
const (
	SettingsSource = "settings"
	FilesSource    = "files"
)

// Updater keeps some files current by itself, and so could undo a rollback. Its methods get the paths
// of all files that the rollback changes.
type Updater interface {
	// RollbackNote says how long the rollback will last, or is "" if the Updater has none of the files.
	RollbackNote(paths []string) string
	// BeginRollback makes the Updater respect the rollback. The caller calls done after its last write.
	BeginRollback(ctx context.Context, paths []string) (done func(), err error)
}

// Config configures a History.
type Config struct {
	Home    confine.Dir
	Tables  *ledger.Tables
	Sources map[string]Source
	Limits  func() (entries int, bytes int64)
	// Observe is called before a rollback, and its result afterwards, to say on which nodes the changed
	// settings are in force. It may be nil.
	Observe func() (confirm func(context.Context) []string)
	Audit   *audit.Log // may be nil
	Health  *status.Board
	Log     *slog.Logger
}

// History is the master's record of accepted changes.
type History struct {
	cfg     Config
	authors authors
	updater Updater // may be nil
	wake    chan struct{}
	planKey string // HMAC key of Report.Plan, because a plain hash could reveal the secrets in the files

	lock    chan struct{}   // guards the fields below; a channel, so that a context can end the wait
	store   *store          // nil until the first use
	scanned map[string]bool // the sources that this History has recorded at least once
}

// New returns the History of one master role. It opens its files when it first needs them, so
// that a damaged history never keeps a master from starting.
func New(cfg Config) *History {
	return &History{cfg: cfg, planKey: rand.Text(), wake: make(chan struct{}, 1), lock: make(chan struct{}, 1), scanned: map[string]bool{}}
}

// SetUpdater names the master's Updater. Call it before the History is in use.
func (h *History) SetUpdater(u Updater) { h.updater = u }

const (
	retryPause = 10 * time.Second
	// A change of more than manyFiles waits this long for each file, so that the workers get it
	// before the history competes with them for the disk.
	pausePerFile, maxPause = time.Millisecond, 10 * time.Second
	manyFiles              = 500
)

// Run records changes until ctx ends.
func (h *History) Run(ctx context.Context) error {
	for _, source := range h.cfg.Sources {
		defer source.Subscribe(h.wake)()
	}
	var failures logging.Recurring
	for ctx.Err() == nil {
		var retry <-chan time.Time
		switch err := h.recordThrottled(ctx); {
		case err == nil:
			failures.Recovered(h.cfg.Log, "Changes are recorded in the history again.")
			h.cfg.Health.Clear(condUnrecorded)
		case errors.Is(err, ledger.ErrUnreadable): // the store has raised the condition
			retry = time.After(retryPause)
		case ctx.Err() == nil && !errors.Is(err, ledger.ErrDeposed):
			text := "Can't record changes in the history, so they can't be rolled back: " + err.Error()
			failures.Fail(h.cfg.Log, slog.LevelWarn, text)
			h.cfg.Health.Raise(condUnrecorded, text,
				"Check the free space and the permissions of queue/db. Changes are distributed meanwhile.")
			retry = time.After(retryPause)
		}
		select {
		case <-h.wake:
		case <-retry:
		case <-ctx.Done():
		}
	}
	return nil
}

// recordThrottled records the accepted changes, after a pause if there are more than manyFiles.
func (h *History) recordThrottled(ctx context.Context) error {
	var pause time.Duration
	err := h.locked(ctx, func() error {
		if changed := len(h.compare(h.snapshots())); changed > manyFiles && h.store.latest() > 0 {
			pause = min(time.Duration(changed)*pausePerFile, maxPause)
			return nil
		}
		return h.record(ctx)
	})
	if pause == 0 || !lifecycle.Sleep(ctx, pause) {
		return err
	}
	return h.locked(ctx, func() error { return h.record(ctx) })
}

// locked calls f with exclusive access to the open store.
func (h *History) locked(ctx context.Context, f func() error) (err error) {
	select {
	case h.lock <- struct{}{}:
		defer func() { <-h.lock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if h.store == nil {
		if h.store, err = openStore(ctx, h.cfg.Home, h.cfg.Tables); err != nil {
			return err
		}
	}
	return f()
}

// ChangedFiles returns the paths that match, of all changes that the history still has. A history that
// can't be read has none.
func (h *History) ChangedFiles(ctx context.Context, matches func(path string) bool) (paths []string) {
	_ = h.locked(ctx, func() error { // Run reports a failure
		for _, e := range h.store.entries {
			for _, c := range e.Changes {
				if matches(c.Path) {
					paths = append(paths, c.Path)
				}
			}
		}
		return nil
	})
	return paths
}

// rescan calls Rescan of each source.
func (h *History) rescan(ctx context.Context, paths ...string) {
	for _, source := range h.cfg.Sources {
		source.Rescan(ctx, paths...)
	}
}

// recordTime limits how long an API request waits until its change is recorded.
const recordTime = 3 * time.Second

// Writing announces that an API user, or a local command if user is empty, is about to change
// files. The caller must call done with the files and directories that it has changed. done
// waits until the history has the change, so that the next change gets a separate entry. It returns
// the entry's number, or 0 if no entry exists yet.
func (h *History) Writing(user string) (done func(ctx context.Context, paths []string) (entry int)) {
	by := Author{Kind: ByAPI, User: user}
	if user == "" {
		by.Kind = ByCommand
	}
	w := h.authors.begin(write{by: by})
	return func(ctx context.Context, paths []string) int { return h.finishWrite(ctx, w, paths) }
}

// Expiring is like Writing, for the master's own changes to silences. It first records the present files,
// so that even a silence that came with a restore gets its entry.
func (h *History) Expiring(ctx context.Context, note string) (done func(ctx context.Context, paths []string)) {
	return h.beginOwn(ctx, ByExpiry, note)
}

// Downloading is like Expiring, for files that the master has downloaded.
func (h *History) Downloading(ctx context.Context, note string) (done func(ctx context.Context, paths []string)) {
	return h.beginOwn(ctx, ByDownload, note)
}

func (h *History) beginOwn(ctx context.Context, kind, note string) (done func(ctx context.Context, paths []string)) {
	_ = h.locked(ctx, func() error { return h.record(ctx) }) // Run retries, and reports a failure
	w := h.authors.begin(write{by: Author{Kind: kind}, note: note})
	return func(ctx context.Context, paths []string) { h.finishWrite(ctx, w, paths) }
}

// finishWrite records the changes of w, and waits for that for up to recordTime. It returns the
// number of their entry, or 0.
func (h *History) finishWrite(ctx context.Context, w *write, paths []string) (number int) {
	h.authors.finish(w, paths)
	if len(paths) == 0 {
		return 0
	}
	ctx, cancel := context.WithTimeout(ctx, recordTime)
	defer cancel()
	h.rescan(ctx, paths...)
	err := h.locked(ctx, func() error {
		err := h.record(ctx)
		number = w.entry
		return err
	})
	if err == nil && ctx.Err() == nil {
		h.authors.forget(w)
	} else {
		wakeup.Notify(h.wake) // Run tries again, and reports a failure
	}
	return number
}
