package service

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// A limit of two events a second with a three-second window allows a burst of six
// events. Each event counts against the limit for three seconds.
func TestLimiter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newLimiter(2, 3)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error)
		go func() { done <- l.run(ctx) }()
		began, flushed := time.Now(), 0
		take := func(n int) (got int, at time.Duration) {
			got = l.take(ctx, n, func() { flushed++ })
			return got, time.Since(began)
		}
		for _, step := range []struct {
			ask, want int
			at        time.Duration
		}{
			{4, 4, 0}, {4, 2, 0}, {5, 5, 3 * time.Second}, {5, 1, 3 * time.Second}, {1, 1, 6 * time.Second},
		} {
			if got, at := take(step.ask); got != step.want || at != step.at {
				t.Errorf("asked for %d: got %d after %v, want %d after %v", step.ask, got, at, step.want, step.at)
			}
		}
		if flushed == 0 {
			t.Error("take blocked without calling idle")
		}
		cancel()
		for l.take(ctx, 1, func() {}); l.credits > 0; {
			l.take(ctx, 1, func() {})
		}
		if got := l.take(ctx, 100, func() {}); got != 100 {
			t.Errorf("without credits while the service stops: got %d of 100", got)
		}
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
}

func TestLimiter_NoMaximum(t *testing.T) {
	if got := newLimiter(0, 0).take(t.Context(), 7, nil); got != 7 {
		t.Errorf("got %d of 7", got)
	}
}
