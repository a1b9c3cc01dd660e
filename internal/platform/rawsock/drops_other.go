//go:build !linux

package rawsock

import "net"

// Drops always returns 0, because the drop count is only available on Linux.
func Drops(*net.UDPConn) uint64 { return 0 }
