// Package retry says how long to wait before the next attempt: by exponential backoff, or by a
// server's header Retry-After. For a fixed pause, use [lifecycle.Sleep].
package retry

import (
	"cmp"
	"context"
	"math"
	"math/rand/v2"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Policy describes pauses that grow with each failure in a row. It holds no state, so goroutines can
// share it. A loop calls [Policy.Start]; code that counts its own failures calls [Policy.Pause].
type Policy struct {
	First  time.Duration // the pause after the first failure
	Max    time.Duration // the longest pause; required
	Factor float64       // the growth from one pause to the next; 0 means 2
	// Jitter is the largest fraction, from 0 to 1, by which a pause is shortened at random. It keeps
	// clients that have failed together from returning together.
	Jitter float64
}

// Pause returns the pause after a number of failures in a row, or 0 if there were none.
func (p Policy) Pause(failures int) time.Duration {
	if failures < 1 || p.First <= 0 {
		return 0
	}
	pause := p.Max
	grown := float64(p.First) * math.Pow(cmp.Or(p.Factor, 2), float64(failures-1))
	if grown < float64(p.Max) {
		pause = time.Duration(grown)
	}
	cut := p.Jitter * rand.Float64() //nolint:gosec // jitter needn't be unpredictable
	return pause - time.Duration(cut*float64(pause))
}

// Grow returns the pause that follows a given one, without jitter; First follows 0. It serves code
// that also shortens or lengthens its pause for other reasons.
func (p Policy) Grow(pause time.Duration) time.Duration {
	rest := Policy{First: pause, Max: p.Max, Factor: p.Factor}
	return min(max(rest.Pause(2), p.First), p.Max)
}

// Start returns a Backoff that has counted no failure.
func (p Policy) Start() Backoff { return Backoff{policy: p} }

// Backoff counts the failures in a row of one operation. It isn't safe for concurrent use.
type Backoff struct {
	policy   Policy
	failures int
}

// Next counts a failure, and returns the pause before the next attempt.
func (b *Backoff) Next() time.Duration {
	b.failures++
	return b.policy.Pause(b.failures)
}

// Wait counts a failure, and sleeps until the next attempt. It returns false if ctx ends first.
func (b *Backoff) Wait(ctx context.Context) bool { return lifecycle.Sleep(ctx, b.Next()) }

// Reset forgets the failures. Call it after a success.
func (b *Backoff) Reset() { b.failures = 0 }

// Failures returns the number of failures since the start or the last Reset.
func (b *Backoff) Failures() int { return b.failures }
