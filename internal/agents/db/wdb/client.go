package wdb

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/unixsock"
)

// ErrRequestTooLong is returned when a request is longer than MaxRequest.
var ErrRequestTooLong = errors.New("request too long for the database socket")

// ClientOptions configures a Client. A field that is zero gets its default.
type ClientOptions struct {
	Connections int           // size of the connection pool; default 4
	Timeout     time.Duration // timeout of one request; default 30 s
}

// Client sends requests to a database socket over a small pool of connections. It
// connects on demand and replaces broken connections. It is safe for concurrent use.
type Client struct {
	path    string
	timeout time.Duration
	slots   chan *Conn // the pool; a nil entry is not connected yet
	closed  chan struct{}
	closing sync.Once
}

// Dial returns a client for the socket at path. It doesn't connect until the first
// request, so the server may start later.
func Dial(path string, o ClientOptions) *Client {
	if o.Connections == 0 {
		o.Connections = 4
	}
	if o.Timeout == 0 {
		o.Timeout = 30 * time.Second
	}
	c := &Client{
		path: path, timeout: o.Timeout, slots: make(chan *Conn, o.Connections),
		closed: make(chan struct{}),
	}
	for range o.Connections {
		c.slots <- nil
	}
	return c
}

// Close waits for running requests and closes all connections.
func (c *Client) Close() error {
	var errs []error
	c.closing.Do(func() {
		close(c.closed)
		for range cap(c.slots) {
			if conn := <-c.slots; conn != nil {
				errs = append(errs, conn.Close())
			}
		}
	})
	return errors.Join(errs...)
}

// Call sends a request and returns the reply, split into its first word and the rest.
// It may return an *errcode.Error with one of these codes (docs/reference/errors.md):
//   - 2003: the reply is "err TEXT"; TEXT is the error's extra message
//   - 2005: the database is unreachable
//   - 2007: the connection failed or the reply is malformed
//   - 2009: the reply was truncated
func (c *Client) Call(ctx context.Context, request string) (Status, []byte, error) {
	if len(request) > requestBytes {
		return "", nil, fmt.Errorf("%w: %d bytes, limit %d", ErrRequestTooLong, len(request), requestBytes)
	}
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	text, err := c.exchange(ctx, request)
	if err != nil {
		return "", nil, err
	}
	if len(text) >= replyBytes {
		return "", nil, errcode.New(errcode.DatabaseTooLarge, nil)
	}
	status, payload := parseReply(text)
	switch status {
	case StatusError:
		return status, payload, errcode.New(errcode.DatabaseRefused, string(payload))
	case StatusOK, StatusMore, StatusIgnored:
		return status, payload, nil
	}
	return "", nil, errcode.New(errcode.DatabaseRead, fmt.Sprintf("not a reply: %.32q", text))
}

// Query sends a request and returns the whole reply, including its first word. Errors
// are the same as for Call.
func (c *Client) Query(ctx context.Context, request string) (answer string, err error) {
	status, payload, err := c.Call(ctx, request)
	if err != nil {
		return "", err
	}
	return string(status) + " " + string(payload), nil
}

func (c *Client) exchange(ctx context.Context, request string) ([]byte, error) {
	var conn *Conn
	select {
	case <-c.closed:
		return nil, unixsock.ErrClosed
	default:
	}
	select {
	case conn = <-c.slots:
	case <-c.closed:
		return nil, unixsock.ErrClosed
	case <-ctx.Done():
		return nil, errcode.Wrap(errcode.DatabaseRead, "all connections are busy", context.Cause(ctx))
	}
	defer func() { c.slots <- conn }()
	for {
		kept := conn != nil && conn.client.Usable()
		if !kept {
			fresh, err := connect(ctx, c.path)
			if err != nil {
				conn = nil
				return nil, errcode.Wrap(errcode.DatabaseUnreachable, c.path, err)
			}
			conn = fresh
		}
		text, err := conn.client.Call(ctx, []byte(request))
		if err == nil {
			return text, nil
		}
		conn.Close()
		conn = nil
		// A pooled connection may be dead because the server has restarted. If the
		// request wasn't sent, retry on a new connection.
		if _, unsent := errors.AsType[*unixsock.UnsentError](err); unsent && kept {
			continue
		}
		return nil, errcode.Wrap(errcode.DatabaseRead, nil, err)
	}
}

// run sends a request and discards the reply's payload.
func (c *Client) run(ctx context.Context, request string) error {
	_, _, err := c.Call(ctx, request)
	return err
}

// Refusal extracts TEXT from the error that a Client returns for an "err TEXT" reply.
// ok is false for any other error.
func Refusal(err error) (text string, ok bool) {
	e, is := errors.AsType[*errcode.Error](err)
	if !is || e.Code != errcode.DatabaseRefused {
		return "", false
	}
	text, ok = e.Extra.(string)
	return text, ok
}
