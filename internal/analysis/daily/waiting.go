package daily

import (
	"fmt"
	"slices"
	"sort"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

// waitingCondition means that a retention has come with a restore, a rollback or a join, and will
// delete files after a day (docs/disk.md#after-a-restore-or-a-rollback).
var waitingCondition = status.Declaration{
	Name:     "retention-waiting",
	Severity: status.Warning,
	Title:    "A retention that nobody has confirmed will delete old alerts",
	Shared:   true,
}

// reportWaiting announces the files that only stay because their limit waits.
func (w *worker) reportWaiting(st stock, today time.Time) {
	r := &w.retention
	var texts []string
	for _, limit := range w.Retention.Limits() {
		wait, isWaiting := r.waits.Find(limit)
		if !isWaiting {
			continue
		}
		if what := w.describeUnkept(st, limit, today); what != "" {
			texts = append(texts, fmt.Sprintf("%q will delete %s on %s", limit, what, wait.Until.Local().Format(dueFormat)))
		}
	}
	wasWaiting := r.isWaiting
	r.isWaiting = texts != nil
	if !r.isWaiting {
		w.Health.Clear(waitingCondition)
		return
	}
	const remedy = "Raise the retention to keep them, or confirm it with 'testudo alerts prune'."
	text := "A retention has come with restored, rolled back or newly adopted settings: " + strings.Join(texts, "; ") + "."
	w.Health.Raise(waitingCondition, text, remedy)
	if !wasWaiting {
		w.Log.Warn(text + " " + remedy)
	}
}

// describeUnkept says which files a limit doesn't keep, or returns "" if it keeps all.
func (w *worker) describeUnkept(st stock, limit config.Limit, today time.Time) string {
	var dates []string
	var size int64
	for _, s := range w.unkept(st, w.Retention, today, !w.Settings.Sign, w.Clock) {
		if s.limit == limit && len(s.parts) > 0 {
			dates = append(dates, s.date.Format(time.DateOnly))
			size += bytesOf(s.day)
		}
	}
	if dates == nil {
		return ""
	}
	sort.Strings(dates)
	dates = slices.Compact(dates)
	return fmt.Sprintf("the files of %s up to %s (%s)", terminal.Plural(len(dates), "day"), dates[len(dates)-1], terminal.Size(size))
}
