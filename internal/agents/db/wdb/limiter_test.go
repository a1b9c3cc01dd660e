package wdb

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// pidKey is the context key for the process id of a request.
type pidKey struct{}

func withPID(ctx context.Context, pid int32) context.Context {
	return context.WithValue(ctx, pidKey{}, pid)
}

func testLimiter(total int, maxWait time.Duration) *limiter {
	t := newLimiter(total, maxWait)
	t.peer = func(ctx context.Context) int32 { return ctx.Value(pidKey{}).(int32) }
	return t
}

// A process gets only its share of the slots, however many requests it sends.
func TestLimiter_SharePerProcess(t *testing.T) {
	for total, share := range map[int]int{1: 1, 2: 1, 3: 2, 8: 6} {
		synctest.Test(t, func(t *testing.T) {
			l := testLimiter(total, 0)
			held := make(chan func(), 100)
			greedy, stop := context.WithCancel(withPID(t.Context(), 1))
			for range 20 {
				go func() {
					if release, err := l.acquire(greedy); err == nil {
						held <- release
					}
				}()
			}
			synctest.Wait()
			if len(held) != share {
				t.Errorf("of %d slots one process has %d, want %d", total, len(held), share)
			}
			if total > 1 {
				release, err := l.acquire(withPID(t.Context(), 2))
				if err != nil {
					t.Fatal(err)
				}
				release()
			}
			stop()
			for range share {
				(<-held)()
			}
			synctest.Wait()
			if running, waiting := l.slots.Load(); running != 0 || waiting != 0 {
				t.Errorf("%d requests still run and %d wait", running, waiting)
			}
		})
	}
}

// A request that gets no slot in time returns context.DeadlineExceeded and doesn't leak
// a slot.
func TestLimiter_Timeout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := testLimiter(2, 2*time.Second)
		var release [2]func()
		for pid := range release {
			var err error
			if release[pid], err = l.acquire(withPID(t.Context(), int32(pid))); err != nil { // process id 0 means unknown
				t.Fatal(err)
			}
		}
		for _, pid := range []int32{0, 1, 2} {
			ctx, cancel := context.WithTimeout(withPID(t.Context(), pid), time.Second)
			if _, err := l.acquire(ctx); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("process %d: %v", pid, err)
			}
			cancel()
			if _, err := l.acquire(withPID(t.Context(), pid)); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("process %d, at the longest wait: %v", pid, err)
			}
		}
		for _, give := range release {
			give()
		}
		if running, waiting := l.slots.Load(); running != 0 || waiting != 0 {
			t.Errorf("%d requests still run and %d wait", running, waiting)
		}
	})
}
