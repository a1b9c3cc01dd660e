package service

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

func submit(t *testing.T, s *Service, agent, events int) {
	t.Helper()
	for i := range events {
		check.Must(t, s.Submit(t.Context(), fmt.Appendf(nil, "1:[%03d] (a) any->/x:Dec 18 21:00:00 h app: user=u%d", agent, i)))
	}
}

func countAlerts(t *testing.T, home, text string) int {
	t.Helper()
	return len(slices.DeleteFunc(readLines(t, home, "logs/alerts/alerts.json"), func(line string) bool { return !strings.Contains(line, text) }))
}

// Under <eps>, a flood is named, delays no other agent, and stays in the spool at a stop.
func TestService_Flood(t *testing.T) {
	c := newConfig(newHome(t))
	c.Health, c.Settings.EPS, c.Settings.Options.EventThreads = status.NewBoard(), config.EPSLimit{Maximum: 50, Timeframe: 1}, 2
	s, stop := start(t, c)
	const flood = 10_000
	submit(t, s, 1, flood)
	submit(t, s, 2, 3) // at the other worker
	submit(t, s, 3, 3)
	check.Eventually(t, "the quiet agents' alerts", func() bool {
		return countAlerts(t, c.Home, `"id":"002"`)+countAlerts(t, c.Home, `"id":"003"`) == 6
	})
	check.Eventually(t, "the flood is named", func() bool {
		all := c.Health.All()
		return len(all) == 1 && all[0].Name == senderFloods.Name && strings.Contains(all[0].Detail, "agent 001 (")
	})
	stop()
	if n := countAlerts(t, c.Home, `"id":"001"`); n > flood/2 {
		t.Fatalf("%d alerts of the flood in spite of the limit", n)
	}
	c.Settings.EPS = config.EPSLimit{}
	_, stop = start(t, c)
	stop()
	if n := countAlerts(t, c.Home, `"id":"001"`); n != flood {
		t.Errorf("%d alerts after the restart, want %d", n, flood)
	}
}

// A frequency rule goes on counting after a restart, also with another number of workers and
// after a snapshot.
func TestService_CountsOutliveRestarts(t *testing.T) {
	c := newConfig(newHome(t))
	writeFile(t, c.Home, "ruleset/rules/0002-test.xml",
		`<group name="g,"><rule id="102" level="9" frequency="10" timeframe="3600"><if_matched_sid>100</if_matched_sid><description>Many</description></rule></group>`)
	for round := 1; round <= 5; round++ {
		c.Settings.Options.EventThreads = round
		s, stop := start(t, c)
		for agent := range 4 {
			submit(t, s, agent, 3)
			check.Eventually(t, "the events are finished", func() bool { return s.spool.Statistics().Unfinished == 0 })
			check.Must(t, s.saveMemory())
			submit(t, s, agent, 3)
		}
		stop()
		if got, want := countAlerts(t, c.Home, `"id":"102"`), 4*(round*6/10); got != want {
			t.Fatalf("round %d: the rule has fired %d times, want %d", round, got, want)
		}
	}
}

// An event is skipped once three processes have died during its replay, but not for crashes
// that came after it.
func TestService_SkipsAFatalEvent(t *testing.T) {
	c, log := newConfig(newHome(t)), check.NewLog()
	c.Log, c.Settings.Options.EventThreads = log.Logger(), 1
	for run := range 4 {
		s, err := New(c)
		check.Must(t, err)
		var b spool.Batch
		s.spool.Take(0, 2, &b)
		if run == 0 {
			submit(t, s, 1, 3)
		} else {
			s.spool.BeginReplay(b.Events[0].Ticket)
			s.spool.EndReplay(b.Events[0].Ticket)
			s.spool.BeginReplay(b.Events[1].Ticket)
		}
		check.Must(t, s.spool.Close())
	}
	_, stop := start(t, c)
	stop()
	log.Want(t, "crashed repeatedly", "user=u1")
	if all, fatal := countAlerts(t, c.Home, "user=u"), countAlerts(t, c.Home, "user=u1"); all != 2 || fatal != 0 {
		t.Errorf("%d alerts, %d of the fatal event", all, fatal)
	}
}

func TestSenderName(t *testing.T) {
	for sender, want := range map[string]string{"000": "this machine", "007": "agent 007", "192.0.2.1": "device 192.0.2.1", "2001|:db8|:|:7": "device 2001:db8::7"} {
		if got := senderName(sender); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
