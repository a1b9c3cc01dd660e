package unixsock

import (
	"context"
	"errors"
	"net"
	"time"
)

// OneWayClient sends messages that get no reply, as datagrams unless Stream is set. It
// connects on demand. It isn't safe for concurrent use.
type OneWayClient struct {
	Path   string
	Stream bool // the socket is a stream; the caller frames the messages

	conn net.Conn
}

// SendDatagram connects to the socket at path, sends one datagram as
// [OneWayClient.Send] does, and disconnects.
func SendDatagram(ctx context.Context, path string, datagram []byte, timeout time.Duration) error {
	c := OneWayClient{Path: path}
	err := c.Send(ctx, datagram, timeout)
	return errors.Join(err, c.Close())
}

// Connect connects unless c is connected already. It never waits for the receiver. Call
// it before Send to tell an unreachable socket from a failed write.
func (c *OneWayClient) Connect() (err error) {
	if c.conn != nil {
		return nil
	}
	network := "unixgram"
	if c.Stream {
		network = "unix"
	}
	c.conn, err = net.Dial(network, c.Path)
	return err
}

// IsConnected reports whether c has a connection. It doesn't detect that the receiver
// has gone.
func (c *OneWayClient) IsConnected() bool { return c.conn != nil }

// Send connects if necessary and writes one message. If the socket is full, it waits until
// ctx ends, or fails with os.ErrDeadlineExceeded after timeout. A timeout of zero or less
// makes it fail at once.
//
// The connection stays open after a failed write, unless ctx has ended. To reach a receiver
// that has restarted, call Close first.
func (c *OneWayClient) Send(ctx context.Context, message []byte, timeout time.Duration) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if err := c.Connect(); err != nil {
		return err
	}
	conn := c.conn
	if err := conn.SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return err
	}
	unhook := context.AfterFunc(ctx, func() { _ = conn.Close() }) // closing the connection interrupts a blocked write
	_, err := conn.Write(message)
	if !unhook() {
		c.conn = nil
	}
	return err
}

// Close closes the connection, if there is one. A later Send connects again.
func (c *OneWayClient) Close() error {
	conn := c.conn
	if conn == nil {
		return nil
	}
	c.conn = nil
	return conn.Close()
}
