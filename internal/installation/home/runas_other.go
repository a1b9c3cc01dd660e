//go:build !linux

package home

// RunAs runs f with the caller's rights, because only Linux has per-thread credentials.
func RunAs(_, _ int, f func()) error {
	f()
	return nil
}
