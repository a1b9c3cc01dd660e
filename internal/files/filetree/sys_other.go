//go:build !linux

package filetree

import "golang.org/x/sys/unix"

// beneathOpener always fails here, because only Linux has openat2.
type beneathOpener struct{}

func (*beneathOpener) openBeneath(int, string, int) (fd int, ok bool) { return -1, false }

// syncFileSystem makes all writes to all file systems durable.
func syncFileSystem(int) error { return unix.Sync() }

// remoteFileSystem assumes the worst, because it can't detect the type on this system.
func remoteFileSystem(int) bool { return true }
