package osthread

import (
	"sync"
	"syscall"
)

// niceness leaves a thread a tenth of a processor that it shares with a normal one.
const niceness = 10

// Nice runs f on a thread with a low priority, and waits for it. The goroutines that f starts keep the
// normal priority.
func Nice(f func()) {
	var worker sync.WaitGroup
	worker.Go(func() {
		Claim()
		_ = syscall.Setpriority(syscall.PRIO_PROCESS, syscall.Gettid(), niceness) // it fails if the priority is lower already
		f()
	})
	worker.Wait()
}
