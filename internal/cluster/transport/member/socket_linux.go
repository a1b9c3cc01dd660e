package member

import (
	"net"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// keepAlive makes TCP detect a vanished peer within a minute.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 10 * time.Second, Count: 4}

// unackedLimit is TCP_USER_TIMEOUT in milliseconds: how long sent data may stay
// unacknowledged.
const unackedLimit = 60_000

func controlSocket(_, _ string, c syscall.RawConn) error {
	var err error
	ctlErr := c.Control(func(fd uintptr) {
		err = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_USER_TIMEOUT, unackedLimit)
	})
	if ctlErr != nil {
		return ctlErr
	}
	return err
}
