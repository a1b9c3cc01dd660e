// Package filelimit lets a test make writes fail half-way, as on a full disk, by
// lowering RLIMIT_FSIZE. The test runs in a child process, because the limit applies to
// the whole process and would also break the log file that "go test" uses to cache
// results.
package filelimit

import (
	"bytes"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"
)

// childVariable is set in the child process to the name of its test.
const childVariable = "TESTUDO_FILELIMIT_TEST"

// Limit runs f while no file can grow beyond size bytes.
type Limit func(size int64, f func())

// Run runs body in a child process and fails t if body fails. The child runs the whole
// test function again, so call Run from a top-level test that does nothing else.
func Run(t *testing.T, body func(limit Limit)) {
	t.Helper()
	if os.Getenv(childVariable) == t.Name() {
		signal.Ignore(syscall.SIGXFSZ)
		body(func(size int64, f func()) { withLimit(t, size, f) })
		return
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), program, "-test.v", "-test.timeout=2m", "-test.run=^"+t.Name()+"$") //nolint:gosec // the test binary itself
	cmd.Env = append(os.Environ(), childVariable+"="+t.Name())
	out, err := cmd.CombinedOutput()
	switch {
	case err == nil && bytes.Contains(out, []byte("--- PASS: "+t.Name()+" ")):
	case err == nil && bytes.Contains(out, []byte("--- SKIP: "+t.Name()+" ")):
		t.Skipf("skipped in the child process:\n%s", out)
	default:
		t.Fatalf("the test didn't pass in the child process (%v):\n%s", err, out)
	}
}

func withLimit(t *testing.T, size int64, f func()) {
	t.Helper()
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
		t.Fatal(err)
	}
	limit := syscall.Rlimit{Cur: uint64(max(size, 0)), Max: before.Max}
	if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit); err != nil {
		t.Skip("can't limit the size of files here:", err)
	}
	defer func() {
		if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &before); err != nil {
			t.Error(err)
		}
	}()
	f()
}
