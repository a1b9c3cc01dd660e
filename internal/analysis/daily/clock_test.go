package daily

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/trustedtime"
	"testudo/internal/testkit/check"
)

func TestFinishDays_RetentionWithClockFarAhead(t *testing.T) {
	const d = december
	w := newWorker(t, files{d + "15.json": "a", d + "16.json": "b", d + "17.json": "c"})
	w.Retention.AlertDays = 3
	check.Must(t, runRound(t, w.finishDays, today))
	for range 2 {
		check.Must(t, runRound(t, w.finishDays, today.AddDate(10, 0, 0)))
		wantFiles(t, w, files{
			d + "16.json.gz": "b", d + "16.json.sum": "", d + "17.json.gz": "c", d + "17.json.sum": "",
			"logs/alerts/2036/Dec/ossec-alerts-17.json.sum": "",
		})
	}
}

func TestFinishDays_RetentionCountsQuietDays(t *testing.T) {
	const d = december
	w := newWorker(t, files{d + "17.json": "a"})
	w.Retention.AlertDays = 2
	for day := range 2 {
		check.Must(t, runRound(t, w.finishDays, today.AddDate(0, 0, day)))
	}
	wantFiles(t, w, files{d + "17.json.gz": "a", d + "17.json.sum": "", d + "18.json.sum": ""})
	check.Must(t, runRound(t, w.finishDays, today.AddDate(0, 0, 2)))
	wantFiles(t, w, files{d + "18.json.sum": "", d + "19.json.sum": ""})
}

// TestFinishSeries_ClockSetBackDuringARound simulates a race: after the round has listed a
// past day's file, the clock is set back and the analysis reopens that file. The file must
// stay in place.
func TestFinishSeries_ClockSetBackDuringARound(t *testing.T) {
	const name = december + "17.log"
	w := newWorker(t, files{name: "a"})
	days, err := w.list(textAlerts)
	check.Must(t, err)
	check.Must(t, os.Link(w.path(name), w.path(textAlerts.Current)))
	err = runRound(t, func(ctx context.Context, _ time.Time) error { return w.finishSeries(ctx, days) }, today)
	if got := read(t, w, name); got != "a" || !errors.Is(err, errStillOpen) {
		t.Errorf("got %q and %v", got, err)
	}
}

// withPastDays returns a worker that keeps three days, and has the files of the days before now.
func withPastDays(t *testing.T, ages ...int) (*worker, func(age int) string) {
	name := func(age int) string {
		id := dayfile.ID{Day: dayfile.DayOf(time.Now().AddDate(0, 0, -age))}
		return layout.AlertsDir + "/" + dayfile.AlertsJSON.Name(id)
	}
	content := files{}
	for _, age := range ages {
		content[name(age)] = "alerts"
	}
	w := newWorker(t, content)
	w.Retention.AlertDays = 3
	return w, name
}

func TestFinishDays_DeletesOnlyByATrustedDate(t *testing.T) {
	const off = 365
	for name, test := range map[string]struct {
		ages  []int
		clock func() *trustedtime.Clock
	}{
		"ahead":      {[]int{off + 3, off + 2, off + 1, off}, func() *trustedtime.Clock { return trustedtime.Jumped(off * oneDay) }},
		"was behind": {[]int{off, 3, 2, 1}, func() *trustedtime.Clock { return trustedtime.Stepped(-off*oneDay, time.Hour) }},
	} {
		for _, signs := range []bool{true, false} {
			synctest.Test(t, func(t *testing.T) {
				w, nameOf := withPastDays(t, test.ages...)
				w.Settings.Sign, w.Clock = signs, test.clock()
				oldest := w.path(nameOf(test.ages[0]) + ".gz")
				check.Must(t, w.finishDays(t.Context(), dateOf(time.Now())))
				if _, err := os.Stat(oldest); err != nil {
					t.Errorf("%s, signing %t: %v", name, signs, err)
				}
				for range 8 {
					advance(oneDay)
					check.Must(t, w.finishDays(t.Context(), dateOf(time.Now())))
				}
				if _, err := os.Stat(oldest); err == nil {
					t.Errorf("%s, signing %t: the oldest file stays for ever", name, signs)
				}
			})
		}
	}
}

func TestVerify_AfterAClockThatWasAhead(t *testing.T) {
	const later = "logs/alerts/2027/Dec/ossec-alerts-"
	w := newWorker(t, files{december + "18.json": "a", later + "18.json": "b"})
	check.Must(t, runRound(t, w.finishDays, today.AddDate(1, 0, 1)))
	ahead, back := dayfile.ID{Day: 20271218}, dayfile.ID{Day: 20261218, Number: 1}
	order, err := json.Marshal(dayfile.Order{}.Then(ahead, back, []dayfile.ID{ahead}, true))
	check.Must(t, err)
	put(t, w, files{"logs/alerts/.order-json": string(order), december + "18-001.json": "c", december + "19.json": "d"})
	if got := problems(t, w); got != nil {
		t.Errorf("got %q", got)
	}
	put(t, w, files{december + "18.json.gz": "forged"})
	if got := problems(t, w); len(got) != 1 {
		t.Errorf("after a change, got %q", got)
	}
}
