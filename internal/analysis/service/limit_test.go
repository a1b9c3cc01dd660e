package service

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// A flood gets the whole limit and never more, and delays a quiet worker by one slot at most.
func TestLimiter(t *testing.T) {
	for _, c := range []struct{ maximum, timeframe int }{{500, 1}, {500, 10}, {43, 3}, {100_000, 2}} {
		synctest.Test(t, func(t *testing.T) {
			l := newLimiter(c.maximum, c.timeframe)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute-time.Millisecond)
			defer cancel()
			var (
				tasks sync.WaitGroup
				mu    sync.Mutex
			)
			began, slots := time.Now(), make([]int, 60*slotsPerSecond)
			take := func(wanted int) int {
				n := l.take(ctx, func() int { return wanted }, noWork)
				mu.Lock()
				defer mu.Unlock()
				slots[min(len(slots)-1, int(time.Since(began)*slotsPerSecond/time.Second))] += n
				return n
			}
			tasks.Go(func() { _ = l.run(ctx) })
			tasks.Go(func() {
				for take(1e6) > 0 {
				}
			})
			for time.Sleep(time.Millisecond); time.Since(began) < 58*time.Second; time.Sleep(770 * time.Millisecond) {
				if asked := time.Now(); take(1) != 1 || time.Since(asked) > time.Second/slotsPerSecond {
					t.Fatalf("%+v: the quiet worker waited %v after %v", c, time.Since(asked), asked.Sub(began))
				}
			}
			tasks.Wait()
			window, total := 0, 0
			for i, n := range slots {
				window, total = window+n, total+n
				if i >= len(l.used) {
					window -= slots[i-len(l.used)]
				}
				if window > c.maximum*c.timeframe {
					t.Fatalf("%+v: %d events in the window up to slot %d", c, window, i)
				}
			}
			if total < 54*c.maximum || slots[0] < c.maximum/2*c.timeframe {
				t.Errorf("%+v: %d events in a minute, %d in the first burst", c, total, slots[0])
			}
		})
	}
}

// With fewer credits than workers, they take turns.
func TestLimiter_OneEventASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(1, 10)
		ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second-time.Millisecond)
		defer cancel()
		var tasks sync.WaitGroup
		var got [3]int
		tasks.Go(func() { _ = l.run(ctx) })
		for i := range got {
			tasks.Go(func() {
				for l.take(ctx, func() int { return 5 }, noWork) > 0 {
					got[i]++
				}
			})
		}
		tasks.Wait()
		if got[0]+got[1]+got[2] != 30 || min(got[0], got[1], got[2]) < 9 {
			t.Errorf("got %v", got)
		}
	})
}

func TestLimiter_NoMaximum(t *testing.T) {
	if got := newLimiter(0, 0).take(t.Context(), func() int { return 7 }, noWork); got != 7 {
		t.Errorf("got %d of 7", got)
	}
}

func noWork() bool { return false }
