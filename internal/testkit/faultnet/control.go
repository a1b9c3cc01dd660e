package faultnet

import (
	"context"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
)

// DialFunc has the signature of net.Dialer.DialContext.
type DialFunc func(ctx context.Context, network, address string) (net.Conn, error)

// Control wraps connections and injects faults into them. It is safe for concurrent
// use.
type Control struct {
	mu          sync.Mutex
	script      func(n int) []Fault
	made        int
	conns       []*Conn // open connections, plus half-open ones that were closed at this end
	refuses     bool
	partitioned bool
}

// New returns a Control with no faults.
func New() *Control { return new(Control) }

// Script sets a function that returns the initial faults of each new connection. n
// numbers this Control's connections from 0. A nil function removes the script.
func (c *Control) Script(faults func(n int) []Fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.script = faults
}

// Refuse sets whether connections are refused. While it is on, dials fail with
// ECONNREFUSED and accepted connections are reset at once.
func (c *Control) Refuse(on bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.refuses = on
}

// Partition simulates a network partition: all connections become half-open and dials
// block until their context ends. Partition(false) allows new dials; the old
// connections stay half-open.
func (c *Control) Partition(on bool) {
	c.mu.Lock()
	c.partitioned = on
	c.mu.Unlock()
	if on {
		c.Inject(HalfOpen(Write, 0))
	}
}

// Conns lists the connections that are open, in the order they were made.
func (c *Control) Conns() []*Conn {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(c.conns), (*Conn).isClosed)
}

// Inject injects faults into all open connections.
func (c *Control) Inject(faults ...Fault) {
	for _, conn := range c.Conns() {
		conn.Inject(faults...)
	}
}

// Close closes all connections. It also closes the underlying connections, which a
// simulated half-open connection leaves open. Call it at the end of a test.
func (c *Control) Close() {
	c.mu.Lock()
	conns := c.conns
	c.conns = nil
	c.mu.Unlock()
	for _, conn := range conns {
		// Errors only mean that a connection was already closed.
		_ = conn.Close()
		_ = conn.inner.Close()
	}
}

// Conn wraps one connection.
func (c *Control) Conn(inner net.Conn) *Conn {
	conn := newConn(c, inner)
	c.mu.Lock()
	n, script := c.made, c.script
	c.made++
	c.conns = append(c.conns, conn)
	c.mu.Unlock()
	if script != nil {
		conn.Inject(script(n)...)
	}
	return conn
}

func (c *Control) forget(conn *Conn) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns = slices.DeleteFunc(c.conns, func(other *Conn) bool { return other == conn })
}

// Dialer returns a DialFunc that wraps the connections made by dial.
func (c *Control) Dialer(dial DialFunc) DialFunc {
	return func(ctx context.Context, network, address string) (net.Conn, error) {
		c.mu.Lock()
		refuses, silent := c.refuses, c.partitioned
		c.mu.Unlock()
		switch {
		case silent:
			<-ctx.Done()
			return nil, &net.OpError{Op: "dial", Net: network, Err: ctx.Err()}
		case refuses:
			return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError("connect", syscall.ECONNREFUSED)}
		}
		inner, err := dial(ctx, network, address)
		if err != nil {
			return nil, err
		}
		return c.Conn(inner), nil
	}
}

// Listener returns a listener that wraps the connections accepted by l.
func (c *Control) Listener(l net.Listener) net.Listener { return &listener{l, c} }

type listener struct {
	net.Listener
	control *Control
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	for {
		inner, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}
		l.control.mu.Lock()
		refuses, silent := l.control.refuses, l.control.partitioned
		l.control.mu.Unlock()
		if refuses {
			abort(inner)
			continue
		}
		conn := l.control.Conn(inner)
		if silent {
			conn.Inject(HalfOpen(Write, 0))
		}
		return conn, nil
	}
}

// abort closes a connection with a reset, if the connection supports SetLinger.
func abort(conn net.Conn) {
	if l, ok := conn.(interface{ SetLinger(seconds int) error }); ok {
		_ = l.SetLinger(0) // if this fails, the connection closes normally instead
	}
	_ = conn.Close()
}
