package service

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// The health warning analysisBehind is raised after two minutes in each of which senders
// were blocked for a long time. It is cleared after two minutes with almost no blocking.
func TestWatch_AnalysisBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &Service{c: Config{Settings: &config.Analysis{}, Health: status.NewBoard()}}
		go func() { _ = s.watch(t.Context()) }() // watch always returns nil
		for minute, step := range []struct {
			waited time.Duration
			behind bool
		}{
			{time.Second / 2, false}, {30 * time.Second, false}, {0, false}, // one bad minute isn't enough
			{7 * time.Second, false}, {time.Minute, true}, {3 * time.Second, true}, {0, true}, {0, false},
		} {
			s.behind.Start()
			time.Sleep(step.waited)
			s.behind.Stop()
			time.Sleep(time.Minute - step.waited)
			synctest.Wait()
			conditions := s.c.Health.All()
			if behind := len(conditions) == 1; behind != step.behind {
				t.Errorf("minute %d: %+v", minute+1, conditions)
			}
		}
	})
}

func TestExamine_NamesTheLimit(t *testing.T) {
	s := &Service{c: Config{Settings: &config.Analysis{EPS: config.EPSLimit{Maximum: 500}}, Health: status.NewBoard()}}
	for _, c := range []struct {
		limited time.Duration
		want    string
	}{{0, "Events arrive faster than this node can analyse them"}, {50 * time.Second, "the limit of 500 a second"}} {
		s.examine(checksToChange, time.Minute, c.limited)
		if all := s.c.Health.All(); len(all) != 1 || !strings.Contains(all[0].Detail, c.want) || !strings.Contains(all[0].Detail, "wait 60 s") {
			t.Errorf("%+v, want %q", all, c.want)
		}
	}
}

// An event that is missing from several log files counts as one dropped event.
func TestDropped(t *testing.T) {
	if got := lostRecords(&alertwriter.Stats{Alerts: 9, DroppedFirewall: 2, DroppedArchives: 5}); got != 5 {
		t.Errorf("%d events dropped, want 5", got)
	}
}
