package e2e

import (
	"context"
	"sync"
	"testing"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Patience is the timeout of a wait. It is long because the machine may be busy.
const Patience = time.Minute

// Within returns a context that ends after limit, or with the test.
func Within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// RunInBackground calls run with the test's context, and waits for it when the test ends.
func RunInBackground(t testing.TB, run func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { run(t.Context()) })
	t.Cleanup(running.Wait)
}

// Pause sleeps for d, for example to kill a node at a random moment.
func Pause(t *testing.T, d time.Duration) {
	t.Helper()
	if !lifecycle.Sleep(t.Context(), d) {
		t.FailNow()
	}
}

var fullLoad sync.Mutex

// TakeTurns marks a test as CPU-intensive. Such tests run one at a time, but in parallel
// with the tests that mostly wait.
func TakeTurns(t *testing.T) {
	t.Parallel()
	fullLoad.Lock()
	t.Cleanup(fullLoad.Unlock)
}
