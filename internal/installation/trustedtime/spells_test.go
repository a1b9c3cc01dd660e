package trustedtime

import (
	"testing"
	"testing/synctest"
	"time"
)

// wrongFor returns a Clock that has been off for an hour, until now. Each end is a step, or happens
// while the node is down for two minutes.
func wrongFor(off time.Duration, beginsDown, endsDown bool) *Clock {
	c := new(Clock)
	set := func(to time.Time, by time.Duration, isDown bool) {
		c.read = to
		if isDown {
			c.resume(saved{Wall: to.Add(-by - 2*time.Minute), Jumps: c.jumps, History: c.history})
		} else {
			c.pass(0, by)
		}
	}
	set(time.Now().Add(off-time.Hour), off, beginsDown)
	set(time.Now(), -off, endsDown)
	return c
}

func TestSpells_AfterACorrection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, off := range []time.Duration{-year, -2 * day, 2 * day, year} {
			for ends := range 4 {
				spells := wrongFor(off, ends&1 != 0, ends&2 != 0).Spells(0)
				stamp := time.Now().Add(off - 30*time.Minute)
				if len(spells) != 1 {
					t.Fatalf("off by %v, ends %b: got %v", off, ends, spells)
				}
				s := spells[0]
				if stamp.Before(s.From) || stamp.After(s.To) || s.To.Sub(s.From) > 2*time.Hour || (s.Off-off).Abs() > 5*time.Minute {
					t.Errorf("off by %v, ends %b: got %v", off, ends, s)
				}
			}
		}
	})
}

func TestSpells_AnOutageIsNone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		if spells := Jumped(40 * day).Spells(0); len(spells) > 0 {
			t.Errorf("got %v", spells)
		}
	})
}

func TestSpells_ComparedWithAnotherNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for _, off := range []time.Duration{-2 * day, 2 * day} {
			if spells := Jumped(off).Spells(off); len(spells) != 1 || spells[0].Off != off || time.Since(spells[0].From) > minJump {
				t.Errorf("off by %v: got %v", off, spells)
			}
		}
	})
}

func TestSpells_AClockThatWasBehindFromTheFirstStart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &Clock{read: time.Now()}
		c.resume(saved{Wall: time.Now().Add(-2 * day), Lead: -2 * day})
		if spells := c.Spells(0); len(spells) != 1 || spells[0].Off != -2*day || !spells[0].From.IsZero() {
			t.Errorf("got %v", spells)
		}
	})
}

func TestCutoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const keep = 30 * day
		behind, ahead, misdated := Stepped(-year, time.Hour), Stepped(year, time.Hour), time.Now().Add(-year-time.Minute)
		if got := time.Since(Jumped(year).Cutoff(keep)); got != year+keep {
			t.Errorf("after a jump, the cutoff is %v ago", got)
		}
		time.Sleep(keep - 2*time.Hour)
		if got := behind.Cutoff(keep); got.After(misdated) {
			t.Errorf("the cutoff %v gives up a young stamp", got)
		}
		time.Sleep(2 * time.Hour)
		for _, c := range []*Clock{behind, ahead, nil} {
			if got := time.Since(c.Cutoff(keep)); got != keep {
				t.Errorf("in the end, the cutoff is %v ago", got)
			}
		}
	})
}

func TestCutoff_RunningTimeCountsDuringAProbation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c, stamp := Jumped(40*day), time.Now()
		time.Sleep(2 * time.Hour)
		if cutoff, age := c.Cutoff(time.Hour), c.Age(stamp); time.Since(cutoff) != time.Hour || age != 2*time.Hour {
			t.Errorf("got the cutoff %v, and the age %v", cutoff, age)
		}
	})
}

func TestAge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		stamp := time.Now().Add(-time.Minute)
		ahead, behind, jumped := Stepped(year, time.Hour), Stepped(-year, time.Hour), Jumped(year)
		time.Sleep(time.Hour)
		for name, got := range map[string]time.Duration{
			"a right stamp":           behind.Age(stamp.Add(-day)) - day,
			"the clock was ahead":     ahead.Age(stamp.Add(year)),
			"the clock was behind":    behind.Age(stamp.Add(-year)),
			"the clock has jumped":    jumped.Age(stamp.Add(-year)),
			"another clock was ahead": behind.Age(stamp.Add(year)) + time.Minute,
		} {
			if got != 61*time.Minute {
				t.Errorf("%s: got %v", name, got)
			}
		}
	})
}

func TestCorrection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		paused := &Clock{read: time.Now()}
		paused.pass(0, 2*day)
		for name, c := range map[string]struct {
			clock             *Clock
			made, lasts, want time.Duration
		}{
			"ahead":                    {wrongFor(year, false, false), year, day, -year},
			"behind":                   {wrongFor(-2*day, false, false), -2*day - time.Minute, day, 2 * day},
			"behind at a start":        {wrongFor(-2*day, true, false), -2*day - time.Minute, day, 2 * day},
			"behind, and not ended":    {wrongFor(-2*day, false, false), -2*day - time.Minute, 7 * day, 0},
			"before a clock is behind": {wrongFor(-2*day, false, false), -3 * day, 2 * day, 0},
			"before a pause":           {paused, -2*day - time.Minute, day, 0},
			"before an outage":         {Jumped(2 * day), -2*day - time.Minute, day, 0},
		} {
			created := time.Now().Add(c.made)
			got := c.clock.Correction(created, created.Add(c.lasts))
			again := c.clock.Correction(created.Add(got), created.Add(got+c.lasts))
			if got != c.want || again != 0 {
				t.Errorf("%s: got %v and then %v, want %v", name, got, again, c.want)
			}
		}
	})
}
