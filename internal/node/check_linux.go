package node

import (
	"fmt"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/home"
	"testudo/internal/platform/lowport"
)

// holdsPort reports whether process pid listens on a port. It also returns true if we
// lack the permission to inspect that process.
func holdsPort(pid int, protocol string, port int) bool {
	dir := fmt.Sprintf("/proc/%d/", pid)
	files, err := os.ReadDir(dir + "fd")
	if err != nil {
		return true
	}
	const localColumn, remoteColumn, inodeColumn = 1, 2, 9
	listening := map[string]bool{}
	suffix := fmt.Sprintf(":%04X", port)
	for _, name := range []string{protocol, protocol + "6"} {
		table, _ := os.ReadFile(dir + "net/" + name) // ignore the error: tcp6 and udp6 don't exist if IPv6 is disabled
		for line := range strings.Lines(string(table)) {
			row := strings.Fields(line)
			if len(row) > inodeColumn && strings.HasSuffix(row[localColumn], suffix) && strings.HasSuffix(row[remoteColumn], ":0000") {
				listening["socket:["+row[inodeColumn]+"]"] = true
			}
		}
	}
	for _, file := range files {
		if target, err := os.Readlink(dir + "fd/" + file.Name()); listening[target] || os.IsPermission(err) {
			return true
		}
	}
	return false
}

// runAs runs f on a separate thread that has the given user and group, so that the
// kernel checks access to files and ports as it would for the node. The caller must be
// root, and keeps its own privileges.
func runAs(uid, gid int, f func()) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread() // never unlocked: the thread ends with this goroutine
		// Use raw system calls, because Go's wrappers would change the credentials of
		// all threads. Package unix changes the groups of this thread only.
		if err := unix.Setgroups(home.Groups(uid, gid)); err != nil {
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
