package spool

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

func TestArrived_BoundsWakeUpsAndDelay(t *testing.T) {
	const events = 1000
	for _, tc := range []struct {
		name, message string
		gap, maxDelay time.Duration
		maxWakeUps    int
	}{
		{"quiet", "a 1", wakeInterval, 0, events},
		{"busy", "a 1", wakeInterval / 20, wakeInterval, events/20 + spareWakeUps + 1},
		{"moderate", "a 1", wakeInterval * 9 / 10, wakeInterval, events * 6 / 10},
		{"enough work", "a " + strings.Repeat("x", enoughWork/2), wakeInterval / 20, wakeInterval / 20, events},
	} {
		t.Run(tc.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := newRig(t, 64<<20)
				var b Batch
				wakeUps, taken := 0, 0
				work := func() {
					<-r.Arrived(0)
					wakeUps++
					r.Take(0, events, &b)
					for _, e := range b.Events {
						limit := tc.maxDelay
						if taken == events-1 { // no further event can make it enough work
							limit = wakeInterval
						}
						if delay := time.Since(time.Unix(0, e.Received)); delay > limit {
							t.Errorf("an event has waited for %v", delay)
						}
						taken++
						if r.Commit([]Ticket{e.Ticket}, nil, nil) != nil {
							t.Error("the commit has failed")
						}
					}
				}
				go func() {
					for range events {
						r.add(tc.message)
						time.Sleep(tc.gap)
					}
				}()
				for taken < events {
					work()
				}
				time.Sleep(tc.gap)
				if wakeUps > tc.maxWakeUps {
					t.Errorf("%d wake-ups, want at most %d", wakeUps, tc.maxWakeUps)
				}
			})
		})
	}
}

func TestRest_WaitsForWorkersThatWereWoken(t *testing.T) {
	s := &Spool{queues: make([]queue, 2)}
	for i := range s.queues {
		s.queues[i].waiting = 1
	}
	s.wakeWorkers()
	if first, second := s.Rest(0), s.Rest(1); first || !second {
		t.Errorf("the first worker is the last: %v; the second: %v", first, second)
	}
}

func TestArrived_RareEventsDoNotWaitAfterABurst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 64<<20)
		var delay time.Duration
		for i := range 3 * spareWakeUps {
			start := time.Now()
			r.add("a 1")
			<-r.Arrived(0)
			r.take(1)
			delay = time.Since(start)
			if i > 2*spareWakeUps {
				time.Sleep(wakeInterval*3/2 - delay)
			}
		}
		if delay > 0 {
			t.Errorf("the last event has waited for %v", delay)
		}
	})
}
