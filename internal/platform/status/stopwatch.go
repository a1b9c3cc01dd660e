package status

import (
	"sync"
	"time"
)

// Stopwatch measures the total time during which at least one goroutine waits. The zero
// value is ready to use.
type Stopwatch struct {
	mu      sync.Mutex
	waiters int
	since   time.Time
	sum     time.Duration
}

// Start records that a goroutine begins to wait.
func (w *Stopwatch) Start() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters == 0 {
		w.since = time.Now()
	}
	w.waiters++
}

// Stop ends the wait that a call to Start began.
func (w *Stopwatch) Stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiters--
	if w.waiters == 0 {
		w.sum += time.Since(w.since)
	}
}

// Total returns the time measured so far, including a wait in progress.
func (w *Stopwatch) Total() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters > 0 {
		return w.sum + time.Since(w.since)
	}
	return w.sum
}
