package unixsock

import (
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

// awaitSilent waits until the server has exactly want idle connections.
func (r *testServer) awaitSilent(t *testing.T, want int) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	limit := time.After(20 * time.Second)
	for {
		have := 0
		r.conns.Evict(func(*Conn, time.Time) bool { // visits all idle connections and evicts none
			have++
			return false
		})
		if have == want {
			return
		}
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("%d connections are silent, want %d", have, want)
		}
	}
}

// dialAccepted connects and exchanges one message, to be sure that the server has
// accepted the connection.
func (r *testServer) dialAccepted(t *testing.T) *net.UnixConn {
	t.Helper()
	c := r.raw(t)
	_ = c.SetDeadline(time.Now().Add(20 * time.Second))
	if _, err := c.Write(frame("x")); err != nil {
		t.Fatal(err)
	}
	if _, err := io.ReadFull(c, make([]byte, 4+len("re: x"))); err != nil {
		t.Fatal(err)
	}
	return c
}

func TestServer_EvictsIdleConnections(t *testing.T) {
	const limit, comers = 8, 40
	s := start(t, Limits{Connections: limit, Silent: time.Nanosecond}, echo)
	var held []*net.UnixConn
	for i := range limit + comers {
		held = append(held, s.dialAccepted(t))
		s.awaitSilent(t, min(i+1, limit))
		if open := s.Stats().Open; open > limit {
			t.Fatalf("%d connections are open, limit %d", open, limit)
		}
	}
	// The server must have evicted the oldest connections.
	for _, c := range held[:comers] {
		awaitClosed(t, c)
	}
	if got := s.Stats(); got.Evicted != comers || got.Refused != 0 || got.Open != limit {
		t.Errorf("%+v", got)
	}
}

func TestServer_RecentlyActiveIsNotEvicted(t *testing.T) {
	s := start(t, Limits{Connections: 2}, echo)
	a, b := s.dial(t), s.dial(t)
	s.check(t, a)
	s.check(t, b)
	s.awaitSilent(t, 2)
	awaitClosed(t, s.raw(t))
	s.check(t, a)
	s.check(t, b)
	s.awaitSilent(t, 2)
	// A connection can be evicted only after it has been idle for Limits.Silent, which
	// is 10 s.
	now := time.Now()
	if c := s.evictIdle(now.Add(9 * time.Second)); c != nil {
		t.Errorf("connection %d may be closed too soon", c.Number())
	}
	if c := s.evictIdle(now.Add(10 * time.Second)); c == nil || c.Number() != 1 {
		t.Errorf("evicted connection %+v, want number 1", c)
	}
}

func TestServer_BusyIsNotEvicted(t *testing.T) {
	entered, leave := make(chan struct{}), make(chan struct{})
	s := start(t, Limits{Connections: 2, Silent: time.Nanosecond}, func(_ context.Context, _ *Conn, request []byte) []byte {
		if string(request) == "long" {
			close(entered)
			<-leave
		}
		return append([]byte("re: "), request...)
	})
	c := s.dial(t)
	answered := make(chan error, 1)
	go func() {
		_, err := c.Call(t.Context(), []byte("long"))
		answered <- err
	}()
	<-entered
	coming := s.raw(t) // this connection sends half of a message
	if _, err := coming.Write(frame("abc")[:5]); err != nil {
		t.Fatal(err)
	}
	s.awaitOpen(t, 2)
	s.awaitSilent(t, 0)
	awaitClosed(t, s.raw(t))
	close(leave)
	if err := <-answered; err != nil {
		t.Error(err)
	}
	if _, err := coming.Write(frame("abc")[5:]); err != nil {
		t.Error(err)
	}
	_ = coming.SetReadDeadline(time.Now().Add(20 * time.Second))
	if _, err := io.ReadFull(coming, make([]byte, 4+len("re: abc"))); err != nil {
		t.Error(err)
	}
	if got := s.Stats(); got.Evicted != 0 || got.Refused != 1 {
		t.Errorf("%+v", got)
	}
}

// awaitOpen waits until the server has exactly want open connections.
func (r *testServer) awaitOpen(t *testing.T, want int64) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	limit := time.After(20 * time.Second)
	for r.Stats().Open != want {
		select {
		case <-tick.C:
		case <-limit:
			t.Fatalf("%d connections are open, want %d", r.Stats().Open, want)
		}
	}
}

// After an eviction, the client's next call returns an UnsentError, so the request can
// be retried.
func TestClient_UnsentAfterEviction(t *testing.T) {
	s := start(t, Limits{Connections: 1, Silent: time.Nanosecond}, echo)
	c := s.dial(t)
	s.check(t, c)
	s.awaitSilent(t, 1)
	s.dialAccepted(t)
	_, err := c.Call(t.Context(), []byte("x"))
	if _, ok := errors.AsType[*UnsentError](err); !ok || errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("got %v", err)
	}
}
