// Package long lets a slow test run a small sample by default, and in full with
// TESTUDO_LONG=1. CONTRIBUTING.md says which of them .ci/run runs in full.
package long

import (
	"flag"
	"os"
	"runtime"
	"strconv"
	"testing"
)

// Enabled reports whether long tests run in full.
func Enabled() bool { return os.Getenv("TESTUDO_LONG") == "1" }

// Only skips the test unless TESTUDO_LONG is 1 or "sample". The latter runs every test, but in
// its small form, which suits the race detector. A new use needs a test whose small form takes
// more than ten CPU seconds, or waits for minutes. The reason says what makes the test long.
func Only(t testing.TB, reason string) {
	t.Helper()
	if Enabled() || os.Getenv("TESTUDO_LONG") == "sample" {
		return
	}
	t.Skip(SkipPrefix + reason)
}

// SkipPrefix begins the message of a test that Only skips. By it, testreport finds the tests that
// .ci/run has yet to run.
const SkipPrefix = "runs only with TESTUDO_LONG=1: "

// Pick returns its argument whole with TESTUDO_LONG=1, and otherwise its argument sample.
// Use it for a number of rounds, a duration or a list of cases.
func Pick[T any](sample, whole T) T {
	if Enabled() {
		return whole
	}
	return sample
}

// Sample returns all cases if long tests run in full, and otherwise every nth, starting
// with the first.
func Sample[S ~[]E, E any](cases S, n int) (sample S) {
	for i := 0; i < len(cases); i += Pick(n, 1) {
		sample = append(sample, cases[i])
	}
	return sample
}

// SampleProperties makes each property test of the package (pgregory.net/rapid) try only n
// inputs, unless TESTUDO_LONG=1 is set. Call it in TestMain; -rapid.checks overrides it.
func SampleProperties(n int) {
	if !Enabled() {
		setDefault("rapid.checks", n)
	}
}

// Parallel lets n parallel tests run at once on any machine. It is for packages whose
// tests mostly wait. Call it in TestMain; -parallel overrides it.
func Parallel(n int) { setDefault("test.parallel", max(n, runtime.GOMAXPROCS(0))) }

// setDefault sets a flag before the command line is parsed.
func setDefault(name string, value int) {
	if err := flag.Set(name, strconv.Itoa(value)); err != nil {
		panic(err)
	}
}
