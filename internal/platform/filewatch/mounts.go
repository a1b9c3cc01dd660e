package filewatch

import "golang.org/x/sys/unix"

// mountTable counts the changes of the process's mounts, which inotify doesn't report.
type mountTable struct {
	fd      int // -1 if the table can't be read. It is no os.File, because Go's poller would consume its events
	changes uint64
}

func openMountTable() mountTable {
	fd, err := unix.Open("/proc/self/mountinfo", unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return mountTable{fd: -1}
	}
	return mountTable{fd: fd}
}

// version returns a number that differs from all earlier results if a mount may have changed since.
func (m *mountTable) version() uint64 {
	ready, err := unix.Poll([]unix.PollFd{{Fd: int32(m.fd), Events: unix.POLLPRI}}, 0)
	if ready > 0 || err != nil || m.fd < 0 {
		m.changes++
	}
	return m.changes
}

func (m *mountTable) close() {
	if m.fd >= 0 {
		_ = unix.Close(m.fd) // nothing was written
	}
	m.fd = -1
}
