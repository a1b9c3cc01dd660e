package replica

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"sync"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/lifecycle"
)

const (
	// maxMessage is the maximum size of a request or response, not counting a snapshot that
	// follows it.
	maxMessage = ledger.MaxCommit + maxBatch + 1<<20
	// maxIdle limits the unused connections to one address.
	maxIdle = 3
	// dialTimeout is the time limit for connecting, including the TLS handshake.
	dialTimeout = 2 * time.Second
	// idleTimeout is how long a server waits for the next request.
	idleTimeout = 5 * time.Minute
	// stallTimeout is how long a server waits for more of a snapshot, or for a client to
	// take its response.
	stallTimeout = 5 * time.Second
)

// stream exchanges messages in the gob format over one connection.
type stream struct {
	conn    net.Conn
	limit   io.LimitedReader
	reader  *bufio.Reader
	encoder *gob.Encoder
	decoder *gob.Decoder
}

func newStream(conn net.Conn) *stream {
	s := &stream{conn: conn, limit: io.LimitedReader{R: conn}, encoder: gob.NewEncoder(conn)}
	s.reader = bufio.NewReader(&s.limit)
	s.decoder = gob.NewDecoder(s.reader)
	return s
}

func (s *stream) receive(message any) error {
	s.limit.N = maxMessage
	return s.decoder.Decode(message)
}

// Read reads the bytes that follow a request. The caller must know how many there are.
func (s *stream) Read(p []byte) (int, error) {
	s.limit.N = maxMessage
	if err := s.conn.SetReadDeadline(time.Now().Add(stallTimeout)); err != nil {
		return 0, err
	}
	return s.reader.Read(p)
}

// close closes the connection. It ignores the error, because unacknowledged data is sent
// again anyway.
func (s *stream) close() { _ = s.conn.Close() }

// reply is the response to a request of any protocol.
type reply interface {
	// confirms reports whether the response came from the node that belongs at address. Only then
	// is its connection reused: one that a stale name has led astray would stay wrong for ever.
	confirms(address string) bool
}

// client sends requests of one protocol, and keeps its connections for reuse.
type client struct {
	net         Network
	protocol    string
	dialTimeout time.Duration

	mu     sync.Mutex
	idle   map[string][]*stream // by address
	closed bool
}

func newClient(network Network, protocol string) *client {
	return &client{net: network, protocol: protocol, dialTimeout: dialTimeout, idle: map[string][]*stream{}}
}

// call sends a request, followed by body unless that is nil, and waits for the response.
// The request may arrive twice.
func (c *client) call(ctx context.Context, address string, request any, response reply, body io.Reader) error {
	// Try a pooled connection first, and dial anew if it fails: the peer may have
	// restarted. A request with a body can't be retried, so it always gets a new
	// connection.
	if body == nil {
		if s := c.take(address); s != nil {
			err := c.exchange(ctx, address, s, request, response, nil)
			if err == nil || ctx.Err() != nil {
				return err
			}
		}
	}
	conn, err := dial(ctx, c.net, address, c.protocol, c.dialTimeout)
	if err != nil {
		return err
	}
	return c.exchange(ctx, address, newStream(conn), request, response, body)
}

func dial(ctx context.Context, network Network, address, protocol string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	return network.Dial(ctx, address, protocol)
}

func (c *client) exchange(ctx context.Context, address string, s *stream, request any, response reply, body io.Reader) error {
	keepOpen := context.AfterFunc(ctx, s.close)
	err := s.encoder.Encode(request)
	if err == nil && body != nil {
		_, err = io.Copy(s.conn, body)
	}
	if err == nil {
		err = s.receive(response)
	}
	isReusable := keepOpen() && err == nil && body == nil && response.confirms(address)
	if isReusable && c.put(address, s) {
		return nil
	}
	s.close()
	if err == nil {
		return nil
	}
	c.dropIdle(address)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}

func (c *client) take(address string) *stream {
	c.mu.Lock()
	defer c.mu.Unlock()
	idle := c.idle[address]
	if len(idle) == 0 {
		return nil
	}
	c.idle[address] = idle[:len(idle)-1]
	return idle[len(idle)-1]
}

func (c *client) put(address string, s *stream) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed || len(c.idle[address]) >= maxIdle {
		return false
	}
	c.idle[address] = append(c.idle[address], s)
	return true
}

func (c *client) dropIdle(address string) {
	c.mu.Lock()
	idle := c.idle[address]
	delete(c.idle, address)
	c.mu.Unlock()
	for _, s := range idle {
		s.close()
	}
}

func (c *client) close() {
	c.mu.Lock()
	all := c.idle
	c.idle, c.closed = nil, true
	c.mu.Unlock()
	for _, idle := range all {
		for _, s := range idle {
			s.close()
		}
	}
}

// serve answers requests until ctx ends, then closes the listener and all connections. The
// Network limits the number of connections. answer can read any data that follows the
// request from body.
func serve[Request, Response any](ctx context.Context, listener net.Listener, answer func(ctx context.Context, request *Request, body io.Reader) Response) {
	var tasks sync.WaitGroup
	defer tasks.Wait()
	tasks.Go(func() {
		<-ctx.Done()
		_ = listener.Close() // ignore the error: Accept is unblocked either way
	})
	for {
		conn, err := listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || !lifecycle.Sleep(ctx, retryDelay) {
				return
			}
			continue
		}
		tasks.Go(func() {
			s := newStream(conn)
			defer s.close()
			defer context.AfterFunc(ctx, s.close)()
			for {
				var request Request
				if conn.SetReadDeadline(time.Now().Add(idleTimeout)) != nil || s.receive(&request) != nil {
					return
				}
				response := answer(ctx, &request, s)
				if conn.SetWriteDeadline(time.Now().Add(stallTimeout)) != nil || s.encoder.Encode(response) != nil {
					return
				}
			}
		})
	}
}
