package service

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// limiter is the limit of <limits><eps>: in any window of so many seconds, events
// take at most maximum credits for each of them.
type limiter struct {
	mu      sync.Mutex
	credits int
	used    []int            // credits taken in each second of the window; the current one is last
	more    wakeup.Broadcast // notified when credits come back
	held    status.Stopwatch // of workers that wait for credits
}

// newLimiter returns a limiter; nil, which limits nothing, for a maximum of 0.
func newLimiter(maximum, timeframe int) *limiter {
	if maximum == 0 {
		return nil
	}
	return &limiter{credits: maximum * timeframe, used: make([]int, timeframe)}
}

// take takes up to n credits and returns how many it got. It waits for the first
// one; when ctx ends it returns n, so that a stop doesn't wait.
func (l *limiter) take(ctx context.Context, n int, idle func()) int {
	if l == nil {
		return n
	}
	for {
		l.mu.Lock()
		got := min(n, l.credits)
		l.credits -= got
		l.used[len(l.used)-1] += got
		more := l.more.Next()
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

// waited returns the time in which workers waited for credits.
func (l *limiter) waited() time.Duration {
	if l == nil {
		return 0
	}
	return l.held.Total()
}

// run gives credits back second by second until ctx ends.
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

// advance ends a second: the credits of the one that leaves the window come back.
func (l *limiter) advance() {
	l.mu.Lock()
	defer l.mu.Unlock()
	back := l.used[0]
	copy(l.used, l.used[1:])
	l.used[len(l.used)-1] = 0
	if back > 0 {
		l.credits += back
		l.more.Notify()
	}
}
