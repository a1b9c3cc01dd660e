package retry

import (
	"context"
	"math"
	"testing"
	"testing/synctest"
	"time"
)

func TestPolicy_Pause(t *testing.T) {
	const s = time.Second
	for policy, pauses := range map[Policy][]time.Duration{
		{First: s, Max: 5 * s}:               {0, s, 2 * s, 4 * s, 5 * s, 5 * s},
		{First: s, Max: 10 * s, Factor: 3}:   {0, s, 3 * s, 9 * s, 10 * s},
		{First: 4 * s, Max: s}:               {0, s, s},
		{First: s, Max: 10 * s, Factor: 1.5}: {0, s, 3 * s / 2, 9 * s / 4},
		{Max: s}:                             {0, 0, 0},
	} {
		for failures, want := range pauses {
			if got := policy.Pause(failures); got != want {
				t.Errorf("%+v after %d failures: got %v, want %v", policy, failures, got, want)
			}
			if failures > 0 && policy.Grow(pauses[failures-1]) != want {
				t.Errorf("%+v: %v doesn't grow to %v", policy, pauses[failures-1], want)
			}
		}
	}
}

func TestPolicy_PauseDoesNotOverflow(t *testing.T) {
	policy := Policy{First: time.Second, Max: math.MaxInt64}
	for _, failures := range []int{35, 64, 65, 2000, math.MaxInt} {
		if got := policy.Pause(failures); got != policy.Max {
			t.Errorf("after %d failures: %v", failures, got)
		}
	}
}

func TestPolicy_JitterOnlyShortens(t *testing.T) {
	policy := Policy{First: time.Second, Max: time.Minute, Jitter: 0.25}
	seen := map[time.Duration]bool{}
	for range 1000 {
		pause := policy.Pause(100)
		if pause < 45*time.Second || pause > time.Minute {
			t.Fatalf("the pause is %v", pause)
		}
		seen[pause] = true
	}
	if len(seen) < 900 {
		t.Errorf("only %d pauses differ", len(seen))
	}
}

func TestBackoff(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
		defer cancel()
		backoff := Policy{First: time.Second, Max: time.Minute}.Start()
		began := time.Now()
		var woken time.Duration
		for backoff.Wait(ctx) {
			woken = time.Since(began)
		}
		if woken != 7*time.Second || time.Since(began) != 10*time.Second || backoff.Failures() != 4 {
			t.Errorf("last woken after %v, ended after %v, with %d failures", woken, time.Since(began), backoff.Failures())
		}
		backoff.Reset()
		if got := backoff.Next(); got != time.Second {
			t.Errorf("the pause after a reset is %v", got)
		}
	})
}
