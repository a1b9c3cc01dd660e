package member

import (
	"bufio"
	"bytes"
	"crypto/tls"
	"net"
	"sync"
)

// This file holds the connections below a session with TLS
// (docs/internals/wire.md#sessions-with-tls).

// tlsPrefix is the number of bytes that IsTLS needs.
const tlsPrefix = 10

// IsTLS reports whether head begins a TLS ClientHello. A worker's frame begins with a
// random counter, which may look like a TLS header. So IsTLS also checks byte 9, which
// holds the version in a ClientHello and part of the command in a frame.
func IsTLS(head []byte) bool {
	return len(head) >= tlsPrefix && bytes.HasPrefix(head, []byte{0x16, 3}) && head[9] == 3
}

// PeekedConn is a connection whose first bytes have been read already.
type PeekedConn struct {
	net.Conn
	Head []byte // Read returns it first
	err  error  // ended the reading of Head
}

// peek reads enough of a connection for IsTLS. A failure comes out of a later Read.
func peek(conn net.Conn) *PeekedConn {
	c := &PeekedConn{Conn: conn, Head: make([]byte, 0, tlsPrefix)}
	for len(c.Head) < tlsPrefix && c.err == nil {
		var n int
		n, c.err = conn.Read(c.Head[len(c.Head):tlsPrefix])
		c.Head = c.Head[:len(c.Head)+n]
	}
	return c
}

// Read implements net.Conn.
func (c *PeekedConn) Read(b []byte) (int, error) {
	switch {
	case len(c.Head) > 0:
		n := copy(b, c.Head)
		c.Head = c.Head[n:]
		return n, nil
	case c.err != nil:
		return 0, c.err
	}
	return c.Conn.Read(b)
}

// CloseWrite shuts down the sending side of the socket; see session.Session.Close.
func (c *PeekedConn) CloseWrite() error { return closeWrite(c.Conn) }

func closeWrite(conn net.Conn) error {
	if c, ok := conn.(interface{ CloseWrite() error }); ok {
		return c.CloseWrite()
	}
	return nil
}

const (
	recordBytes = 16 << 10  // the most plaintext in one TLS record
	batchBytes  = 128 << 10 // the size of each buffer of a batchConn
)

// batchConn is the connection below TLS. Package tls makes a system call for each record,
// and batchConn combines them.
type batchConn struct {
	net.Conn
	in *bufio.Reader // nil during the handshake, so that a stranger costs little memory

	mu      sync.Mutex // a reader of TLS may write too
	out     *bufio.Writer
	holding bool
}

// Read implements net.Conn.
func (c *batchConn) Read(b []byte) (int, error) {
	if c.in == nil {
		return c.Conn.Read(b)
	}
	return c.in.Read(b)
}

// Write implements net.Conn.
func (c *batchConn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.holding {
		return c.out.Write(b)
	}
	return c.Conn.Write(b)
}

// hold begins or ends a batch of writes.
func (c *batchConn) hold(on bool) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.holding = on
	return c.out.Flush()
}

// tlsConn is a session's connection after the handshake.
type tlsConn struct {
	*tls.Conn
	below *batchConn
}

// newTLSConn wraps a connection that was made on top of below.
func newTLSConn(conn *tls.Conn, below *batchConn) tlsConn {
	below.in, below.out = bufio.NewReaderSize(below.Conn, batchBytes), bufio.NewWriterSize(below.Conn, batchBytes)
	return tlsConn{conn, below}
}

// Write implements net.Conn. It must not be called concurrently.
func (c tlsConn) Write(b []byte) (int, error) {
	if len(b) <= recordBytes {
		return c.Conn.Write(b)
	}
	_ = c.below.hold(true) // there is nothing to flush, and an earlier error is returned again below
	n, err := c.Conn.Write(b)
	flushed := c.below.hold(false)
	if err == nil {
		err = flushed
	}
	return n, err
}

// Close closes the socket without TLS's closing alert, which would wait for a peer that has
// stopped reading. Frames have lengths, so a truncation is noticed without the alert.
func (c tlsConn) Close() error { return c.below.Close() }

// CloseWrite is like Close for the sending side.
func (c tlsConn) CloseWrite() error { return closeWrite(c.below.Conn) }
