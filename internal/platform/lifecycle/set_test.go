package lifecycle

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestSet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Set
		var running atomic.Int32
		task := func(ctx context.Context) error {
			running.Add(1)
			defer running.Add(-1)
			<-ctx.Done()
			return ctx.Err()
		}
		want := func(when string, tasks int32) {
			synctest.Wait()
			if running.Load() != tasks {
				t.Errorf("%s, %d tasks run", when, running.Load())
			}
		}
		early := s.Add(task)
		s.Remove(s.Add(task))
		want("before Run", 0)
		ended, broken := make(chan error), errors.New("broken")
		go func() { ended <- s.Run(t.Context()) }()
		want("after the start", 1)
		s.Add(task)
		want("after Add", 2)
		s.Remove(early)
		want("after Remove", 1)
		s.Add(func(context.Context) error { return broken })
		if err := <-ended; !errors.Is(err, broken) {
			t.Errorf("Run returns %v", err)
		}
		s.Remove(s.Add(task))
		want("after a failure", 0)
	})
}
