package home

import (
	"golang.org/x/sys/unix"

	"testudo/internal/platform/lowport"
	"testudo/internal/platform/osthread"
)

// RunAs runs f on a separate thread that has the given user and group, so that the
// kernel checks access to files and ports as it would for the node. The caller must be
// root, and keeps its own privileges.
func RunAs(uid, gid int, f func()) error {
	done := make(chan error)
	go func() {
		osthread.Claim()
		// Use raw system calls, because Go's wrappers would change the credentials of
		// all threads. Package unix changes the groups of this thread only.
		if err := unix.Setgroups(Groups(uid, gid)); err != nil {
			done <- err
			return
		}
		const keep = ^uintptr(0)
		for _, call := range [][4]uintptr{
			{unix.SYS_SETRESGID, keep, uintptr(gid), keep}, {unix.SYS_SETRESUID, keep, uintptr(uid), keep},
		} {
			if _, _, errno := unix.RawSyscall(call[0], call[1], call[2], call[3]); errno != 0 {
				done <- errno
				return
			}
		}
		if err := lowport.Allow(); err != nil {
			done <- err
			return
		}
		f()
		done <- nil
	}()
	return <-done
}
