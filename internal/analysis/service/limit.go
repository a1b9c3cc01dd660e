package service

import (
	"context"
	"slices"
	"sync"
	"time"

	"testudo/internal/platform/status"
)

// slotsPerSecond is how often a limiter's window moves.
const slotsPerSecond = 10

// limiter enforces the events-per-second limit (<limits><eps> in ossec.conf) with a sliding
// window. A window of timeframe seconds has maximum*timeframe credits, and each event uses one.
//
// If a burst could use up the whole window, all senders would wait until it has passed. So
// half of the credits are reserved, evenly over the window's slots. While workers wait, a slot
// hands out only its even share, and divides it fairly among them.
type limiter struct {
	maximum int

	mu      sync.Mutex
	used    []int // credits used in each slot of the window
	current int   // index in used
	free    int   // credits of the window that aren't used, or reserved for another slot
	credits int   // the part of free that the current slot may hand out
	waiters []*waiter
	held    status.Stopwatch // measures how long the workers wait for credits
}

// waiter is a worker that waits for credits.
type waiter struct {
	wanted  func() int
	wants   int      // the result of wanted, during advance
	granted chan int // capacity 1
}

// newLimiter returns a limiter. If maximum is 0 it returns nil; a nil limiter can be
// used and never blocks.
func newLimiter(maximum, timeframe int) *limiter {
	if maximum == 0 {
		return nil
	}
	l := &limiter{maximum: maximum, used: make([]int, timeframe*slotsPerSecond)}
	l.free = maximum/2*timeframe + l.reserve(0)
	l.credits = l.free
	return l
}

// spread returns a slot's part of an amount per second.
func spread(amount, slot int) int {
	slot %= slotsPerSecond
	return amount*(slotsPerSecond-slot)/slotsPerSecond - amount*(slotsPerSecond-slot-1)/slotsPerSecond
}

func (l *limiter) reserve(slot int) int { return spread(l.maximum-l.maximum/2, slot) }

// take returns credits for at least one and at most wanted() events, which must be positive.
// If it has to wait for them, it calls meanwhile for as long as that returns true, and returns 0
// once ctx ends.
func (l *limiter) take(ctx context.Context, wanted func() int, meanwhile func() bool) int {
	if l == nil {
		return min(wanted(), maxBatch)
	}
	l.mu.Lock()
	if l.credits > 0 {
		defer l.mu.Unlock()
		return l.use(min(wanted(), maxBatch))
	}
	w := &waiter{wanted: wanted, granted: make(chan int, 1)}
	l.waiters = append(l.waiters, w)
	l.mu.Unlock()
	l.held.Start()
	defer l.held.Stop()
	for hasWork := true; hasWork && len(w.granted) == 0 && ctx.Err() == nil; {
		hasWork = meanwhile()
	}
	select {
	case n := <-w.granted:
		return n
	case <-ctx.Done():
		return 0
	}
}

// isUsedUp reports whether take would have to wait.
func (l *limiter) isUsedUp() bool {
	if l == nil {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.credits <= 0
}

// use consumes up to n credits, and returns how many it got.
func (l *limiter) use(n int) int {
	n = min(n, l.credits)
	l.used[l.current], l.free, l.credits = l.used[l.current]+n, l.free-n, l.credits-n
	return n
}

// waited returns the total time during which workers waited for credits.
func (l *limiter) waited() time.Duration {
	if l == nil {
		return 0
	}
	return l.held.Total()
}

// run advances the window until ctx ends.
func (l *limiter) run(ctx context.Context) error {
	ticks := time.NewTicker(time.Second / slotsPerSecond)
	defer ticks.Stop()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticks.C:
			l.advance()
		}
	}
}

// advance moves the window by one slot, and hands the credits that become free to the waiters.
func (l *limiter) advance() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.free -= max(0, l.reserve(l.current)-l.used[l.current])
	l.current = (l.current + 1) % len(l.used)
	l.free += max(l.used[l.current], l.reserve(l.current))
	l.used[l.current], l.credits = 0, l.free
	if len(l.waiters) == 0 {
		return
	}
	l.credits = min(l.free, max(spread(l.maximum, l.current), l.reserve(l.current)))
	// If there are fewer credits than waiters, the oldest waiters get them. The smallest
	// requests are served first, so that the larger ones share the remainder.
	served := l.waiters[:min(len(l.waiters), l.credits)]
	l.waiters = l.waiters[len(served):]
	for _, w := range served {
		w.wants = w.wanted()
	}
	slices.SortFunc(served, func(a, b *waiter) int { return a.wants - b.wants })
	for i, w := range served {
		w.granted <- l.use(min(w.wants, l.credits/(len(served)-i)))
	}
}
