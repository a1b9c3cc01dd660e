// Package daily does the daily work on old logs, as wazuh-monitord does. It writes
// checksums of the finished files of alerts, archives and the firewall log, compresses
// them, and rotates logs/ossec.log (docs/alerts.md#old-files).
//
// The package keeps no state of its own. Each round lists the files and does whatever is
// missing, so it catches up after downtime and completes work that a crash interrupted.
package daily

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var filesTotal = Metrics.Counter("old_log_files_total",
	"Old log files that the daily work has dealt with, by action: signed, compressed, rotated or deleted.", status.By("action"))

// Options configure Run.
type Options struct {
	Home      string
	Settings  config.DailyOptions
	Retention config.RetentionSettings
	// Unused names the links that the analysis is known not to write, such as
	// "archives.json". The file behind any other link counts as open.
	Unused []string

	UID, GID int // owner of new files and directories; -1 leaves it unchanged
	Log      *slog.Logger
	Health   *status.Board    // may be nil
	Metrics  *status.Registry // may be nil
}

const (
	checkInterval = 5 * time.Second  // how often the date and the size of ossec.log are checked
	openInterval  = time.Minute      // pause while the analysis still writes an earlier day's file
	retryInterval = 10 * time.Minute // pause after a failure; an attempt can fill the disk for a moment
)

// worker runs one of the two jobs.
type worker struct {
	Options
	pacer pacer
}

// Run does the work until ctx ends.
func Run(ctx context.Context, o Options) error {
	// Catching up on alerts can take hours, and must not delay the rotation by size.
	var jobs sync.WaitGroup
	jobs.Go(func() {
		w := &worker{Options: o}
		w.repeat(ctx, "old-alerts-unfinished", "Can't sign, compress or delete old alerts or archives", w.finishDays, nil)
	})
	if o.Settings.Rotate {
		w := &worker{Options: o}
		w.repeat(ctx, "ossec-log-not-rotated", "Can't rotate logs/ossec.log or logs/ossec.json", w.rotateLogs, w.isLogFull)
	}
	jobs.Wait()
	return nil
}

// errStillOpen means that a round left a past day alone, because the analysis may still
// write to it.
var errStillOpen = errors.New("a past day's file is still open")

// repeat calls round until it has succeeded for the current day, and again whenever the
// day changes or isUrgent, which may be nil, reports true. Failures raise condition.
func (w *worker) repeat(ctx context.Context, condition, failure string, round func(context.Context, time.Time) error, isUrgent func() bool) {
	const remedy = "Free disk space, or make the files and directories writable for the node's account."
	var (
		done    time.Time
		failing logging.Recurring
	)
	for pause := checkInterval; sleep(ctx, pause); {
		pause = checkInterval
		today := dateOf(time.Now())
		isWaiting := !today.Equal(dateOf(time.Now().Add(-w.Settings.DayWait)))
		if isWaiting || today.Equal(done) && (isUrgent == nil || !isUrgent()) {
			continue
		}
		switch err := round(ctx, today); {
		case ctx.Err() != nil:
			return
		case err == nil:
			done = today
		case errors.Is(err, errStillOpen):
			pause = openInterval
		default:
			pause = retryInterval
			failing.Fail(w.Log, slog.LevelError, failure+"; retrying every ten minutes. "+remedy, slog.Any("err", err))
			w.Health.Raise(condition, status.Warning, failure+": "+err.Error(), remedy)
			continue
		}
		failing.Recovered(w.Log, "The daily work on old logs works again.")
		w.Health.Clear(condition)
	}
}

// sleep waits for the given time, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// dateOf returns the date of t in its time zone, as midnight UTC. This package represents
// all days that way, because local midnight doesn't exist on every day.
func dateOf(t time.Time) time.Time {
	year, month, day := t.Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}
