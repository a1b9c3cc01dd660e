package status

import (
	"sync"
	"time"
)

// Problem describes consecutive failures of one operation. The zero value means that the
// operation hasn't failed since its last success.
type Problem struct {
	Since, Last time.Time // the first and the latest failure
	Failures    int

	// These describe the latest failure.
	Text   string
	Remedy string // what an operator can do; may be empty
	Err    error  // may be nil
}

// Exists reports whether the operation has failed since its last success.
func (p Problem) Exists() bool { return p.Failures > 0 }

// Tracker records the Problem of one operation. The zero value is ready to use and safe
// for concurrent use.
type Tracker struct {
	mu      sync.Mutex
	problem Problem
}

// Record records the result of one attempt. A nil err clears the problem.
func (t *Tracker) Record(err error) {
	if err == nil {
		t.Clear()
		return
	}
	t.Fail(err.Error(), "", err)
}

// Fail records a failure with a description and a remedy of the caller's choice.
func (t *Tracker) Fail(text, remedy string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	p, now := &t.problem, time.Now()
	if !p.Exists() {
		p.Since = now
	}
	p.Failures++
	p.Last, p.Text, p.Remedy, p.Err = now, text, remedy, err
}

// Clear forgets all recorded failures.
func (t *Tracker) Clear() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.problem = Problem{}
}

// Problem returns the current problem, or the zero value if there is none.
func (t *Tracker) Problem() Problem {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.problem
}
