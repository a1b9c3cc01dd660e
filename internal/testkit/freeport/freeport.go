// Package freeport reserves TCP ports for tests that must know a port number before
// they listen on it.
package freeport

import (
	"testing"

	"testudo/internal/platform/tcpport"
)

// New reserves a loopback port until the test ends.
func New(t testing.TB) int {
	t.Helper()
	ports, release, err := tcpport.Reserve(1)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(release)
	return ports[0]
}
