package wazuhversion

import (
	"sync"
	"testing"
)

// Set must wake every goroutine that waits on Changed. A missed wake-up makes the test
// hang, and -race detects unguarded access.
func TestCurrent_WakesEveryWaiter(_ *testing.T) {
	for range 200 {
		c := NewCurrent(Baseline)
		var waiters sync.WaitGroup
		for range 4 {
			waiters.Go(func() {
				changed := c.Changed()
				if c.Get() != Newest {
					<-changed
				}
			})
		}
		c.Set(Newest)
		waiters.Wait()
	}
}
