package httpapi

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/api/access/auth"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

// fairShare is the number of connections that an address may have before its connections
// are the first to be evicted.
const fairShare = 16

// connections is the table of open connections. A connection is protected from eviction
// only while it runs an operation, so refused or incomplete requests can't keep a slot
// occupied.
type connections struct {
	share   *descriptors.Share
	table   admit.Conns[*connection]
	metrics *status.Registry

	mu     sync.Mutex
	byPeer map[netip.Addr]int
}

func newConnections(share *descriptors.Share, metrics *status.Registry) *connections {
	t := &connections{share: share, metrics: metrics, byPeer: map[netip.Addr]int{}}
	t.table.OnLen = func(n int) { metrics.Set(openConnections, float64(n)) }
	return t
}

// add registers a new connection, evicting an idle one if necessary. It returns nil if all
// connections are busy.
func (t *connections) add(raw net.Conn) *connection {
	from, _ := netip.ParseAddrPort(raw.RemoteAddr().String()) // always valid for TCP
	c := &connection{Conn: raw, table: t, address: from.Addr().Unmap().WithZone("")}
	for !t.table.Add(c, t.share.Limit()) {
		t.share.Refused(c.address.String())
		victim, ok := t.evict()
		if !ok {
			t.metrics.Inc(droppedConnections, "refused")
			return nil
		}
		t.metrics.Inc(droppedConnections, "evicted")
		_ = victim.Close() // the error doesn't matter for an evicted connection
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.countLocked(c, 1)
	return c
}

// evict chooses the idle connection to close. It prefers connections from an address with
// many connections, and then connections that have shown no valid credentials.
func (t *connections) evict() (*connection, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, eligible := range []func(*connection, time.Time) bool{
		func(c *connection, _ time.Time) bool {
			return !c.trusted.Load() && t.byPeer[auth.ClientOf(c.address)] > fairShare
		},
		func(c *connection, _ time.Time) bool {
			return t.byPeer[auth.ClientOf(c.address)] > max(t.share.Limit()/2, fairShare)
		},
		func(c *connection, _ time.Time) bool { return !c.trusted.Load() },
		nil,
	} {
		if victim, ok := t.table.Evict(eligible); ok {
			return victim, true
		}
	}
	return nil, false
}

// move changes c's address from the load balancer's to the real client's, and updates the
// counts per address.
func (t *connections) move(c *connection, to netip.Addr) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !c.closed {
		t.countLocked(c, -1)
		c.address = to
		t.countLocked(c, 1)
	}
}

func (t *connections) countLocked(c *connection, delta int) {
	peer := auth.ClientOf(c.address)
	if t.byPeer[peer] += delta; t.byPeer[peer] == 0 {
		delete(t.byPeer, peer)
	}
}

func (t *connections) closeAll() {
	for _, c := range t.table.All() {
		_ = c.Close() // the server is stopping
	}
}

// connection is a client's TCP connection.
type connection struct {
	net.Conn
	table   *connections
	gate    *realip.Gate // nil after the first Read
	address netip.Addr   // client address; the first Read may change it while holding table.mu
	closed  bool         // guarded by table.mu
	trusted atomic.Bool  // a request on it had valid credentials
	running atomic.Int32 // number of running requests on this connection

	mu         sync.Mutex
	operations int // number of running operations
}

// begin protects c from eviction until the matching call of end.
func (c *connection) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.operations++
	if c.operations == 1 {
		c.table.table.MarkBusy(c)
	}
}

func (c *connection) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.operations--
	if c.operations == 0 {
		c.table.table.MarkIdle(c)
	}
}

// Read consumes a PROXY header before the first data. It runs on the connection's own
// goroutine, under the deadline for a handshake.
func (c *connection) Read(p []byte) (int, error) {
	if gate := c.gate; gate != nil {
		c.gate = nil
		client, err := gate.Client(c.Conn.(*net.TCPConn))
		if err != nil {
			return 0, io.EOF // the proxy gate has already logged why it refused the connection
		}
		c.table.move(c, client.Addr().WithZone(""))
	}
	return c.Conn.Read(p)
}

// RemoteAddr returns the client's address, for the log lines of net/http.
func (c *connection) RemoteAddr() net.Addr {
	c.table.mu.Lock()
	defer c.table.mu.Unlock()
	return &net.TCPAddr{IP: c.address.AsSlice()}
}

// Write closes the connection if it fails. Otherwise TLS would wait five more seconds to
// send its close_notify alert to a client that doesn't read, while the handler still holds
// its answer.
func (c *connection) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if err != nil {
		_ = c.Close() // return the write error, not this one
	}
	return n, err
}

// Close closes the connection and removes it from the table.
func (c *connection) Close() error {
	t := c.table
	t.table.Remove(c)
	t.mu.Lock()
	if !c.closed {
		c.closed = true
		t.countLocked(c, -1)
	}
	t.mu.Unlock()
	return c.Conn.Close()
}

// admitting is a listener that registers each accepted connection in the connection table.
type admitting struct {
	net.Listener
	conns *connections
	gate  *realip.Gate
}

// Accept returns the next connection that the connection table admits. It closes rejected
// connections.
func (l *admitting) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			return nil, err // unwrapped, because net/http checks the error's type
		}
		if c := l.conns.add(raw); c != nil {
			c.gate = l.gate
			return c, nil
		}
		_ = raw.Close() // nothing was written
	}
}

type connectionKey struct{}

func withConnection(ctx context.Context, c net.Conn) context.Context {
	if secure, ok := c.(*tls.Conn); ok {
		c = secure.NetConn()
	}
	return context.WithValue(ctx, connectionKey{}, c)
}

func connectionOf(ctx context.Context) *connection {
	c, _ := ctx.Value(connectionKey{}).(*connection) // withConnection has always stored one
	return c
}
