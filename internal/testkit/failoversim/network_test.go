package failoversim

import (
	"context"
	"net"
	"sync"
	"syscall"
	"time"

	"testudo/internal/cluster/election/replica"
	"testudo/internal/testkit/memnet"
)

// gate blocks the callers of pass while at least one fault keeps it shut.
type gate struct {
	mu     sync.Mutex
	holds  int
	opened chan struct{}
}

// shut shuts the gate until release is called.
func (g *gate) shut() (release func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holds++
	if g.holds == 1 {
		g.opened = make(chan struct{})
	}
	return func() {
		g.mu.Lock()
		defer g.mu.Unlock()
		g.holds--
		if g.holds == 0 {
			close(g.opened)
			g.opened = nil
		}
	}
}

// pass waits until the gate is open or ctx ends.
func (g *gate) pass(ctx context.Context) {
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()
	if opened != nil {
		select {
		case <-opened:
		case <-ctx.Done():
		}
	}
}

// link carries data in one direction between two nodes. As with TCP, a link that is cut
// loses nothing: it delivers old data late, unless the connection is reset first.
type link struct {
	cut gate

	mu      sync.Mutex
	latency time.Duration
}

func (l *link) addLatency(d time.Duration) (total time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.latency += d
	return l.latency
}

// travel waits for the link's latency, and then for as long as the link is cut. It returns
// early if ctx ends.
func (l *link) travel(ctx context.Context) {
	if latency := l.addLatency(0); latency > 0 {
		select {
		case <-time.After(latency):
		case <-ctx.Done():
		}
	}
	l.cut.pass(ctx)
}

// network connects each pair of nodes with two links, one for each direction.
type network struct {
	hosts   *memnet.Network
	links   map[[2]string]*link // by sender and receiver
	buffers sync.Pool
	pumps   sync.WaitGroup

	mu    sync.Mutex
	epoch context.Context // ends when all connections are reset
	end   context.CancelFunc
	leads map[string]string // the host to which each address leads
	names map[string]string // the name of the node on each host
}

func newNetwork(names []string, latency time.Duration) *network {
	n := &network{hosts: memnet.New(), links: map[[2]string]*link{}, leads: map[string]string{}, names: map[string]string{}}
	n.buffers.New = func() any { return new([32 << 10]byte) }
	for _, from := range names {
		n.leads[addressOf(from)] = from
		for _, to := range names {
			n.links[[2]string{from, to}] = &link{latency: latency}
		}
	}
	n.epoch, n.end = context.WithCancel(context.Background())
	return n
}

func (n *network) link(from, to string) *link { return n.links[[2]string{from, to}] }

// point makes an address lead to a host, or nowhere if host is empty.
func (n *network) point(address, host string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.leads[address] = host
}

// occupy records which node runs on a host.
func (n *network) occupy(host, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.names[host] = name
}

// resolve returns the host to which an address leads, and the name of its node.
func (n *network) resolve(address string) (host, name string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.leads[address], n.names[n.leads[address]]
}

// reset closes all connections, and drops the data in flight.
func (n *network) reset() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.end()
	n.epoch, n.end = context.WithCancel(context.Background())
}

// join copies data in both directions between a and b, through the simulated links between
// the nodes from and to.
func (n *network) join(a, b net.Conn, from, to string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	ctx, hangUp := context.WithCancel(n.epoch)
	context.AfterFunc(ctx, func() { _, _ = a.Close(), b.Close() })
	pump := func(dst, src net.Conn, l *link) {
		defer hangUp()
		buffer := n.buffers.Get().(*[32 << 10]byte)
		defer n.buffers.Put(buffer)
		for {
			size, err := src.Read(buffer[:])
			l.travel(ctx)
			if err != nil || ctx.Err() != nil {
				return
			}
			// Ignore a write error and keep going. If the receiver has closed, the opposite
			// direction must still deliver the data that it sent before.
			_, _ = dst.Write(buffer[:size])
		}
	}
	n.pumps.Go(func() { pump(b, a, n.link(from, to)) })
	n.pumps.Go(func() { pump(a, b, n.link(to, from)) })
}

var ports = map[string]string{replica.ProtocolRaft: ":1", replica.ProtocolControl: ":2", replica.ProtocolContents: ":3", protocolCluster: ":4"}

func addressOf(name string) string { return name + ":1516" }

// port implements replica.Network for one process. Closing it closes all of the process's
// sockets, as the kernel does after a kill.
type port struct {
	network *network
	name    string

	mu      sync.Mutex
	sockets []func() error // the Close method of each socket
	closed  bool
}

func (p *port) own(closeSocket func() error) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		_ = closeSocket()
		return net.ErrClosed
	}
	p.sockets = append(p.sockets, closeSocket)
	return nil
}

func (p *port) close() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, closeSocket := range p.sockets {
		_ = closeSocket() // ignore the error: most sockets are already closed
	}
	p.sockets, p.closed = nil, true
}

func (p *port) Listen(protocol string) net.Listener {
	l, err := p.network.hosts.Listen(p.name + ports[protocol])
	if err != nil {
		panic(err) // can't happen: the node's previous process has released the address
	}
	_ = p.own(l.Close) // ignore the error: if the port is closed, Accept reports that
	return ownedListener{l, p}
}

type ownedListener struct {
	net.Listener
	port *port
}

func (l ownedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return conn, l.port.own(conn.Close)
}

func (p *port) Dial(ctx context.Context, address, protocol string) (net.Conn, error) {
	host, name := p.network.resolve(address)
	if host == "" {
		return nil, syscall.EHOSTUNREACH
	}
	conn, err := p.dialHost(ctx, host, protocol)
	return namedConn{conn, name}, err
}

type namedConn struct {
	net.Conn
	peer string
}

func (*port) PeerName(conn net.Conn) string { return conn.(namedConn).peer }

func (p *port) dialHost(ctx context.Context, to, protocol string) (net.Conn, error) {
	p.network.link(p.name, to).travel(ctx)
	p.network.link(to, p.name).travel(ctx)
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	remote, err := p.network.hosts.Host(p.name).DialContext(ctx, "tcp", to+ports[protocol])
	if err != nil {
		return nil, err
	}
	conn, local := memnet.Pipe()
	p.network.join(local, remote, p.name, to)
	return conn, p.own(conn.Close)
}
