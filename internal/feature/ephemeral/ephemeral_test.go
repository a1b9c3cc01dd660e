package ephemeral

import (
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/trustedtime"
)

const day = 24 * time.Hour

// stretch is a series of scans.
type stretch struct {
	lasts, step time.Duration
	isDeaf      bool
	keepalive   int64
}

func watched(d time.Duration) stretch { return stretch{lasts: d, step: interval} }
func deaf(d time.Duration) stretch    { return stretch{lasts: d, step: interval, isDeaf: true} }
func paused(d time.Duration) stretch  { return stretch{lasts: d, step: d} }

func TestWatch(t *testing.T) {
	const almost = time.Hour - time.Minute
	returned := stretch{lasts: almost, step: interval, keepalive: 1}
	for _, c := range []struct {
		about       string
		expiry, age time.Duration // age is by the wall clock
		clock       *trustedtime.Clock
		stretches   []stretch
		isDue       bool
	}{
		{"too early", time.Hour, 0, nil, []stretch{watched(almost)}, false},
		{"on time", time.Hour, 0, nil, []stretch{watched(time.Hour)}, true},
		{"agents get their grace", time.Second, day, nil, []stretch{watched(2 * time.Minute)}, false},
		{"after an outage, a failover or a restore", time.Hour, 30 * day, nil, []stretch{watched(almost)}, false},
		{"a worker is cut off", time.Hour, 0, nil, []stretch{deaf(day), watched(almost)}, false},
		{"it still is", time.Hour, 0, nil, []stretch{watched(time.Hour), deaf(interval)}, false},
		{"the time between partitions adds up", time.Hour, 0, nil, []stretch{watched(almost), deaf(day), watched(2 * time.Minute)}, true},
		{"the master was frozen", time.Hour, 0, nil, []stretch{paused(day), watched(20 * time.Minute)}, false},
		{"days pass at once", time.Hour, 0, nil, []stretch{paused(day), paused(day)}, true},
		{"it was back in between", time.Hour, 0, nil, []stretch{watched(almost), returned}, false},
		{"a long expiry", 7 * day, day, nil, []stretch{watched(2 * time.Hour)}, false},
		{"it outlasts restarts", 7 * day, 8 * day, nil, []stretch{watched(time.Hour)}, true},
		{"the clock is ahead", 7 * day, 365 * day, trustedtime.Jumped(365 * day), []stretch{watched(2 * time.Hour)}, false},
		{"the clock was ahead", 2 * time.Hour, -365 * day, nil, []stretch{watched(2 * time.Hour)}, true},
	} {
		w := watch{grace: 3 * time.Minute, clock: c.clock}
		now := time.Now()
		a := absence{agentdb.Absence{ID: 1}, now.Add(-c.age), c.expiry}
		due := w.update(now, []absence{a}, true)
		for _, s := range c.stretches {
			a.Keepalive = s.keepalive
			for range s.lasts / s.step {
				now = now.Add(s.step)
				due = w.update(now, []absence{a}, !s.isDeaf)
			}
		}
		if isDue := len(due) > 0; isDue != c.isDue {
			t.Errorf("%s: the agent is due: %t", c.about, isDue)
		}
	}
}
