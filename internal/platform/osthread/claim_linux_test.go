package osthread

import (
	"syscall"
	"testing"
)

// Each round ends a thread, so the scheduler soon offers the main one.
func TestClaim_NeverTakesTheMainThread(t *testing.T) {
	threads := make(chan int)
	for round := range 200 {
		go func() {
			Claim()
			threads <- syscall.Gettid()
		}()
		if <-threads == syscall.Getpid() {
			t.Fatalf("round %d has got the main thread", round)
		}
	}
}
