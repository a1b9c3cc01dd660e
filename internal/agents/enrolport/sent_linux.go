package enrolport

import (
	"net"

	"golang.org/x/sys/unix"
)

// unacknowledged returns the number of sent bytes that the peer's kernel hasn't
// acknowledged. It also works after a reset. The caller must have closed the sending
// side: the kernel counts the FIN as one byte, and unacknowledged always subtracts that
// byte.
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

// peerEnded reports whether the peer has closed or half-closed the connection.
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
