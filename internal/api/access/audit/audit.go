package audit

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// ArchiveDir is the directory for the API's rotated logs, relative to the node's home
// directory.
const ArchiveDir = "logs/api"

// Limits on the queue; further events are only counted. Logins and enrolments,
// which anybody can cause, leave room for users' changes.
const (
	maxWaiting        = 50_000
	maxWaitingChanges = 60_000
)

// dropped means that the disk or the queue had no room for the audit records of some logins or changes
// (docs/reference/records.md#limits).
var dropped = status.Declaration{
	Name:     "records-dropped",
	Severity: status.Warning,
	Title:    "Audit records are dropped",
}

// Config holds the arguments of Open. Only Home is required.
type Config struct {
	Home   string
	Node   string       // this node's name
	Log    *slog.Logger // receives write errors
	Health *status.Board

	WithoutFile   bool                   // make only the events
	IsUser        func(name string) bool // reports whether the API is known to have this user
	MasterRecords func() bool            // reports whether the master makes the events of this worker's requests
}

// Log is an open audit log. It is safe for concurrent use. A nil *Log records nothing.
type Log struct {
	cfg     Config
	home    confine.Dir
	file    *logging.Log
	nameKey string // see ClaimedName

	refusals, failedLogins, logins flood
	waiting                        atomic.Int64 // about how many events the queue holds
	unqueued                       atomic.Int64 // the events that the queue couldn't take

	fileFailures, queueFailures, syncFailures logging.Recurring
}

// Open opens the audit log of a home. The caller must call Run, Deliver and Close.
func Open(cfg Config) (*Log, error) {
	cfg.Log = logging.OrDiscard(cfg.Log)
	var options logging.Options
	if !cfg.WithoutFile {
		options = logging.Options{
			Path:    filepath.Join(cfg.Home, layout.AuditLog),
			Archive: filepath.Join(cfg.Home, ArchiveDir),
			Mode:    0o640,
			Report:  cfg.Log,
		}
	}
	root, err := home.Open(cfg.Home)
	if err != nil {
		return nil, fmt.Errorf("audit log: %w", err)
	}
	file, err := logging.Open(options)
	if err != nil {
		root.Close()
		return nil, fmt.Errorf("audit log: %w", err)
	}
	return &Log{cfg: cfg, home: root, file: file, nameKey: rand.Text()}, nil
}

// Record stores e before it returns. If a caller causes too many refusals or logins, Record only
// counts them, and Run records their number once a minute. A successful login always gets its line.
func (l *Log) Record(e Entry) {
	if l == nil {
		return
	}
	hasAskedMaster := e.isLogin() && e.Code != codeBlocked // a worker blocks logins by itself
	if hasAskedMaster && l.cfg.MasterRecords != nil {
		e.IsOnMaster = l.cfg.MasterRecords()
	}
	isEvent := e.isEvent()
	switch {
	case e.isLogin() && e.Status == http.StatusOK:
		isEvent = isEvent && l.logins.admitKnown(e)
	case e.isLogin():
		if !e.isGuess() {
			e.Kind = Access
		}
		if !l.failedLogins.admit(e) {
			return
		}
		if !e.IsSignOn {
			e.User = l.ClaimedName(e.User)
		}
	case e.canFlood():
		if !l.refusals.admit(e) {
			return
		}
		e.Object = logging.Shorten(e.Object, maxRefusedObject)
	}
	finished := lineOf(e)
	l.write(finished)
	if isEvent {
		isGranted := e.isLogin() && e.Status == http.StatusOK
		l.finish(&slot{home: l.home, isDurable: isGranted}, finished, maxWaiting)
	}
}

// Begin announces a change that is about to be made. The caller must call end with the completed
// entry; end syncs the event. If the process dies before that, the event has the outcome Unknown.
func (l *Log) Begin(e Entry) (end func(Entry)) {
	if l == nil {
		return func(Entry) {}
	}
	s := &slot{home: l.home, isDurable: true}
	if e.isEvent() {
		e.Outcome = Unknown
		_ = l.queue(s, lineOf(e), maxWaitingChanges) // end tries again
	}
	return func(e Entry) {
		finished := lineOf(e)
		l.write(finished)
		if e.isEvent() {
			l.finish(s, finished, maxWaitingChanges)
		} else {
			s.discard()
		}
	}
}

var errQueueFull = errors.New("too many audit records wait for the analysis")

// queue writes a line to s, unless s is new and limit events are waiting.
func (l *Log) queue(s *slot, entry line, limit int64) error {
	if s.file == nil {
		if l.waiting.Load() >= limit {
			return errQueueFull
		}
		l.waiting.Add(1)
	}
	return s.write(entry)
}

// finish writes the last line of s, or else counts the event.
func (l *Log) finish(s *slot, entry line, limit int64) {
	defer s.release()
	if err := l.queue(s, entry, limit); err != nil {
		l.unqueued.Add(int64(max(entry.Omitted, 1)))
		l.cfg.Health.Raise(dropped, "Logins and changes raise no alerts: "+err.Error()+".",
			"Check the free disk space and the analysis. Look for them in "+layout.AuditLog+".")
		const text = "Logins and changes raise no alerts, and are only in " + layout.AuditLog + ". Check the disk and the analysis."
		l.queueFailures.Fail(l.cfg.Log, slog.LevelError, text, slog.Any("error", err))
		return
	}
	l.queueFailures.Recovered(l.cfg.Log, "Logins and changes raise alerts again.")
	if !s.isDurable {
		return
	}
	if err := s.sync(); err != nil {
		const text = "Can't sync the audit record of a login or change; a power failure could lose it. Check the disk."
		l.syncFailures.Fail(l.cfg.Log, slog.LevelError, text, slog.Any("error", err))
	}
}

// Run rotates the file at midnight and periodically records how many entries were only counted,
// until ctx ends.
func (l *Log) Run(ctx context.Context) error {
	var rotation sync.WaitGroup
	defer rotation.Wait()
	rotation.Go(func() { _ = l.file.Run(ctx) }) // it logs its errors and returns nil
	tick := time.NewTicker(floodWindow)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			l.writeOmitted()
		case <-ctx.Done():
			return nil
		}
	}
}

// Close records how many entries were only counted, and closes the file.
func (l *Log) Close() error {
	if l == nil {
		return nil
	}
	l.writeOmitted()
	return errors.Join(l.file.Close(), l.home.Close())
}

func (l *Log) writeOmitted() {
	for _, summary := range l.refusals.reset("") {
		l.write(summary)
	}
	events := l.logins.reset(Login)
	for _, summary := range l.failedLogins.reset(Login) {
		l.write(summary)
		if summary.isEvent() {
			events = append(events, summary)
		}
	}
	if count := l.unqueued.Swap(0); count > 0 {
		events = append(events, summaryOf(Entry{}, int(count)))
	} else {
		l.cfg.Health.Clear(dropped)
	}
	for _, summary := range events {
		l.finish(&slot{home: l.home}, summary, maxWaiting)
	}
	if count := l.unqueued.Load(); count > 0 { // a stop would lose the number
		l.cfg.Log.Error("Some logins and changes have raised no alerts; look for them in "+layout.AuditLog+".",
			slog.Int64("count", count))
	}
}

func (l *Log) write(entry line) {
	if err := l.file.WriteLines(entry.encode()); err != nil {
		const text = "Can't write " + layout.AuditLog + "; its lines go to standard error. Check the disk."
		l.fileFailures.Fail(l.cfg.Log, slog.LevelError, text, slog.Any("error", err))
		return
	}
	l.fileFailures.Recovered(l.cfg.Log, "Writing "+layout.AuditLog+" works again.")
}
