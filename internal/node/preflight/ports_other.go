//go:build !linux

package preflight

// holdsPort always returns true, because finding the owner of a port needs Linux's
// /proc.
func holdsPort(int, string, int) bool { return true }
