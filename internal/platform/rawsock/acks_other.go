//go:build !linux

package rawsock

import (
	"net"
	"time"
)

// Unacknowledged always returns 0, because only Linux reports unacknowledged bytes.
func Unacknowledged(*net.TCPConn) (int, error) { return 0, nil }

// SetAckTimeout does nothing, because only Linux has that timeout.
func SetAckTimeout(*net.TCPConn, time.Duration) error { return nil }
