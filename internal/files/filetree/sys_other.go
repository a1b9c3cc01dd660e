//go:build !linux

package filetree

import "golang.org/x/sys/unix"

// beneathOpener is a stub that never opens a file, because only Linux has openat2.
type beneathOpener struct{}

func (*beneathOpener) openBeneath(int, string, int) (fd int, ok bool) { return -1, false }

// syncFileSystem makes all writes to all file systems durable.
func syncFileSystem(int) error { return unix.Sync() }

// remoteFileSystem always returns true, the safe answer, because the type of a file
// system can't be detected on this platform.
func remoteFileSystem(int) bool { return true }
