//go:build !linux

package node

// holdsPort returns true: only Linux shows which process has a port.
func holdsPort(int, string, int) bool { return true }

// runAs runs f with the caller's rights: only Linux has rights for each thread.
func runAs(_, _ int, f func()) error {
	f()
	return nil
}
