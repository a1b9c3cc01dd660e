// Package freeport reserves TCP ports for tests that must know a port number before
// they listen on it.
package freeport

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// The ports come from a range below both the kernel's ephemeral ports and the ports
// that lab/fleet uses.
const lowest, count = 5000, 4500

// Reserve returns a free loopback port. Until release is called, no other test gets the
// same port, even in another process.
func Reserve() (port int, release func(), err error) {
	for range count {
		port := lowest + rand.IntN(count) //nolint:gosec // a port is no secret
		claim, err := net.Listen("unix", "@testudo-test-port-"+strconv.Itoa(port))
		if err != nil {
			continue
		}
		if isFree(port) {
			return port, func() { claim.Close() }, nil
		}
		claim.Close()
	}
	return 0, nil, errors.New("no free port")
}

func isFree(port int) bool {
	ln, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(port))
	return err == nil && ln.Close() == nil
}

// New reserves a port until the test ends.
func New(t testing.TB) int {
	t.Helper()
	port, release, err := Reserve()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return port
}
