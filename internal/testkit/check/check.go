// Package check holds what tests of every layer need: it ends a test on an error, waits
// for a condition, and collects log output. It imports only the standard library, so the
// tests of any package can use it.
package check

import (
	"errors"
	"time"
)

// T is the subset of [testing.TB] needed to fail a test. The T of a property test
// implements it too.
type T interface {
	Helper()
	Fatalf(format string, args ...any)
}

// Must ends the test if any of errs isn't nil.
func Must(t T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatalf("%v", err)
	}
}

// Eventually calls the function holds every millisecond until it returns true. After a
// minute it fails the test, with the description "what" in the message.
func Eventually(t T, what string, holds func() bool) {
	t.Helper()
	if !Poll(time.Minute, time.Millisecond, holds) {
		t.Fatalf("timed out waiting for %q", what)
	}
}

// Within calls problem until it returns "", with pauses of at least 50 ms. After limit it ends
// the test with the last result.
func Within(t T, limit time.Duration, problem func() string) {
	t.Helper()
	var last string
	isSolved := func() bool {
		last = problem()
		return last == ""
	}
	if !PollSparingly(limit, 50*time.Millisecond, isSolved) {
		t.Fatalf("after %v: %s", limit, last)
	}
}

// Poll calls the function holds immediately and then after each pause, and reports whether
// it returned true. It gives up at the first false result after limit has elapsed. In a
// testing/synctest bubble, limit and pause are fake time.
func Poll(limit, pause time.Duration, holds func() bool) bool {
	for start := time.Now(); !holds(); time.Sleep(pause) {
		if time.Since(start) > limit {
			return false
		}
	}
	return true
}

// PollSparingly is like Poll, for a function that is expensive, such as one that starts a process.
// Each pause is longer by three times the duration of the last call, but by at most a second.
func PollSparingly(limit, pause time.Duration, holds func() bool) bool {
	var took time.Duration
	return Poll(limit, pause, func() bool {
		time.Sleep(min(3*took, time.Second))
		began := time.Now()
		isTrue := holds()
		took = time.Since(began)
		return isTrue
	})
}
