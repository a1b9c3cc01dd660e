//go:build !linux || !amd64

package clockshift

// shiftRuntime is never called here, because New skips the test.
func shiftRuntime(*offsets) {}
