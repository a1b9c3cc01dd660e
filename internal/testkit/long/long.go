// Package long lets a slow test run a small sample by default. Each value of TESTUDO_LONG adds to
// the one before:
//
//	sample  the tests that Only leaves out
//	cases   the cases that Sample and PickCases leave out
//	1       the large forms: more rounds and data, the whole ruleset and a real disk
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

// AllCases reports whether tests try all their cases.
func AllCases() bool { return Enabled() || os.Getenv("TESTUDO_LONG") == "cases" }

// Only skips the test unless TESTUDO_LONG has one of its values. A new use needs a test whose small
// form takes more than ten CPU seconds, or waits for minutes. The reason says what makes the test long.
func Only(t testing.TB, reason string) {
	t.Helper()
	if AllCases() || os.Getenv("TESTUDO_LONG") == "sample" {
		return
	}
	t.Skip(SkipPrefix + reason)
}

// SkipPrefix begins the message of a test that Only skips. By it, testreport finds the tests that
// .ci/run has yet to run.
const SkipPrefix = "runs only with TESTUDO_LONG=1: "

// SkipUnderRace leaves a test out of the race detector's run, which sets -short. It is for a test
// that computes for seconds, and has no concurrency that other tests lack. The detector would make
// it ten times slower.
func SkipUnderRace(t testing.TB) {
	t.Helper()
	if testing.Short() {
		t.Skip("computes for too long under the race detector")
	}
}

// Pick returns its argument whole with TESTUDO_LONG=1, and otherwise its argument sample.
// Use it for a number of rounds, a size or a duration.
func Pick[T any](sample, whole T) T {
	if Enabled() {
		return whole
	}
	return sample
}

// PickCases is like Pick, for a choice of cases: it returns its argument all if AllCases says so.
func PickCases[T any](sample, all T) T {
	if AllCases() {
		return all
	}
	return sample
}

// Sample returns every nth case, starting with the first, or all if AllCases says so.
func Sample[S ~[]E, E any](cases S, n int) (sample S) {
	for i := 0; i < len(cases); i += PickCases(n, 1) {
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
