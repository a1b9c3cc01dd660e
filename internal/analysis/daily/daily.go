// Package daily archives old logs and mails daily reports, as wazuh-monitord does
// (docs/reference/alerts.md#old-files). It signs and compresses the finished files of alerts,
// archives and the firewall log, and rotates logs/ossec.log.
//
// Each round lists the files and does whatever is missing, so it catches up after downtime
// and completes work that a crash interrupted.
package daily

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var filesTotal = Metrics.Counter("old_log_files_total",
	"Old log files that the daily work has dealt with, by action: signed, compressed, rotated or deleted.", status.By("action"))

// Options configures Run.
type Options struct {
	Home       string
	Settings   config.DailyOptions
	Retention  config.RetentionSettings
	Deliveries Deliveries // may be nil
	// Unused lists the output files that the analysis is configured not to write, such as
	// "archives.json". For all others, the day file that the name is hard-linked to is
	// treated as still being written.
	Unused []string

	Reports []config.Report
	Mail    func(ctx context.Context, to, subject, body string) error // sends a report

	Log     *slog.Logger
	Health  *status.Board    // may be nil
	Metrics *status.Registry // may be nil
}

const (
	checkInterval = 5 * time.Second  // how often the date and the size of ossec.log are checked
	openInterval  = time.Minute      // retry interval while the analysis is still writing a past day's file
	retryInterval = 10 * time.Minute // pause after a failure; long, because each attempt can briefly fill the disk
)

// worker holds the state of one job.
type worker struct {
	Options
	pacer     pacer
	retention retention
}

// job is work that is due once a day.
type job struct {
	round    func(w *worker, ctx context.Context, today time.Time) error
	isUrgent func(w *worker) bool // if true, run the job again although it has already run today; may be nil

	condition                 status.Declaration // raised by a failure
	failure, remedy, recovery string             // texts for the log and the condition
}

// unfinishedCondition means that the daily work on old alerts and archives fails; the node
// retries every ten minutes (docs/reference/alerts.md#old-files).
var unfinishedCondition = status.Declaration{
	Name:     "old-alerts-unfinished",
	Severity: status.Warning,
	Title:    "Old alerts can't be signed, compressed or deleted",
}

// notRotatedCondition means that the rotation of ossec.log or ossec.json fails; the node retries
// every ten minutes (docs/reference/alerts.md#old-files).
var notRotatedCondition = status.Declaration{
	Name:     "ossec-log-not-rotated",
	Severity: status.Warning,
	Title:    "A log file can't be rotated",
}

// notSentCondition means that a daily report can't be mailed
// (docs/reference/alerts.md#daily-reports).
var notSentCondition = status.Declaration{
	Name:     "reports-not-sent",
	Severity: status.Warning,
	Title:    "A daily report can't be sent",
	Shared:   true,
}

const checkDisk = "Free disk space, or make the files and directories writable for the node's account."

var (
	finishJob = job{
		round: (*worker).finishDays, isUrgent: (*worker).hasNotices, condition: unfinishedCondition, remedy: checkDisk,
		failure: "Can't sign, compress or delete old alerts or archives", recovery: "The work on old alerts and archives succeeds again.",
	}
	rotateJob = job{
		round: (*worker).rotateLogs, isUrgent: (*worker).isLogFull, condition: notRotatedCondition, remedy: checkDisk,
		failure: "Can't rotate logs/ossec.log or logs/ossec.json", recovery: "The rotation of logs/ossec.log works again.",
	}
	reportJob = job{
		round: (*worker).sendReports, condition: notSentCondition, remedy: "Check the mail server and the report's addresses.",
		failure: "Unable to send report email", recovery: "Reports can be sent again.",
	}
)

// Run runs the enabled daily jobs until ctx ends. They run concurrently, because catching
// up on old alerts can take hours.
func Run(ctx context.Context, o Options) error {
	var running sync.WaitGroup
	for j, isOn := range map[*job]bool{&finishJob: true, &rotateJob: o.Settings.Rotate, &reportJob: len(o.Reports) > 0} {
		if isOn {
			running.Go(func() { (&worker{Options: o}).repeat(ctx, j) })
		}
	}
	running.Wait()
	return nil
}

// errStillOpen means that a round skipped a past day, because the analysis may still write
// to that day's file.
var errStillOpen = errors.New("a past day's file is still open")

// repeat runs j until a round succeeds for the current day, and starts again whenever the
// day changes.
func (w *worker) repeat(ctx context.Context, j *job) {
	var (
		done    time.Time
		failing logging.Recurring
	)
	for pause := checkInterval; lifecycle.Sleep(ctx, pause); {
		pause = checkInterval
		today := dateOf(time.Now())
		isWaiting := !today.Equal(dateOf(time.Now().Add(-w.Settings.DayWait)))
		if isWaiting || today.Equal(done) && (j.isUrgent == nil || !j.isUrgent(w)) {
			continue
		}
		switch err := j.round(w, ctx, today); {
		case ctx.Err() != nil:
			return
		case err == nil:
			done = today
		case errors.Is(err, errStillOpen):
			pause = openInterval
		default:
			pause = retryInterval
			failing.Fail(w.Log, slog.LevelError, j.failure+"; retrying every ten minutes. "+j.remedy, slog.Any("err", err))
			w.Health.Raise(j.condition, j.failure+": "+err.Error(), j.remedy)
			continue
		}
		failing.Recovered(w.Log, j.recovery)
		w.Health.Clear(j.condition)
	}
}

// dateOf returns the date of t in its time zone, as midnight UTC. This package represents
// all days that way, because local midnight doesn't exist on every day.
func dateOf(t time.Time) time.Time {
	year, month, day := t.Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
}
