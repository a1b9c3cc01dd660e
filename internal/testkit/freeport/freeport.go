// Package freeport reserves TCP ports for tests that must name a port before they
// listen on it.
package freeport

import (
	"errors"
	"math/rand/v2"
	"net"
	"strconv"
	"testing"
)

// The port range is below the ranges used by the kernel and by lab/fleet.
const lowest, count = 5000, 4500

// Reserve returns a free loopback port. No test, in any process, gets the same one
// until release is called.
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
