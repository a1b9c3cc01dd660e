// Package tcpport reserves free TCP ports on the loopback address.
package tcpport

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync/atomic"

	"golang.org/x/sys/unix"
)

// Ports are chosen from this range, which lies below the ephemeral ports. An outgoing
// connection therefore can't take a port after we have found it free and before the
// node listens on it.
const (
	lowestPort  = 10000
	highestPort = 32000
)

// Ports are tried in order from a random start, across all calls, so that a released port
// isn't used again soon.
var (
	start = rand.IntN(highestPort - lowestPort) //nolint:gosec // a port is no secret
	tried atomic.Int32
)

// Reserve returns count distinct TCP ports that are free on the loopback address. Until
// release is called, no other call returns one of them, even in another process. So a
// node finds its port free when it starts, and again when it restarts.
func Reserve(count int) (ports []int, release func(), err error) {
	var claims []net.Listener
	release = func() {
		for _, c := range claims {
			c.Close()
		}
	}
	for range highestPort - lowestPort {
		if len(ports) == count {
			return ports, release, nil
		}
		port := lowestPort + (start+int(tried.Add(1)))%(highestPort-lowestPort)
		var c net.Listener
		if c, err = claim(port); err == nil {
			claims, ports = append(claims, c), append(ports, port)
		}
	}
	release()
	return nil, nil, fmt.Errorf("find %d free ports: %w", count, err)
}

// claim marks a free port as reserved. The mark is an abstract socket, which all processes
// see and which ends with its process.
func claim(port int) (net.Listener, error) {
	mark, err := net.ListenUnix("unix", &net.UnixAddr{Name: "@testudo-port-" + strconv.Itoa(port)})
	if err != nil {
		return nil, err
	}
	if err := probe(port); err != nil {
		mark.Close()
		return nil, fmt.Errorf("bind port %d: %w", port, err)
	}
	return mark, nil
}

// probe binds the port without listening. A child process that starts at this moment keeps
// a copy of the socket for a while, and a listening copy would block the port.
func probe(port int) error {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	unix.CloseOnExec(fd)
	if err := unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1); err != nil {
		return err
	}
	return unix.Bind(fd, &unix.SockaddrInet4{Port: port, Addr: [4]byte{127, 0, 0, 1}})
}
