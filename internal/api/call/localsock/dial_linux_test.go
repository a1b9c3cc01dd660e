package localsock

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/errcode"
)

// fullSocket returns a socket whose listen backlog is full, and a function that accepts
// one connection.
func fullSocket(t *testing.T) (path string, accept func()) {
	t.Helper()
	path = socketPath(t)
	fd, err := unix.Socket(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = unix.Close(fd) })
	if err := errors.Join(unix.Bind(fd, &unix.SockaddrUnix{Name: path}), unix.Listen(fd, 0)); err != nil {
		t.Fatal(err)
	}
	for {
		conn, err := net.Dial("unix", path)
		if errors.Is(err, unix.EAGAIN) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
	}
	return path, func() {
		conn, _, err := unix.Accept(fd)
		if err != nil {
			t.Error(err)
		}
		_ = unix.Close(conn)
	}
}

// Dial keeps trying while the listen backlog is full.
func TestDial_QueueFull(t *testing.T) {
	path, accept := fullSocket(t)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if _, err := Dial(ctx, path, ClientOptions{}); !errcode.Has(err, errcode.DistributedAPI) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v", err)
	}
	accept()
	c, err := Dial(t.Context(), path, ClientOptions{})
	if err != nil {
		t.Fatal(err)
	}
	_ = c.Close()
}

func TestDial_Refused(t *testing.T) {
	dead := socketPath(t)
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: dead, Net: "unix"})
	if err != nil {
		t.Fatal(err)
	}
	ln.SetUnlinkOnClose(false)
	_ = ln.Close()
	if _, err := Dial(t.Context(), dead, ClientOptions{}); !errcode.Has(err, errcode.NotRunning) {
		t.Errorf("nobody listens: %v", err)
	}
	file := socketPath(t) + "x"
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Dial(t.Context(), file, ClientOptions{}); err == nil {
		t.Error("a file was connected to")
	}
	// Listen replaces a stale socket, but not a live one.
	s := NewServer(Options{Path: dead}, Commands{})
	listener, err := s.Listen()
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.Listen(); err == nil {
		t.Error("two nodes listen")
	}
	_ = listener.Close()
}
