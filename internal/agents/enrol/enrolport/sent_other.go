//go:build !linux

package enrolport

import "net"

// unacknowledged always returns 0, because only Linux reports unacknowledged bytes.
func unacknowledged(*net.TCPConn) (int, error) { return 0, nil }

// peerEnded always returns false, because only Linux reports the TCP state.
func peerEnded(*net.TCPConn) bool { return false }

// peerReset always returns false, like peerEnded.
func peerReset(*net.TCPConn) bool { return false }
