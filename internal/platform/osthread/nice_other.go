//go:build !linux

package osthread

// Nice runs f with the caller's priority, because only Linux has a nice value for each thread.
func Nice(f func()) { f() }
