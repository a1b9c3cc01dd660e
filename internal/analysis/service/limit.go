package service

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// limiter enforces the events-per-second limit (<limits><eps> in ossec.conf) with a
// sliding window. A window of timeframe seconds has maximum*timeframe credits, and each
// event uses one.
type limiter struct {
	mu       sync.Mutex
	credits  int
	used     []int            // credits used in each second of the window, oldest second first
	refilled wakeup.Broadcast // notified when credits are returned
	held     status.Stopwatch // measures how long the analysis goroutines wait for credits
}

// newLimiter returns a limiter. If maximum is 0 it returns nil; a nil limiter can be
// used and never blocks.
func newLimiter(maximum, timeframe int) *limiter {
	if maximum == 0 {
		return nil
	}
	return &limiter{credits: maximum * timeframe, used: make([]int, timeframe)}
}

// take consumes up to n credits and returns how many it got. If none are available, it
// calls the idle callback and waits for some. Once ctx ends it returns n, so that
// shutdown isn't delayed.
func (l *limiter) take(ctx context.Context, n int, idle func()) int {
	if l == nil {
		return n
	}
	for {
		l.mu.Lock()
		got := min(n, l.credits)
		l.credits -= got
		l.used[len(l.used)-1] += got
		more := l.refilled.Next()
		l.mu.Unlock()
		if got > 0 {
			return got
		}
		idle()
		l.held.Start()
		select {
		case <-more:
		case <-ctx.Done():
		}
		l.held.Stop()
		if ctx.Err() != nil {
			return n
		}
	}
}

// waited returns the total time during which workers waited for credits.
func (l *limiter) waited() time.Duration {
	if l == nil {
		return 0
	}
	return l.held.Total()
}

// run advances the window every second until ctx ends.
func (l *limiter) run(ctx context.Context) error {
	second := time.NewTicker(time.Second)
	defer second.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-second.C:
			l.advance()
		}
	}
}

// advance moves the window by one second. The credits used in the second that leaves
// the window become available again.
func (l *limiter) advance() {
	l.mu.Lock()
	defer l.mu.Unlock()
	back := l.used[0]
	copy(l.used, l.used[1:])
	l.used[len(l.used)-1] = 0
	if back > 0 {
		l.credits += back
		l.refilled.Notify()
	}
}
