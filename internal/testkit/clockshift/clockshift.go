// Package clockshift sets the clocks of a test's child processes, without privileges and without
// touching the machine's clock. The test and the child share a small file with the offsets, and the
// child's runtime adds them to each reading. File timestamps aren't shifted. It works on Linux on amd64.
package clockshift

import (
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// Variable gives a child the Path of its Clock.
const Variable = "TESTUDO_TEST_CLOCK"

// offsets are in seconds, and in the order of the kernel's clock ids.
type offsets struct{ wall, monotonic atomic.Int64 }

// Clock is the clock of one machine. Its changes reach running processes at once.
type Clock struct {
	Path    string
	offsets *offsets
}

// New returns a clock that is right, or skips the test.
func New(t *testing.T) *Clock {
	t.Helper()
	need.ShiftedClocks.Require(t)
	path := filepath.Join(t.TempDir(), "clock")
	check.Must(t, os.WriteFile(path, make([]byte, unsafe.Sizeof(offsets{})), 0o600))
	shared, err := mapOffsets(path)
	check.Must(t, err)
	return &Clock{Path: path, offsets: shared}
}

// Step moves the wall clock, as an operator or NTP does. It drops fractions of a second.
func (c *Clock) Step(by time.Duration) { c.offsets.wall.Add(int64(by / time.Second)) }

// Pass lets time pass in an instant: the monotonic clock moves too, and so timers expire.
func (c *Clock) Pass(period time.Duration) {
	c.Step(period)
	c.offsets.monotonic.Add(int64(period / time.Second))
}

// Offset returns how far the wall clock is ahead of the machine's.
func (c *Clock) Offset() time.Duration { return time.Duration(c.offsets.wall.Load()) * time.Second }

// Follow makes this process follow the clock that Variable names, if any. Call it first.
func Follow() error {
	path := os.Getenv(Variable)
	if path == "" {
		return nil
	}
	shared, err := mapOffsets(path)
	if err != nil {
		return err
	}
	shiftRuntime(shared)
	return nil
}

// mapOffsets maps the file for the rest of the process's life.
func mapOffsets(path string) (*offsets, error) {
	file, err := os.OpenFile(path, os.O_RDWR, 0) //nolint:gosec // the test names it
	if err != nil {
		return nil, err
	}
	defer file.Close()
	page, err := unix.Mmap(int(file.Fd()), 0, int(unsafe.Sizeof(offsets{})), unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED)
	if err != nil {
		return nil, fmt.Errorf("map %s: %w", path, err)
	}
	return (*offsets)(unsafe.Pointer(&page[0])), nil //nolint:gosec // the page is aligned, and stays mapped
}
