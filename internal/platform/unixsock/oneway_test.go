package unixsock

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"testudo/internal/testkit/shortdir"
)

// newReceiver makes a datagram socket at path, in place of any earlier one.
func newReceiver(t *testing.T, path string) *net.UnixConn {
	t.Helper()
	if err := removeIfThere(path); err != nil {
		t.Fatal(err)
	}
	receiver, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { receiver.Close() })
	return receiver
}

func wantDatagram(t *testing.T, receiver *net.UnixConn, want string) {
	t.Helper()
	buffer := make([]byte, 64)
	if n, err := readNow(receiver, buffer); err != nil || string(buffer[:n]) != want {
		t.Fatalf("received %q, %v; want %q", buffer, err, want)
	}
}

func TestSendDatagram(t *testing.T) {
	path := filepath.Join(shortdir.New(t), "s")
	if err := SendDatagram(t.Context(), path, []byte("lost"), time.Hour); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a socket: %v", err)
	}
	receiver := newReceiver(t, path)
	if err := SendDatagram(t.Context(), path, []byte("hello"), time.Hour); err != nil {
		t.Fatal(err)
	}
	wantDatagram(t, receiver, "hello")
}

func TestOneWayClient_ReconnectsOnlyAfterClose(t *testing.T) {
	c := OneWayClient{Path: filepath.Join(shortdir.New(t), "s")}
	defer c.Close()
	if err := c.Connect(); !IsUnserved(err) || c.IsConnected() {
		t.Fatalf("without a socket: %v, connected: %t", err, c.IsConnected())
	}
	first := newReceiver(t, c.Path)
	if err := c.Send(t.Context(), []byte("one"), time.Hour); err != nil {
		t.Fatal(err)
	}
	wantDatagram(t, first, "one")

	first.Close()
	second := newReceiver(t, c.Path)
	if err := c.Send(t.Context(), []byte("lost"), time.Hour); err == nil || !c.IsConnected() {
		t.Fatalf("after the receiver's restart: %v, connected: %t", err, c.IsConnected())
	}
	if err := errors.Join(c.Close(), c.Send(t.Context(), []byte("two"), time.Hour)); err != nil {
		t.Fatal(err)
	}
	wantDatagram(t, second, "two")
}

func TestOneWayClient_Failures(t *testing.T) {
	c := OneWayClient{Path: filepath.Join(shortdir.New(t), "s")}
	defer c.Close()
	newReceiver(t, c.Path) // this receiver never reads
	if err := c.Send(t.Context(), make([]byte, 64<<20), time.Hour); !errors.Is(err, syscall.EMSGSIZE) {
		t.Errorf("oversized datagram: %v", err)
	}
	if err := c.Send(t.Context(), []byte("x"), 0); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("no time left: %v", err)
	}
	var err error
	for err == nil {
		err = c.Send(t.Context(), []byte("x"), 10*time.Millisecond)
	}
	if !errors.Is(err, os.ErrDeadlineExceeded) || !c.IsConnected() {
		t.Errorf("full socket: %v, connected: %t", err, c.IsConnected())
	}
}

func TestOneWayClient_CancelEndsABlockedWrite(t *testing.T) {
	c := OneWayClient{Path: filepath.Join(shortdir.New(t), "s"), Stream: true}
	defer c.Close()
	ln, err := Listen(c.Path, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	sent := make(chan error)
	go func() { sent <- c.Send(ctx, make([]byte, 64<<20), time.Hour) }()
	server, err := ln.AcceptUnix()
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := io.ReadFull(server, make([]byte, 1)); err != nil { // wait until the client has begun to write
		t.Fatal(err)
	}
	cancel()
	if err := <-sent; err == nil || c.IsConnected() {
		t.Errorf("got %v, connected: %t", err, c.IsConnected())
	}
	if err := c.Send(ctx, []byte("x"), time.Hour); !errors.Is(err, context.Canceled) {
		t.Errorf("after the end of the context: %v", err)
	}
}
