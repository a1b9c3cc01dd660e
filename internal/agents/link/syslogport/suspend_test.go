package syslogport

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

func TestSuspended_ClosesThePortAndLosesNothing(t *testing.T) {
	var isSuspended atomic.Bool
	p, err := New(Config{
		Address:   fmt.Sprint("127.0.0.1:", freeport.New(t)),
		Allowed:   []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")},
		Suspended: func() (bool, bool) { return isSuspended.Load(), isSuspended.Load() },
	})
	check.Must(t, err)
	events := make(sink, 10)
	var running sync.WaitGroup
	running.Go(func() { _ = p.Run(t.Context(), events) })
	t.Cleanup(running.Wait)
	isOpen := func() bool {
		conn, err := net.Dial("tcp", p.Addr().String())
		return err == nil && conn.Close() == nil
	}
	device := dial(t, p, "127.0.0.1")
	write(t, device, "before\n")
	events.expect(t, "2:127.0.0.1:before")

	isSuspended.Store(true)
	if _, err := device.Read(make([]byte, 1)); !errors.Is(err, io.EOF) || isOpen() {
		t.Errorf("the device reads %v, and the port is open: %v", err, isOpen())
	}
	write(t, device, "meanwhile\n")
	isSuspended.Store(false)
	check.Eventually(t, "that the port is open again", isOpen)
	events.expect(t, "2:127.0.0.1:meanwhile")
	write(t, dial(t, p, "127.0.0.1"), "after\n")
	events.expect(t, "2:127.0.0.1:after")
}
