package daily

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
)

func openWriter(t *testing.T, w *worker) *alertwriter.Writer {
	t.Helper()
	w.Unused = nil
	writer, err := alertwriter.Open(alertwriter.Options{Dir: w.path("logs"), Use: alertwriter.AlertsJSON}, time.Now())
	check.Must(t, err)
	t.Cleanup(func() { check.Must(t, writer.Close()) })
	return writer
}

// appendAlert writes an alert of the given rule, and returns its line.
func appendAlert(writer *alertwriter.Writer, rule int) string {
	line := fmt.Sprintf(`{"timestamp":%q,"rule":{"level":5,"id":"%d"},"full_log":%q}`+"\n",
		time.Now().Format("2006-01-02T15:04:05.000-0700"), rule, strings.Repeat("x", 200))
	b := alertwriter.Batch{Text: []byte(line)}
	b.End(alertwriter.AlertsJSON, -1)
	writer.Append(&b)
	advance(time.Second)
	return line
}

func TestRun_WaitsForTheWriter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		advance(untilMidnight() + 23*time.Hour)
		w := newWorker(t, nil)
		writer, evening := openWriter(t, w), time.Now()
		name := analysisSeries[0].name(dateOf(evening), 0)
		defer start(t, w)()
		text := appendAlert(writer, 1)
		advance(untilMidnight() + 5*time.Minute)
		text += appendAlert(writer, 2) // still goes to the old day's file: the writer hasn't rotated it yet
		writer.Rotate(time.Now())
		advance(2 * openInterval)
		if got := read(t, w, name+".gz"); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
		if got := problems(t, w); got != nil {
			t.Error(got)
		}

		writer.Rotate(evening) // simulate a clock that was set back to the previous day
		late := appendAlert(writer, 3)
		if got := read(t, w, analysisSeries[0].name(dateOf(evening), 1)); got != late {
			t.Errorf("got %q, want %q", got, late)
		}
	})
}

func TestRun_DayWaitAndRotateLog(t *testing.T) {
	for _, rotate := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			advance(untilMidnight() + 23*time.Hour)
			line := time.Now().Format("2006/01/02 15:04:05 x\n")
			name := analysisSeries[0].name(dateOf(time.Now()), 0)
			w := newWorker(t, files{name: "a", "logs/ossec.log": line})
			check.Must(t, os.Chtimes(w.path("logs/ossec.log"), time.Now(), time.Now()))
			w.Settings.DayWait, w.Settings.Rotate = 5*time.Minute, rotate
			want := files{name + ".gz": "a", name + ".sum": "", "logs/ossec.log": line}
			if rotate {
				want["logs/ossec.log"], want[daemonSeries[0].name(dateOf(time.Now()), 0)+".gz"] = "", line
			}
			defer start(t, w)()
			advance(untilMidnight() + 4*time.Minute)
			wantFiles(t, w, files{name: "a", "logs/ossec.log": line})
			advance(2 * time.Minute)
			wantFiles(t, w, want)
		})
	}
}

func TestRun_RotatesBySizeDuringTheDay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		advance(untilMidnight() + time.Hour)
		w := newWorker(t, nil)
		w.Settings.RotateMiB = 1
		defer start(t, w)()
		advance(time.Minute)
		large := time.Now().Format("2006/01/02 ") + strings.Repeat("z", 1<<20)
		put(t, w, files{"logs/ossec.log": large})
		advance(2 * checkInterval)
		wantFiles(t, w, files{"logs/ossec.log": "", daemonSeries[0].name(dateOf(time.Now()), 0) + ".gz": large})
	})
}

// TestRun_DestinationContinuesInCompressedFile checks that an alert destination (package
// forward) resumes at its saved position, although the file was compressed while the
// destination was stopped.
func TestRun_DestinationContinuesInCompressedFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		advance(untilMidnight() + 23*time.Hour)
		w := newWorker(t, files{"queue/db/x": ""})
		home, err := confine.Open(w.Home)
		check.Must(t, err)
		defer home.Close()
		writer, name := openWriter(t, w), analysisSeries[0].name(dateOf(time.Now()), 0)
		var got []int
		forwardDuring := func(f func()) {
			all := new(forward.Pool)
			err := all.Use(forward.Options{Home: home, MaxAge: 24 * time.Hour, Log: w.Log}, []forward.Destination{{
				Name: "test", Source: forward.JSON,
				WantsRule: func(int, int, bool) bool { return true }, Wants: func(*forward.Alert) bool { return true },
				Send: func(_ context.Context, alerts []*forward.Alert) error {
					got = append(got, alerts[0].RuleID)
					return nil
				},
			}})
			check.Must(t, err)
			ctx, cancel := context.WithCancel(t.Context())
			go func() { _ = all.Run(ctx) }()
			f()
			cancel()
			advance(time.Minute)
		}
		defer start(t, w)()
		forwardDuring(func() { appendAlert(writer, 1) })
		appendAlert(writer, 2)
		advance(untilMidnight())
		writer.Rotate(time.Now())
		appendAlert(writer, 3)
		advance(time.Minute)
		if _, err := os.Stat(w.path(name)); err == nil {
			t.Errorf("%s isn't compressed", name)
		}
		forwardDuring(func() { appendAlert(writer, 4) })
		if !slices.Equal(got, []int{1, 2, 3, 4}) {
			t.Errorf("delivered %v", got)
		}
	})
}
