package agentdrops

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/ledgertest"
	"testudo/internal/testkit/pairtest"
)

// newTracker returns a tracker in a new home, which adds the announced lines to total.
func newTracker(t *testing.T, lease ledger.Lease, total *uint64) *Tracker {
	home, err := confine.Open(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { home.Close() })
	announce := func(_ context.Context, loss Loss) error {
		for _, lines := range loss.Logs {
			*total += lines
		}
		return nil
	}
	return &Tracker{Store: ledgertest.Master(home, lease).Store(Table), Announce: announce}
}

type logs = map[string]Count

var fiveDrops = Report{ID: "007", Counts: Counts{"monday", logs{"a": {9, 5}}}}

func TestTracker_AnnouncesOnceThroughFailovers(t *testing.T) {
	var replicated ledgertest.Ledger
	for _, step := range []struct {
		name   string
		counts Counts
		want   uint64
	}{
		{"first drops", Counts{"monday", logs{"a": {100, 5}}}, 5},
		{"only new lines", Counts{"monday", logs{"a": {200, 5}}}, 0},
		{"further drops", Counts{"monday", logs{"a": {300, 7}, "b": {50, 10}}}, 12},
		{"one log is rotated", Counts{"monday", logs{"b": {50, 10}}}, 0},
		{"that log drops again", Counts{"monday", logs{"a": {400, 8}, "b": {50, 10}}}, 8},
		{"an unseen rotation", Counts{"monday", logs{"a": {30, 9}, "b": {50, 10}}}, 9},
		{"a restart of the agent", Counts{"tuesday", logs{"b": {50, 10}}}, 10},
	} {
		var got uint64
		check.Must(t, newTracker(t, replicated.Elect(), &got).enter(t.Context(), "m", Report{ID: "007", Counts: step.counts}))
		if got != step.want {
			t.Errorf("%s: announced %d lines, want %d", step.name, got, step.want)
		}
	}
}

func TestTracker_KeepsNoUnannouncedDrops(t *testing.T) {
	b := newTracker(t, nil, nil)
	b.Announce = func(context.Context, Loss) error { return errors.New("the disk is full") }
	if err := b.enter(t.Context(), "m", fiveDrops); err == nil || len(b.records) > 0 {
		t.Errorf("error %v, records %v", err, b.records)
	}
}

func TestTracker_IsBounded(t *testing.T) {
	b := newTracker(t, nil, new(uint64))
	b.load(t.Context())
	for i := 0; b.size < maxTrackerBytes; i++ {
		b.set(fmt.Sprint(i), Counts{strings.Repeat("x", maxReportBytes), fiveDrops.Logs})
	}
	check.Must(t, b.enter(t.Context(), "m", fiveDrops))
	if b.size >= maxTrackerBytes || b.records["007"].size == 0 {
		t.Errorf("the tracker has %d bytes, and the new record %d", b.size, b.records["007"].size)
	}
}

func TestWorker_Report(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var atMaster, atWorker uint64
		m := &Master{Cluster: new(fanout.Cluster), Tracker: newTracker(t, nil, &atMaster)}
		w := &Worker{Tracker: newTracker(t, nil, &atWorker)}
		if w.Report(t.Context(), fiveDrops) == nil {
			t.Error("a report succeeds without a master")
		}
		_, _, stop := pairtest.Connect(t, "w", false, pairtest.Of(m.Offer), pairtest.Of(w.Offer))
		synctest.Wait()
		check.Must(t, w.Report(t.Context(), fiveDrops), m.Report(t.Context(), fiveDrops))
		for _, bad := range []Report{{ID: "x"}, {ID: "007", Name: strings.Repeat("x", maxReportBytes)}} {
			if w.Report(t.Context(), bad) == nil {
				t.Errorf("the master takes a bad report about %s", bad.ID)
			}
		}
		stop()
		pairtest.Connect(t, "w", false, pairtest.Of(), pairtest.Of(w.Offer)) // a master without the feature
		synctest.Wait()
		check.Must(t, w.Report(t.Context(), fiveDrops))
		if atMaster != 5 || atWorker != 5 {
			t.Errorf("the master has announced %d lines, and the worker %d", atMaster, atWorker)
		}
	})
}

func TestSurvey_SaysWhatItLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		always := func(s Sample) Sampler { return func(context.Context) Sample { return s } }
		m := &Master{Cluster: &fanout.Cluster{Self: "m"}, Sample: always(Sample{Connected: 90, Asked: 32, Answered: 30, Risks: make([]Risk, 12)})}
		risk := Risk{ID: "007", Name: "web", Rate: 50, Limit: 17}
		w := &Worker{Name: "w", Sample: always(Sample{Connected: 1, Asked: 1, Answered: 1, Risks: []Risk{risk}})}
		liar := &Worker{Sample: always(Sample{Answered: 1})}
		for name, end := range map[string]func(*pairtest.End){
			"w":    pairtest.Of(w.Offer),
			"liar": pairtest.Of(liar.Offer),
			"old":  pairtest.Of(),
		} {
			pairtest.Connect(t, name, false, pairtest.Of(m.Cluster.Offer, m.Offer), end)
		}
		synctest.Wait()
		survey, err := w.Handle(t.Context(), Request{})
		check.Must(t, err)
		text := survey.Warning() + survey.Coverage()
		for _, want := range []string{
			": 007 web (above 17 lines",
			"and 3 more",
			"33 of 91",
			"31 answered",
			"liar are unknown",
			"old are unknown: it runs an older",
		} {
			if !strings.Contains(text, want) {
				t.Errorf("%q lacks %q", text, want)
			}
		}
	})
}
