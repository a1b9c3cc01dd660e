package statistics

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/event"
)

type noRules struct{}

func (noRules) Hits(func(*event.Rule, int) bool) {}
func (noRules) ResetHits()                       {}

// friday is a time in the first hour of a Friday.
var friday = time.Date(2026, 12, 18, 0, 30, 0, 0, time.UTC)

func open(t *testing.T, dir string, now time.Time) *Statistics {
	t.Helper()
	s, err := Open(Options{
		Dir: dir, Averages: true, MaxDiff: 999000, MinDiff: 10, PercentDiff: 150, Zone: time.UTC,
	}, now)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// count counts n events and returns the texts of alerts.
func count(s *Statistics, n int) (alerts []string) {
	for range n {
		if text := s.Count(&event.Event{Kind: '1'}); text != "" {
			alerts = append(alerts, text)
		}
	}
	return alerts
}

func TestAverage(t *testing.T) {
	for _, c := range []struct {
		old, today, weight int64
		excessive          bool
		want               int64
	}{
		{0, 7, 1, false, 27},
		{0, 7, 1, true, 27},
		{27, 7, 1, false, 22},
		{100, 20, 7, false, 95},
		{100, 200, 7, true, 155},
	} {
		if got := average(c.old, c.today, c.weight, c.excessive); got != c.want {
			t.Errorf("average(%d, %d, %d, %v) = %d, want %d", c.old, c.today, c.weight, c.excessive, got, c.want)
		}
	}
}

func TestStatistics_LearnsDays(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "stats")
	for day := range 9 {
		now := friday.AddDate(0, 0, day)
		s := open(t, dir, now) // reopen each day, to check that the averages survive a restart
		count(s, 100)
		s.Advance(now.AddDate(0, 0, 1), noRules{})
	}
	for name, want := range map[string]string{
		"hourly-average/0":    "127",
		"hourly-average/24":   "9",
		"weekly-average/5/0":  "115", // the average of two Fridays
		"weekly-average/1/0":  "120",
		"weekly-average/1/24": "0",
	} {
		if got, err := os.ReadFile(filepath.Join(dir, name)); err != nil || string(got) != want {
			t.Errorf("%s: %s, want %s: %v", name, got, want, err)
		}
	}
	if _, err := os.Stat(filepath.Join(dir, "hourly-average/1")); !os.IsNotExist(err) {
		t.Errorf("an hour without events has a file: %v", err)
	}
}

func TestCount_Excess(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"0": "20", "1": "20", "2": "20", "3": "20", "24": "3"} {
		if err := os.MkdirAll(filepath.Join(dir, "hourly-average"), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, "hourly-average", name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s := open(t, dir, friday)
	if alerts := count(s, 51); alerts != nil { // the limit is the average of 20, plus 150 %, plus 1
		t.Errorf("alerts %q within the usual", alerts)
	}
	const want = "The average number of logs between 0:00 and 1:00 is 20. We reached 52."
	if alerts := count(s, 100); len(alerts) != 1 || alerts[0] != want {
		t.Errorf("alerts %q, want one: %q", alerts, want)
	}
	total := 1
	for hour := 1; hour <= 4; hour++ {
		s.Advance(friday.Add(time.Duration(hour)*time.Hour), noRules{})
		total += len(count(s, 100))
	}
	if total != maxDaily {
		t.Errorf("%d alerts a day, want %d", total, maxDaily)
	}
}

func TestAdvance_Totals(t *testing.T) {
	dir := t.TempDir()
	s := open(t, dir, friday)
	count(s, 3)
	s.CountConsumed('8')
	s.CountConsumed('d')
	s.CountDropped()
	s.Count(&event.Event{Kind: '1', Decoder: &event.Decoder{Type: "firewall"}})
	s.Advance(friday.Add(time.Second), noRules{})
	s.Advance(friday.Add(time.Hour), noRules{})
	text, err := os.ReadFile(filepath.Join(dir, "totals/2026/Dec/ossec-totals-18.log"))
	if err != nil || !strings.HasPrefix(string(text), "0--0--7--1--2\n\n") {
		t.Errorf("%q: %v", text, err)
	}
}
