//go:build !linux

package node

// holdsPort always returns true, because finding the owner of a port needs Linux's
// /proc.
func holdsPort(int, string, int) bool { return true }

// runAs runs f with the caller's rights, because only Linux has per-thread credentials.
func runAs(_, _ int, f func()) error {
	f()
	return nil
}
