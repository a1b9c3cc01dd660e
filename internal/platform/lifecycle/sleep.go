package lifecycle

import (
	"context"
	"time"
)

// Sleep pauses for d. It returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
		return false
	case <-timer.C:
		return true
	}
}

// Tick returns a channel that receives at the next multiple of d on the clock. Use it for
// frequent chores: their ticks coincide, so the process wakes once for all of them. A wake-up
// costs more than most chores.
func Tick(d time.Duration) <-chan time.Time { return time.After(untilTick(d)) }

// WaitTick pauses until the next [Tick]. It returns false if ctx ends first.
func WaitTick(ctx context.Context, d time.Duration) bool { return Sleep(ctx, untilTick(d)) }

// Aligned changes a pause of whole seconds by at most half a second, so that it ends with a [Tick].
// It returns other pauses unchanged.
func Aligned(d time.Duration) time.Duration {
	if d <= 0 || d%time.Second != 0 {
		return d
	}
	now := time.Now()
	return d + now.Round(time.Second).Sub(now)
}

func untilTick(d time.Duration) time.Duration { return d - time.Duration(time.Now().UnixNano())%d }
