package release

import (
	"sync"
	"testing"
)

// A waiter that misses the change hangs; with -race the test also finds unguarded access.
func TestCurrent_WakesEveryWaiter(_ *testing.T) {
	for range 200 {
		c := NewCurrent(Baseline)
		var waiters sync.WaitGroup
		for range 4 {
			waiters.Go(func() {
				if changed := c.Changed(); c.Get() != Newest {
					<-changed
				}
			})
		}
		c.Set(Newest)
		waiters.Wait()
	}
}
