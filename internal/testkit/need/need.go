// Package need lists everything optional that tests need, and skips a test whose need this
// machine doesn't meet. TestReport prints what is missing into the output of a plain
// "go test ./...". The architecture test refuses other ways to skip for such a reason.
//
// The package imports neither the product nor net or os/user, so it brings no import
// cycle and no cgo into a test.
package need

import (
	"sync"
	"testing"
)

// A Need is something that some tests can't run without.
type Need struct {
	tests  string // the tests that need it
	remedy string // how to get it

	// find returns the path of the program or directory, "" for other needs, or an error
	// that says what is missing.
	find func() (string, error)

	// gaps says what a need that was found at path lacks for some of its tests. Only the
	// report calls it: those tests notice by themselves, and call Skip. It may be nil.
	gaps func(path string) error
}

// all holds the rows of the table.
var all []*Need

// row adds n to the table.
func row(n Need) *Need {
	n.find = sync.OnceValues(n.find)
	all = append(all, &n)
	return &n
}

// Find returns the path of the program or directory, "" for other needs, or an error that
// says what is missing. It examines the machine once in each process.
func (n *Need) Find() (string, error) { return n.find() }

// Require is like [Need.Find], but skips the test if the need isn't met.
func (n *Need) Require(t testing.TB) string {
	t.Helper()
	path, err := n.find()
	if err != nil {
		n.Skip(t, err.Error())
	}
	return path
}

// Skip skips a test that has found a part of the need missing, such as one program of an
// installation. The row's gaps function should detect that part too, for the report.
func (n *Need) Skip(t testing.TB, problem string) {
	t.Helper()
	t.Skipf("%s; %s", problem, n.remedy)
}
