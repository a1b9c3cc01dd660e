package member

import (
	"net"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/osthread"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// Listening at 0.0.0.0 also accepts IPv6. The test runs in its own network namespace,
// so that the port is not exposed.
func TestListen_Everywhere(t *testing.T) {
	need.NetworkNamespace.Require(t)
	osthread.Claim()
	check.Must(t, unix.Unshare(unix.CLONE_NEWNET))
	startLoopback(t)
	ln, err := Listen(t.Context(), "0.0.0.0:0")
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	address := ln.Addr().String()
	port, ok := strings.CutPrefix(address, "0.0.0.0:")
	if !ok {
		t.Fatalf("listens at %s", address)
	}
	for _, host := range []string{"127.0.0.1", "::1"} {
		var d net.Dialer
		conn, err := d.DialContext(t.Context(), "tcp", net.JoinHostPort(host, port))
		if err != nil {
			t.Error(err)
			continue
		}
		conn.Close()
	}
}

// startLoopback brings up the loopback interface of a new network namespace.
func startLoopback(t *testing.T) {
	t.Helper()
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	request, err := unix.NewIfreq("lo")
	if err != nil {
		t.Fatal(err)
	}
	request.SetUint16(unix.IFF_UP)
	check.Must(t, unix.IoctlIfreq(fd, unix.SIOCSIFFLAGS, request))
}
