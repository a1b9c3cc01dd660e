package enrolport

import (
	"net"

	"golang.org/x/sys/unix"
)

// unacknowledged returns the number of sent bytes that the peer's kernel hasn't
// acknowledged; it also works after a reset. The sending side must be closed. The
// kernel counts the FIN as one byte, which is subtracted.
func unacknowledged(c *net.TCPConn) (int, error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0, err
	}
	var left int
	var failed error
	if err := raw.Control(func(fd uintptr) { left, failed = unix.IoctlGetInt(int(fd), unix.SIOCOUTQ) }); err != nil {
		return 0, err
	}
	return max(left-1, 0), failed
}

// peerEnded reports whether the peer has closed its side of the connection, or all of
// it.
func peerEnded(c *net.TCPConn) bool {
	raw, err := c.SyscallConn()
	if err != nil {
		return true
	}
	ended := true
	_ = raw.Control(func(fd uintptr) { // fails only on a closed connection
		info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO)
		ended = err != nil || info.State != unix.BPF_TCP_ESTABLISHED
	})
	return ended
}
