package daily

import (
	"bytes"
	"log/slog"
	"os"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// laggard is a destination that hasn't finished some files.
type laggard struct {
	mu         sync.Mutex
	unfinished map[string]bool
	deleted    []string
	settled    time.Time
	log        bytes.Buffer
}

func (l *laggard) WaitingFor(path string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.unfinished[path] {
		return []string{"indexer"}
	}
	return nil
}

func (l *laggard) CountDeleted(destinations []string) { l.deleted = append(l.deleted, destinations...) }

func (l *laggard) IsSettled() bool { return !time.Now().Before(l.settled) }

// lagging returns a worker that keeps seven days. Its home has a file of s for each of the
// last days, the oldest first, and a destination hasn't finished those from the given age on.
func lagging(t *testing.T, s series, days, unfinished int) (w *worker, l *laggard, names []string) {
	advance(untilMidnight() + 12*time.Hour)
	w, l = newWorker(t, nil), &laggard{unfinished: map[string]bool{}}
	for age := days; age > 0; age-- {
		name := s.name(dateOf(time.Now()).AddDate(0, 0, -age), 0)
		put(t, w, files{name + ".gz": "a"})
		names, l.unfinished[name] = append(names, name), age <= unfinished
	}
	w.Retention.AlertDays, w.Retention.ArchiveDays, w.Settings.Rotate = 7, 7, false
	w.Deliveries, w.Log = l, slog.New(slog.NewTextHandler(&l.log, nil))
	return w, l, names
}

// roundNow runs a round as a node that has just started, and returns its conditions.
func roundNow(t *testing.T, w *worker) string {
	t.Helper()
	w.retention, w.Health = retention{}, status.NewBoard()
	check.Must(t, w.finishDays(t.Context(), dateOf(time.Now())))
	return conditions(w)
}

func conditions(w *worker) (text string) {
	for _, c := range w.Health.All() {
		text += c.Name + " " + c.Detail + " " + c.Remedy + "\n"
	}
	return text
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, want := range parts {
		if part, absent := strings.CutPrefix(want, "!"); strings.Contains(text, part) == absent {
			t.Errorf("want %q in:\n%s", want, text)
		}
	}
}

func wantKept(t *testing.T, w *worker, name string, want bool) {
	t.Helper()
	if _, err := os.Stat(w.path(name + ".gz")); (err == nil) != want {
		t.Errorf("%s exists: %t, want %t", name, err == nil, want)
	}
}

func TestRetain_WarnsThreeDaysAheadAndThenReportsTheLoss(t *testing.T) {
	for _, sign := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			w, l, names := lagging(t, analysisSeries[0], 4, 4)
			w.Settings.Sign = sign
			wantText(t, roundNow(t, w), "!indexer")
			advance(untilMidnight() + time.Minute)
			due := time.Now().AddDate(0, 0, 3).Format("2006-01-02 00:00")
			for range 3 {
				wantText(t, roundNow(t, w), "alerts-expiring:indexer", names[0]+" goes on "+due, "retention.alert_days", "!alerts-deleted")
				wantKept(t, w, names[0], true)
				advance(untilMidnight() + time.Minute)
			}
			wantText(t, l.log.String(), "level=WARN", "path="+names[0]+` destination=indexer due="`+due, "!level=ERROR")

			wantText(t, roundNow(t, w), "alerts-deleted:indexer", "up to "+names[0], names[1]+" goes on")
			wantKept(t, w, names[0], false)
			wantKept(t, w, names[1], true)
			wantText(t, l.log.String(), "level=ERROR", "alerts count as lost")
			if len(l.deleted) != 1 || l.deleted[0] != "indexer" {
				t.Errorf("counted as lost: %v", l.deleted)
			}
		})
	}
}

func TestRetain_GivesADayWhenTheLimitIsAlreadyExceeded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, _, names := lagging(t, analysisSeries[2], 10, 9)
		w.Unused = []string{"archives.json"}
		due := time.Now().Add(24 * time.Hour).Format(dueFormat)
		for range 4 { // restarts neither shorten the notice nor begin it anew
			wantText(t, roundNow(t, w), names[1]+" goes on "+due, "retention.archive_days", "!alerts-deleted")
			wantKept(t, w, names[0], false)
			wantKept(t, w, names[1], true)
			advance(6 * time.Hour)
		}
		wantText(t, roundNow(t, w), "alerts-deleted:indexer", "up to "+names[3])
		wantKept(t, w, names[3], false)
		wantKept(t, w, names[4], true)
	})
}

func TestRetain_DamagedNoticesAreGivenAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, l, names := lagging(t, analysisSeries[0], 8, 8)
		put(t, w, files{layout.RetentionNotices: `{"version":2,"due":{"` + names[0] + `":"1999-01-01T00:00:00Z"}}`})
		wantText(t, roundNow(t, w), names[0]+" goes on")
		wantKept(t, w, names[0], true)
		wantText(t, l.log.String(), "announced again")
	})
}

func TestRun_WarningEndsWhenTheDestinationCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, l, names := lagging(t, analysisSeries[0], 8, 8)
		defer start(t, w)()
		advance(time.Minute)
		wantText(t, conditions(w), "alerts-expiring:indexer")
		if n := strings.Count(l.log.String(), "path="+names[0]); n != 1 {
			t.Errorf("%d lines about %s:\n%s", n, names[0], &l.log)
		}
		l.mu.Lock()
		clear(l.unfinished)
		l.mu.Unlock()
		advance(2 * checkInterval)
		wantText(t, conditions(w), "!indexer")
		wantKept(t, w, names[0], false)
		wantText(t, l.log.String(), "!level=ERROR")
	})
}

func TestRun_NoWarningWhileADestinationReadsPastUnwantedAlerts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, l, names := lagging(t, analysisSeries[0], 8, 8)
		l.settled = time.Now().Add(2 * time.Minute)
		defer start(t, w)()
		advance(time.Minute)
		wantKept(t, w, names[0], true)
		l.mu.Lock()
		clear(l.unfinished)
		l.mu.Unlock()
		advance(2 * time.Minute)
		wantKept(t, w, names[0], false)
		wantText(t, l.log.String(), "!indexer")
	})
}
