package httpapi

import (
	"context"
	"crypto/tls"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/status"
)

const (
	// descriptorShare is the divisor of the process's limit on open files. Most
	// descriptors must remain for agents and databases.
	descriptorShare = 2
	// fairShare is the number of connections that an address may have before its
	// connections are the first to be evicted.
	fairShare = 16
)

// connections is the table of open connections. A connection is busy only while it runs an
// operation, so refused and unfinished requests can't hold a place.
type connections struct {
	limit   int
	table   admit.Conns[*connection]
	metrics *status.Registry

	mu     sync.Mutex
	byPeer map[netip.Addr]int
}

func newConnections(limit int, metrics *status.Registry) *connections {
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil {
		limit = int(min(uint64(limit), files.Cur/descriptorShare))
	}
	t := &connections{limit: limit, metrics: metrics, byPeer: map[netip.Addr]int{}}
	t.table.OnLen = func(n int) { metrics.Set(openConnections, float64(n)) }
	return t
}

// add enters a new connection, in the place of an idle one if necessary. It returns nil if
// all connections are busy.
func (t *connections) add(raw net.Conn) *connection {
	from, _ := netip.ParseAddrPort(raw.RemoteAddr().String()) // always valid for TCP
	c := &connection{Conn: raw, table: t, address: from.Addr().Unmap().WithZone("")}
	for !t.table.Add(c, t.limit) {
		victim, ok := t.evict()
		if !ok {
			t.metrics.Inc(droppedConnections, "refused")
			return nil
		}
		t.metrics.Inc(droppedConnections, "evicted")
		_ = victim.Close() // it isn't used again
	}
	t.count(c, 1)
	return c
}

// evict chooses the idle connection to give up. Connections of an address that has many go
// first, and then those that have shown no valid credentials.
func (t *connections) evict() (*connection, bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, eligible := range []func(*connection, time.Time) bool{
		func(c *connection, _ time.Time) bool {
			return !c.trusted.Load() && t.byPeer[peerOf(c.address)] > fairShare
		},
		func(c *connection, _ time.Time) bool { return t.byPeer[peerOf(c.address)] > max(t.limit/2, fairShare) },
		func(c *connection, _ time.Time) bool { return !c.trusted.Load() },
		nil,
	} {
		if victim, ok := t.table.Evict(eligible); ok {
			return victim, true
		}
	}
	return nil, false
}

func (t *connections) count(c *connection, delta int) {
	peer := peerOf(c.address)
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.byPeer[peer] += delta; t.byPeer[peer] == 0 {
		delete(t.byPeer, peer)
	}
}

func (t *connections) closeAll() {
	for _, c := range t.table.All() {
		_ = c.Close() // the server is stopping
	}
}

// peerOf returns the key under which an address is counted. One IPv6 machine usually has
// a whole /64.
func peerOf(address netip.Addr) netip.Addr {
	if !address.Is6() {
		return address
	}
	return netip.PrefixFrom(address, 64).Masked().Addr()
}

// connection is a client's TCP connection.
type connection struct {
	net.Conn
	table   *connections
	address netip.Addr
	trusted atomic.Bool  // a request on it had valid credentials
	running atomic.Int32 // all of its running requests
	closing sync.Once

	mu         sync.Mutex
	operations int // running ones
}

// begin protects c from eviction until the matching call of end.
func (c *connection) begin() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.operations++; c.operations == 1 {
		c.table.table.MarkBusy(c)
	}
}

func (c *connection) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.operations--; c.operations == 0 {
		c.table.table.MarkIdle(c)
	}
}

// Write closes the connection if it fails. Otherwise TLS would wait five more seconds to
// say goodbye to a client that doesn't read, while the handler still holds its answer.
func (c *connection) Write(p []byte) (int, error) {
	n, err := c.Conn.Write(p)
	if err != nil {
		_ = c.Close() // err says more
	}
	return n, err
}

// Close closes the connection and frees its place.
func (c *connection) Close() error {
	c.closing.Do(func() {
		c.table.table.Remove(c)
		c.table.count(c, -1)
	})
	return c.Conn.Close()
}

// admitting is a listener whose connections are in a table.
type admitting struct {
	net.Listener
	conns *connections
}

// Accept returns the next connection that gets a place in the table.
func (l *admitting) Accept() (net.Conn, error) {
	for {
		raw, err := l.Listener.Accept()
		if err != nil {
			return nil, err // not wrapped: net/http looks at its type
		}
		if c := l.conns.add(raw); c != nil {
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
