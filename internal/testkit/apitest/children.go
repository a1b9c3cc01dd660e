package apitest

import (
	"io"
	"os"
	"testing"
)

// watchChildren returns a function that waits until the child processes started since then have
// executed their programs. Before that, a child of a parallel test has copies of all descriptors,
// and so keeps a node from reopening its ports and its lock. It also has a copy of a pipe, whose
// end the function awaits.
func watchChildren(t testing.TB) (wait func()) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Error(err)
		return func() {}
	}
	return func() {
		defer r.Close()
		w.Close()
		_, _ = io.Copy(io.Discard, r) // nothing is ever written
	}
}
