// Package need lists everything optional that tests need, and skips a test whose need this
// machine doesn't meet. "go test -v" in this directory prints what is missing. The
// architecture test rejects tests that skip for such a reason without this package.
//
// The package doesn't import the product, net or os/user, so it can't add an import cycle
// or cgo to a test.
package need

import (
	"os"
	"sync"
	"testing"
)

// A Need is something that some tests can't run without.
type Need struct {
	tests  string // describes the tests that have this need
	remedy string // how to meet the need

	// find returns the path of the program or directory, "" for other needs, or an error
	// that says what is missing.
	find func() (string, error)

	// gaps, if not nil, reports the parts that are missing from the need found at path. It
	// is used only for the report: a test that needs such a part checks for it itself, and
	// calls Skip.
	gaps func(path string) error
}

// all holds every Need declared in table.go.
var all []*Need

// row registers n in all, and caches the result of its find function.
func row(n Need) *Need {
	n.find = sync.OnceValues(n.find)
	all = append(all, &n)
	return &n
}

// Find returns the path of the needed program or directory, or "" if the need is of another
// kind. If the need isn't met, the error says what is missing. The result is cached for the
// life of the process.
func (n *Need) Find() (string, error) {
	// Go's test cache ignores files outside the module, but compares the variables that a test reads.
	// .ci/go sets this one to a digest of the recordings and the installed programs.
	_ = os.Getenv("TESTUDO_INPUTS")
	return n.find()
}

// Require is like [Need.Find], but skips the test if the need isn't met.
func (n *Need) Require(t testing.TB) string {
	t.Helper()
	path, err := n.Find()
	if err != nil {
		n.Skip(t, err.Error())
	}
	return path
}

// Skip skips a test because a part of the need is missing, such as one program of an
// installation. The need's gaps function should detect the same part, so that the report
// lists it.
func (n *Need) Skip(t testing.TB, problem string) {
	t.Helper()
	t.Skipf("%s; %s", problem, n.remedy)
}
