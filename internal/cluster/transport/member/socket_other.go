//go:build !linux

package member

import (
	"net"
	"syscall"
	"time"
)

// keepAlive makes TCP detect a vanished peer within a minute.
var keepAlive = net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 10 * time.Second, Count: 4}

func controlSocket(_, _ string, _ syscall.RawConn) error { return nil }
