package enrolport

import (
	"net"

	"testudo/internal/platform/rawsock"

	"golang.org/x/sys/unix"
)

// unacknowledged returns the number of sent bytes that the peer's kernel hasn't
// acknowledged. It also works after a reset. The caller must have closed the sending
// side: the kernel counts the FIN as one byte, and unacknowledged always subtracts that
// byte.
func unacknowledged(c *net.TCPConn) (int, error) {
	left, err := rawsock.Unacknowledged(c)
	return max(left-1, 0), err
}

// peerEnded reports whether the peer has closed or half-closed the connection.
func peerEnded(c *net.TCPConn) bool { return tcpState(c) != unix.BPF_TCP_ESTABLISHED }

// peerReset reports whether the peer has reset the connection. The caller must not have
// closed the sending side.
func peerReset(c *net.TCPConn) bool { return tcpState(c) == unix.BPF_TCP_CLOSE }

// tcpState returns the kernel's state of the connection, or 0 if it can't be read.
func tcpState(c *net.TCPConn) (state uint8) {
	raw, err := c.SyscallConn()
	if err != nil {
		return 0
	}
	_ = raw.Control(func(fd uintptr) { // fails only on a closed connection
		if info, err := unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			state = info.State
		}
	})
	return state
}
