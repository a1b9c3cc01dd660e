// Package memnet is an in-memory network for tests. Its listeners and connections
// behave like TCP, with bounded buffers and deadlines, but use no sockets. It blocks
// only on condition variables and channels, so it works inside a testing/synctest
// bubble if the Network is created there.
//
//	network := memnet.New()
//	listener, err := network.Host("10.0.0.1").Listen("tcp", ":1516")
//	conn, err := network.Host("10.0.0.2").DialContext(ctx, "tcp", "10.0.0.1:1516")
package memnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"syscall"
)

const (
	// BufferSize is how many bytes a connection buffers in each direction before writes
	// block.
	BufferSize = 256 << 10
	// backlog is how many connections may wait to be accepted before dials block.
	backlog = 128
	// firstPort is the start of the ephemeral port range.
	firstPort = 32768
)

// ErrInUse is returned by Listen if the address already has a listener.
var ErrInUse = syscall.EADDRINUSE

// Network is a set of hosts that can reach each other. Any name is a valid host. It is
// safe for concurrent use.
type Network struct {
	mu        sync.Mutex
	listeners map[Addr]*listener
	lastPort  int
}

// New returns an empty network.
func New() *Network {
	return &Network{listeners: make(map[Addr]*listener), lastPort: firstPort - 1}
}

// Host is a named machine in a Network. It can listen and dial.
type Host struct {
	network *Network
	name    string
}

// Host returns the host with the given name, which may be an IP address without
// brackets.
func (n *Network) Host(name string) *Host { return &Host{n, name} }

// Listen listens on HOST:PORT. A listener on "0.0.0.0" or "::" accepts connections for
// every host that has no listener of its own on that port.
func (n *Network) Listen(address string) (net.Listener, error) {
	return n.Host("0.0.0.0").Listen("mem", address)
}

// Dial dials from a host called "client".
func (n *Network) Dial(ctx context.Context, address string) (net.Conn, error) {
	return n.Host("client").DialContext(ctx, "mem", address)
}

// Addr is the address of one end of a connection.
type Addr struct {
	Host string
	Port int
}

// Network implements net.Addr.
func (Addr) Network() string { return "mem" }

// String returns HOST:PORT, with brackets around an IPv6 address.
func (a Addr) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

func parse(address string) (Addr, error) {
	host, digits, err := net.SplitHostPort(address)
	if err != nil {
		return Addr{}, err
	}
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return Addr{}, &net.AddrError{Err: "invalid port", Addr: address}
	}
	return Addr{host, int(port)}, nil
}

// Listen listens on HOST:PORT. An empty HOST means this host, and PORT 0 picks a free
// port. The first argument, the network name, is ignored.
func (h *Host) Listen(_, address string) (net.Listener, error) {
	addr, err := parse(address)
	if err != nil {
		return nil, &net.OpError{Op: "listen", Net: "mem", Err: err}
	}
	if addr.Host == "" {
		addr.Host = h.name
	}
	n := h.network
	n.mu.Lock()
	defer n.mu.Unlock()
	if addr.Port == 0 {
		addr.Port = n.freePortLocked()
	}
	if n.listeners[addr] != nil {
		return nil, &net.OpError{Op: "listen", Net: "mem", Addr: addr, Err: os.NewSyscallError("bind", ErrInUse)}
	}
	l := &listener{network: n, addr: addr, waiting: make(chan *Conn, backlog), done: make(chan struct{})}
	n.listeners[addr] = l
	return l, nil
}

// freePortLocked returns the next ephemeral port, wrapping around after 65535.
func (n *Network) freePortLocked() int {
	n.lastPort++
	if n.lastPort > 65535 {
		n.lastPort = firstPort
	}
	return n.lastPort
}

// DialContext connects to HOST:PORT. It fails with ECONNREFUSED if there is no
// listener, and blocks while the listener's backlog is full. The network name is
// ignored.
func (h *Host) DialContext(ctx context.Context, _, address string) (net.Conn, error) {
	addr, err := parse(address)
	fail := func(err error) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "mem", Addr: addr, Err: err}
	}
	if err != nil {
		return fail(err)
	}
	if err := ctx.Err(); err != nil {
		return fail(err)
	}
	l, from := h.network.find(addr, h.name)
	if l == nil {
		return fail(os.NewSyscallError("connect", syscall.ECONNREFUSED))
	}
	clientEnd, serverEnd := pair(from, addr)
	select {
	case l.waiting <- serverEnd:
	case <-l.done:
		return fail(os.NewSyscallError("connect", syscall.ECONNREFUSED))
	case <-ctx.Done():
		return fail(ctx.Err())
	}
	if l.closed() { // Close may have drained the backlog before this connection was queued
		serverEnd.reset()
	}
	return clientEnd, nil
}

// find returns the listener for addr, or nil, and a source address for the dialling
// host.
func (n *Network) find(addr Addr, from string) (*listener, Addr) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, host := range []string{addr.Host, "0.0.0.0", "::"} {
		if l := n.listeners[Addr{host, addr.Port}]; l != nil {
			return l, Addr{from, n.freePortLocked()}
		}
	}
	return nil, Addr{}
}

// Pipe returns the two ends of a connection that belongs to no Network.
func Pipe() (client, server *Conn) {
	return pair(Addr{"client", firstPort}, Addr{"server", 1})
}

type listener struct {
	network *Network
	addr    Addr
	waiting chan *Conn
	done    chan struct{} // closed by Close
	once    sync.Once
}

// Accept implements net.Listener.
func (l *listener) Accept() (net.Conn, error) {
	if !l.closed() {
		select {
		case c := <-l.waiting:
			return c, nil
		case <-l.done:
		}
	}
	return nil, &net.OpError{Op: "accept", Net: "mem", Addr: l.addr, Err: net.ErrClosed}
}

func (l *listener) closed() bool {
	select {
	case <-l.done:
		return true
	default:
		return false
	}
}

// Close implements net.Listener. It resets the connections that haven't been accepted
// yet.
func (l *listener) Close() error {
	err := error(&net.OpError{Op: "close", Net: "mem", Addr: l.addr, Err: net.ErrClosed})
	l.once.Do(func() {
		err = nil
		l.network.mu.Lock()
		delete(l.network.listeners, l.addr)
		l.network.mu.Unlock()
		close(l.done)
		for {
			select {
			case c := <-l.waiting:
				c.reset()
			default:
				return
			}
		}
	})
	return err
}

// Addr implements net.Listener.
func (l *listener) Addr() net.Addr { return l.addr }

// IsRefused reports whether err comes from dialling an address that has no listener.
func IsRefused(err error) bool { return errors.Is(err, syscall.ECONNREFUSED) }

// String describes the network for test failure messages.
func (n *Network) String() string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return fmt.Sprintf("network in memory with %d listeners", len(n.listeners))
}
