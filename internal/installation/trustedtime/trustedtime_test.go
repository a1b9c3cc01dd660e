package trustedtime

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

const (
	day  = 24 * time.Hour
	year = 365 * day
)

// wantBracket checks how far Earliest is before the wall clock, and Latest after it.
func wantBracket(t *testing.T, c *Clock, before, after time.Duration) {
	t.Helper()
	if gotBefore, gotAfter := time.Since(c.Earliest()), time.Until(c.Latest()); gotBefore != before || gotAfter != after {
		t.Errorf("the bracket is -%v to +%v, want -%v to +%v", gotBefore, gotAfter, before, after)
	}
}

func TestClock_Jumps(t *testing.T) {
	type event struct{ elapsed, step time.Duration }
	for name, c := range map[string]struct {
		events        []event
		before, after time.Duration
	}{
		"a restart":                  {[]event{{0, 20 * time.Second}}, 0, 0},
		"a year of running":          {[]event{{year, 0}}, 0, 0},
		"ahead":                      {[]event{{0, year}, {6 * day, 0}}, year, 0},
		"ahead and corrected":        {[]event{{0, year}, {day, -year}}, 0, 0},
		"behind":                     {[]event{{0, -year}, {day, 0}}, 0, year},
		"behind and corrected":       {[]event{{0, -year}, {day, year}}, 0, 0},
		"corrected after a pause":    {[]event{{0, year}, {day, time.Hour}, {0, -year}}, time.Hour, 0},
		"corrected, and run on":      {[]event{{0, year}, {day, time.Hour}, {0, -year}, {time.Hour, 0}}, 0, 0},
		"ahead, and then far behind": {[]event{{0, day}, {0, -year}}, 0, year - day},
		"a short outage":             {[]event{{0, time.Hour}, {time.Hour, 0}}, 0, 0},
		"an outage of weeks":         {[]event{{0, 40 * day}, {MaxProbation, 0}}, 0, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				clock := Jumped(0)
				for _, e := range c.events {
					clock.pass(e.elapsed, e.step)
				}
				wantBracket(t, clock, c.before, c.after)
			})
		})
	}
}

func TestClock_AllowsForOtherNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Jumped(0)
		c.SetLead(day)
		time.Sleep(2 * MaxProbation)
		wantBracket(t, c, day, 0)
		c.SetLead(-day)
		wantBracket(t, c, 0, day)
		wantBracket(t, nil, 0, 0)
	})
}

func TestClock_BoundsItsJumps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Jumped(0)
		for range 1000 {
			c.pass(time.Second, day)
		}
		if len(c.jumps) > maxJumps || len(c.history) > maxJumps {
			t.Errorf("%d jumps on probation, and %d in the history", len(c.jumps), len(c.history))
		}
		wantBracket(t, c, 1000*day, 0)
	})
}

// runFor runs a node's Clock in dir, and returns it.
func runFor(t *testing.T, dir string, d time.Duration) *Clock {
	t.Helper()
	c, err := Load(dir)
	check.Must(t, err)
	root, err := home.Open(dir)
	check.Must(t, err)
	defer root.Close()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	defer cancel()
	check.Must(t, c.Run(ctx, root, slog.New(slog.DiscardHandler)))
	return c
}

func TestClock_ProbationGoesOnAfterRestarts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		runFor(t, dir, time.Minute)
		time.Sleep(3 * time.Hour)
		wantBracket(t, runFor(t, dir, 2*time.Hour), 3*time.Hour, 0)
		wantBracket(t, runFor(t, dir, time.Hour), 0, 0)
	})
}

func TestClock_KeepsUpWithANodeThatIsOffAtNight(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := Jumped(0)
		for range 365 {
			c.pass(8*time.Hour, 16*time.Hour)
		}
		wantBracket(t, c, 32*time.Hour, 0)
	})
}

func TestLoad_DamagedFile(t *testing.T) {
	dir := t.TempDir()
	runFor(t, dir, 0)
	check.Must(t, os.WriteFile(filepath.Join(dir, layout.TrustedTime), []byte("{"), 0o640))
	if c, err := Load(dir); err == nil || !c.HasPassed(time.Now().Add(-time.Second)) {
		t.Errorf("got %v and %v", c.Earliest(), err)
	}

	// A clock that has jumped since the file was written isn't trusted.
	written := time.Now().AddDate(-1, 0, 0)
	check.Must(t, os.Chtimes(filepath.Join(dir, layout.TrustedTime), written, written))
	if c, err := Load(dir); err == nil || c.HasPassed(written.Add(time.Hour)) {
		t.Errorf("got %v and %v", c.Earliest(), err)
	}
}
