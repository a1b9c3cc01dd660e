// Package shortdir creates temporary directories for tests that serve Unix sockets. A
// socket path is limited to about 100 bytes, which testing.T.TempDir may exceed.
package shortdir

import (
	"os"
	"testing"
)

// maxParentLen is the maximum length of Parent's result. It leaves room for the path of
// a socket inside a node's directory.
const maxParentLen = 24

// Parent returns os.TempDir, or /tmp if that path is too long to hold Unix sockets.
func Parent() string {
	if dir := os.TempDir(); len(dir) <= maxParentLen {
		return dir
	}
	return "/tmp"
}

// New returns a new directory in Parent and removes it at the end of the test.
func New(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp(Parent(), "t")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	// If root runs the tests on a machine with the account "wazuh", that account gets the homes in here.
	if err := os.Chmod(dir, 0o711); err != nil {
		t.Fatal(err)
	}
	return dir
}
