package status

import (
	"sync"
	"time"
)

// Stopwatch measures the time in which at least one goroutine waits. The zero value is
// ready.
type Stopwatch struct {
	mu      sync.Mutex
	waiters int
	since   time.Time
	sum     time.Duration
}

// Start is called by who begins to wait.
func (w *Stopwatch) Start() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters == 0 {
		w.since = time.Now()
	}
	w.waiters++
}

// Stop is called by the same when the wait is over.
func (w *Stopwatch) Stop() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.waiters--
	if w.waiters == 0 {
		w.sum += time.Since(w.since)
	}
}

// Total returns the time until now.
func (w *Stopwatch) Total() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.waiters > 0 {
		return w.sum + time.Since(w.since)
	}
	return w.sum
}
