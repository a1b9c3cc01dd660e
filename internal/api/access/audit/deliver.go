package audit

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/status"
)

// undelivered means that the audit records of some logins or changes don't become alerts
// (docs/reference/records.md#limits).
var undelivered = status.Declaration{
	Name:     "records-not-analysed",
	Severity: status.Warning,
	Title:    "Audit records don't reach the analysis",
}

// Spool stores an event and its source's position atomically; see spool.Spool.
type Spool interface {
	AddAt(ctx context.Context, message []byte, source string, position []byte) error
	Positions() map[string]string
	ForgetPosition(source, position string)
	Sync() error
}

// Socket is the Spool of an external analysis. It keeps no positions, so a crash can repeat events.
type Socket func(ctx context.Context, message []byte) error

// AddAt sends the message.
func (s Socket) AddAt(ctx context.Context, message []byte, _ string, _ []byte) error {
	return s(ctx, message)
}

// Positions implements Spool.
func (Socket) Positions() map[string]string { return nil }

// ForgetPosition implements Spool.
func (Socket) ForgetPosition(_, _ string) {}

// Sync implements Spool.
func (Socket) Sync() error { return nil }

const (
	deliverInterval = 250 * time.Millisecond
	batchSize       = 1024
	maxSlotBytes    = 1 << 20
	// emptyAge is the age at which an unlocked file without a line no longer counts as just created.
	emptyAge = time.Minute
	// spooled is the position that the spool notes for a file whose event it has.
	spooled = "spooled"
)

// Deliver moves the waiting events to the analysis, until ctx ends. notifier may be nil.
func (l *Log) Deliver(ctx context.Context, to Spool, notifier *filewatch.Notifier) error {
	watch := notifier.Watch(filepath.Join(l.cfg.Home, layout.RecordsDir, "*"+queueSuffix))
	defer watch.Close()
	var failures logging.Recurring
	for isDue := true; isDue; isDue = watch.Next(ctx, deliverInterval) {
		err := l.deliver(ctx, to)
		if err == nil {
			l.cfg.Health.Clear(undelivered)
		} else if ctx.Err() == nil {
			text := "Can't pass the audit record of a login or change to the analysis: " + err.Error() + "."
			failures.Fail(l.cfg.Log, slog.LevelWarn, text)
			remedy := "Check the free disk space, and that the node's account can read and delete the files in " + layout.RecordsDir + "."
			l.cfg.Health.Raise(undelivered, text, remedy)
		}
		if err != nil || l.waiting.Load() > 0 { // unlocking a file causes no notification
			watch.KeepPolling()
		}
	}
	return nil
}

// deliver moves each finished event. A bad file doesn't hold up the others.
func (l *Log) deliver(ctx context.Context, to Spool) error {
	var noted []string // left by a crash or an error
	for source := range to.Positions() {
		if strings.HasPrefix(source, layout.RecordsDir) {
			noted = append(noted, source)
		}
	}
	if err := l.remove(to, noted); err != nil {
		return err
	}

	files, err := fs.ReadDir(l.home.FS(), layout.RecordsDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	files = slices.DeleteFunc(files, func(f fs.DirEntry) bool { return !strings.HasSuffix(f.Name(), queueSuffix) })
	l.waiting.Store(int64(len(files)))

	var failure error
	for batch := range slices.Chunk(files, batchSize) {
		var done []string
		for _, file := range batch {
			if ctx.Err() != nil {
				break
			}
			name := layout.RecordsDir + "/" + file.Name()
			isDone, err := l.deliverFile(ctx, to, name)
			if err != nil {
				failure = err
			} else if isDone {
				done = append(done, name)
			}
		}
		if err := l.remove(to, done); err != nil {
			return err
		}
		l.waiting.Add(-int64(len(done)))
	}
	return failure
}

// deliverFile passes one event on, and reports whether its file can be deleted.
func (l *Log) deliverFile(ctx context.Context, to Spool, name string) (bool, error) {
	file, info, err := openfile.Regular(l.home.OpenFile, name)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	} else if err != nil {
		return false, err
	}
	defer file.Close()
	if err := syscall.Flock(int(file.Fd()), syscall.LOCK_SH|syscall.LOCK_NB); errors.Is(err, syscall.EWOULDBLOCK) {
		return false, nil // the change is under way
	}
	if _, err := l.home.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		return false, nil // its writer has just discarded it
	}
	content, err := io.ReadAll(io.LimitReader(file, maxSlotBytes))
	if err != nil {
		return false, fmt.Errorf("read %s: %w", name, err)
	}
	last, found := lastLine(content)
	if found {
		return true, to.AddAt(ctx, last.event(l.cfg.Node).Message(), name, []byte(spooled))
	}
	if time.Since(info.ModTime()).Abs() < emptyAge {
		return false, nil
	}
	l.cfg.Log.Warn("The audit record of a login or change is damaged, and raises no alert; "+layout.AuditLog+" may have it.",
		slog.Time("written", info.ModTime()))
	return true, nil
}

// remove deletes files whose events are in the spool. Each step is durable before the next begins.
func (l *Log) remove(to Spool, names []string) error {
	if len(names) == 0 {
		return nil
	}
	if err := to.Sync(); err != nil {
		return err
	}
	for _, name := range names {
		if err := l.home.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	if err := syncQueue(l.home); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	for _, name := range names {
		to.ForgetPosition(name, spooled)
	}
	return nil
}
