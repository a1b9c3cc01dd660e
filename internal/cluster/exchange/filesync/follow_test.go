package filesync

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/wakeup"
)

// restlessTree is a Tree whose watcher reports changes at a fixed interval (every) for
// a limited time (span).
type restlessTree struct {
	Tree
	every, span time.Duration
}

func (r restlessTree) Watch(ctx context.Context, changed chan<- struct{}) error {
	tick := time.NewTicker(r.every)
	defer tick.Stop()
	for end := time.Now().Add(r.span); time.Now().Before(end); {
		select {
		case <-tick.C:
			wakeup.Notify(changed)
		case <-ctx.Done():
			return nil
		}
	}
	<-ctx.Done()
	return nil
}

// follow notifies once changes have settled, and periodically if they never do.
func TestFollow(t *testing.T) {
	tests := []struct {
		name        string
		every, span time.Duration
		low, high   int
	}{
		{"files copied at once", time.Millisecond, 200 * time.Millisecond, 1, 1},
		{"changes with pauses", time.Second, 10 * time.Second, 9, 10},
		{"continuous changes", 10 * time.Millisecond, 20 * time.Second, 9, 11},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithCancel(t.Context())
				wake, ended := make(chan struct{}, 1), make(chan error, 1)
				go func() {
					ended <- follow(ctx, restlessTree{every: test.every, span: test.span}, new(scanThrottle), wake)
				}()
				notified := 0
				for end := time.After(30 * time.Second); ; notified++ {
					select {
					case <-wake:
						continue
					case <-end:
					}
					break
				}
				if notified < test.low || notified > test.high {
					t.Errorf("notified %d times, want %d to %d", notified, test.low, test.high)
				}
				cancel()
				if err := <-ended; err != nil {
					t.Error(err)
				}
			})
		})
	}
}
