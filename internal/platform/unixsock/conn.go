package unixsock

import (
	"context"
	"fmt"
	"net"
	"sync"
	"time"
)

// Conn is the server's end of a client connection. Only a Handler may call its methods,
// while it handles a request from that client.
type Conn struct {
	net    *net.UnixConn
	number uint64
	hangup bool // set by Hangup; read after the handler returns

	gone chan struct{} // closed when the server has removed the connection
	send func(message []byte) error
	peer func() (Credentials, error)

	mu          sync.Mutex
	stopping    bool // no further message will be read
	hasDeadline bool // a read deadline is set
}

func newConn(nc *net.UnixConn, number uint64) *Conn {
	c := &Conn{net: nc, number: number, gone: make(chan struct{})}
	c.peer = sync.OnceValues(c.askPeer) // a connection's credentials never change
	return c
}

type connKey struct{}

// ConnOf returns the connection from a Handler's context, or nil for any other context.
func ConnOf(ctx context.Context) *Conn {
	c, _ := ctx.Value(connKey{}).(*Conn)
	return c
}

// Number identifies the connection within its server. Numbers start at 1 and are never
// reused.
func (c *Conn) Number() uint64 { return c.number }

// Send sends a message ahead of the reply to the current request. After an error, the
// handler should call Hangup and return no reply.
func (c *Conn) Send(message []byte) error { return c.send(message) }

// Hangup closes the connection after the reply to the current request has been sent.
func (c *Conn) Hangup() { c.hangup = true }

// Credentials identify the process at the other end of a socket, as the kernel recorded
// it when the connection was made.
type Credentials struct {
	PID      int32 // 0 if the system doesn't report it
	UID, GID uint32
}

// Peer returns the credentials of the client process.
func (c *Conn) Peer() (Credentials, error) { return c.peer() }

func (c *Conn) askPeer() (Credentials, error) { return PeerOf(c.net) }

// PeerOf returns the credentials of the process at the other end of a connection.
func PeerOf(conn *net.UnixConn) (Credentials, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return Credentials{}, fmt.Errorf("ask for the peer's credentials: %w", err)
	}
	var who Credentials
	var asked error
	if err := raw.Control(func(fd uintptr) { who, asked = credentials(int(fd)) }); err != nil {
		return Credentials{}, fmt.Errorf("ask for the peer's credentials: %w", err)
	}
	if asked != nil {
		return Credentials{}, fmt.Errorf("ask for the peer's credentials: %w", asked)
	}
	return who, nil
}

// readWithin sets the read deadline to d from now, or clears it if d is 0. It returns
// ErrClosed if [Conn.stop] has been called.
func (c *Conn) readWithin(d time.Duration) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stopping {
		return ErrClosed
	}
	if d == 0 && !c.hasDeadline {
		return nil
	}
	c.hasDeadline = d != 0
	return c.net.SetReadDeadline(deadlineAfter(d))
}

// stop interrupts reading. The reply to a running request is still sent.
func (c *Conn) stop() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stopping = true
	_ = c.net.SetReadDeadline(time.Unix(1, 0)) // fails only on a closed connection
}

func deadlineAfter(d time.Duration) time.Time {
	if d == 0 {
		return time.Time{}
	}
	return time.Now().Add(d)
}
