package e2e

import (
	"fmt"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// MountTmpfs mounts a tmpfs of the given size in KiB on dir, or skips the test.
func MountTmpfs(t *testing.T, dir string, kib int) {
	t.Helper()
	need.Mount.Require(t)
	check.Must(t, unix.Mount("none", dir, "tmpfs", 0, fmt.Sprintf("size=%dk", kib)))
	t.Cleanup(func() {
		if err := unix.Unmount(dir, unix.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
}
