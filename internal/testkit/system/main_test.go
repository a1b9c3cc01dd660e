package system

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/api/access/password"
	"testudo/internal/cli"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/testlog"
)

// TestMain runs the testudo program instead of the tests if the binary is called
// "testudo".
func TestMain(m *testing.M) {
	password.Default = password.Cheap
	if filepath.Base(os.Args[0]) == "testudo" {
		os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr}))
	}
	if os.Getenv(soakVariable) == "" { // a soak needs a real disk, and copes with midnight
		long.UseMemory()
		long.AvoidMidnight()
	}
	long.Parallel(long.Pick(6, 3))
	goleak.VerifyTestMain(testlog.Compacting(m))
}

// soakVariable sets the duration of TestSoak.
const soakVariable = "TESTUDO_SOAK"

// patience is the timeout of a wait. It is long because the machine may be busy.
const patience = time.Minute

// within returns a context that ends after limit, or with the test.
func within(t *testing.T, limit time.Duration) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	t.Cleanup(cancel)
	return ctx
}

// runInBackground calls run with the test's context, and waits for it when the test ends.
func runInBackground(t testing.TB, run func(context.Context)) {
	var running sync.WaitGroup
	running.Go(func() { run(t.Context()) })
	t.Cleanup(running.Wait)
}

// pause sleeps for d, for example to kill a node at a random moment.
func pause(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
		t.FailNow()
	}
}

var fullLoad sync.Mutex

// takeTurns marks a test as CPU-intensive. Such tests run one at a time, but in parallel
// with the tests that mostly wait.
func takeTurns(t *testing.T) {
	t.Parallel()
	fullLoad.Lock()
	t.Cleanup(fullLoad.Unlock)
}
