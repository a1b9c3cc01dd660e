package rawsock

import (
	"net"
	"time"

	"golang.org/x/sys/unix"
)

// Unacknowledged returns the number of written bytes that the peer's kernel hasn't
// acknowledged. It also works after a reset. A FIN counts as one byte.
func Unacknowledged(c *net.TCPConn) (left int, err error) {
	err = control(c, func(fd int) (err error) {
		left, err = unix.IoctlGetInt(fd, unix.SIOCOUTQ)
		return err
	})
	return left, err
}

// SetAckTimeout makes the connection fail with ETIMEDOUT if the peer takes no waiting data
// for that long, because it has vanished or doesn't read.
func SetAckTimeout(c *net.TCPConn, timeout time.Duration) error {
	return control(c, func(fd int) error {
		return unix.SetsockoptInt(fd, unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, int(timeout.Milliseconds()))
	})
}

func control(c *net.TCPConn, call func(fd int) error) (failed error) {
	raw, err := c.SyscallConn()
	if err != nil {
		return err
	}
	if err := raw.Control(func(fd uintptr) { failed = call(int(fd)) }); err != nil {
		return err
	}
	return failed
}
