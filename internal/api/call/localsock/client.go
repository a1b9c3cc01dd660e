package localsock

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/retry"
)

// ClientOptions sets a client's timeouts and limits. Zero values select the defaults.
type ClientOptions struct {
	ReplyTime   time.Duration // timeout for the node's immediate reply; default 20 s
	ResultTime  time.Duration // timeout for the whole call; default 200 s
	KeepAlive   time.Duration // interval between keep-alives while waiting; default 1 min
	FrameTime   time.Duration // timeout for reading or writing one frame; default 20 s
	ResultBytes int64         // maximum size of a result; default 1 GiB
}

func (o ClientOptions) withDefaults() ClientOptions {
	orDefault(&o.ReplyTime, 20*time.Second)
	orDefault(&o.ResultTime, 200*time.Second)
	orDefault(&o.KeepAlive, time.Minute)
	orDefault(&o.FrameTime, 20*time.Second)
	orDefault(&o.ResultBytes, 1<<30)
	return o
}

// Client is a connection to the local socket of a Testudo or Wazuh node. Calls run one
// at a time. If a call fails with anything but an error from the node, the connection
// is closed.
type Client struct {
	link
	o      ClientOptions
	bounds limits
	turn   chan struct{} // lock that a call holds while it uses the connection
	call   clientCall    // state of the running call
	closed atomic.Bool   // set by Close
}

// Ask dials, makes one call and closes the connection, as Wazuh's programs do.
func Ask(ctx context.Context, path string, o ClientOptions, command string, payload []byte) ([]byte, error) {
	c, err := Dial(ctx, path, o)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	return c.Call(ctx, command, payload)
}

// Dial connects to the socket at path. It returns error 3012 if no node is listening,
// 1119 if the system is out of memory, and 3009 for other failures.
func Dial(ctx context.Context, path string, o ClientOptions) (*Client, error) {
	conn, err := dial(ctx, path)
	switch {
	case err == nil:
	case errors.Is(err, os.ErrNotExist), errors.Is(err, syscall.ECONNREFUSED):
		return nil, errcode.Wrap(errcode.NotRunning, nil, err)
	case errors.Is(err, syscall.ENOMEM), errors.Is(err, syscall.ENOBUFS):
		return nil, errcode.Wrap(errcode.TemporaryUnusable, nil, err)
	default:
		return nil, errcode.Wrap(errcode.DistributedAPI, nil, err)
	}
	return newClient(conn, o), nil
}

func newClient(conn net.Conn, o ClientOptions) *Client {
	o = o.withDefaults()
	c := &Client{o: o, turn: make(chan struct{}, 1), bounds: limits{
		wire:    wire.Limits{FrameBytes: wire.Chunk, DividedMessages: 2, DividedBytes: o.ResultBytes, DividedAge: o.ResultTime},
		strings: session.Limits{Strings: 4, StringBytes: o.ResultBytes, StringAge: o.ResultTime},
		frame:   o.FrameTime, reply: o.ReplyTime,
	}}
	c.conn, c.limits = conn, &c.bounds
	c.in = takeInput(conn, c.limits)
	return c
}

// dial connects to path. It retries while the listen backlog is full, because a
// non-blocking connect to a Unix socket then fails instead of waiting.
func dial(ctx context.Context, path string) (*net.UnixConn, error) {
	addr := &net.UnixAddr{Name: path, Net: "unix"}
	backoff := retry.Policy{First: time.Millisecond, Max: 50 * time.Millisecond}.Start()
	for {
		conn, err := net.DialUnix("unix", nil, addr)
		if !errors.Is(err, syscall.EAGAIN) {
			return conn, err
		}
		if !backoff.Wait(ctx) {
			return nil, fmt.Errorf("connect to socket %s: %w", path, context.Cause(ctx))
		}
	}
}

// Close closes the connection, which fails a running call.
func (c *Client) Close() error {
	if c.closed.Swap(true) {
		return nil
	}
	err := c.conn.Close()
	select {
	case c.turn <- struct{}{}:
		c.endTurn()
	default: // a call is running, and will release the buffers when it ends
	}
	return err
}

// endTurn lets the next call run. If the client is closed, it also returns the buffers
// to the pool.
func (c *Client) endTurn() {
	if c.closed.Load() {
		c.release()
	}
	<-c.turn
}

// Call sends a request and returns its result, whether that arrives in the reply or
// later (docs/internals/local-socket.md#writing-a-client). An error from the node is a
// *session.RemoteError. Error 3020 means a timeout, 3009 a lost connection.
func (c *Client) Call(ctx context.Context, command string, payload []byte) ([]byte, error) {
	select {
	case c.turn <- struct{}{}:
	case <-ctx.Done():
		return nil, contextError(ctx, command)
	}
	defer c.endTurn()
	if c.closed.Load() {
		return nil, errcode.Wrap(errcode.DistributedAPI, nil, net.ErrClosed)
	}
	if ctx.Done() != nil { // a cancelled call would leave an unread reply, so close the connection
		defer context.AfterFunc(ctx, func() { c.Close() })()
	}
	c.call = newCall(c, command)
	result, err := c.call.run(payload)
	if err == nil {
		return result, nil
	}
	if _, ok := errors.AsType[*session.RemoteError](err); ok {
		return nil, err
	}
	c.Close()
	if ctx.Err() != nil {
		return nil, contextError(ctx, command)
	}
	if _, ok := errors.AsType[*errcode.Error](err); ok {
		return nil, err
	}
	return nil, errcode.Wrap(errcode.DistributedAPI, nil, err)
}

// contextError returns the error for a call whose context has ended.
func contextError(ctx context.Context, command string) error {
	if cause := context.Cause(ctx); !errors.Is(cause, context.DeadlineExceeded) {
		return fmt.Errorf("%s: %w", command, cause)
	}
	return errcode.Wrap(errcode.RequestTimeout, command, ctx.Err())
}
