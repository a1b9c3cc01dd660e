package faults

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"testudo/internal/lab/localcluster"
)

// proxy is a TCP proxy between a worker and its master that can cut or stall
// connections.
type proxy struct {
	listener net.Listener
	serving  sync.WaitGroup

	mu     sync.Mutex
	target string
	closed bool                // refuse new connections
	blocks func(net.Conn) bool // if not nil, it selects connections to refuse
	conns  map[net.Conn]bool
	held   chan struct{} // if not nil, forwarding blocks until this is closed
}

func newProxy(t *testing.T) *proxy { return newProxyAt(t, "127.0.0.1:0") }

func newProxyAt(t *testing.T, address string) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", address) //nolint:noctx // returns immediately
	if err != nil {
		t.Fatal(err)
	}
	p := &proxy{listener: l, conns: map[net.Conn]bool{}}
	p.serving.Go(p.serve)
	t.Cleanup(func() {
		if err := l.Close(); err != nil {
			t.Error(err)
		}
		p.hold(false)
		p.cut(true)
		p.serving.Wait()
	})
	return p
}

// route configures a worker to connect to its master through the proxy. Call it before
// the worker starts.
func (p *proxy) route(n *localcluster.Node) error {
	p.leadTo(fmt.Sprintf("127.0.0.1:%d", n.Port))
	path := filepath.Join(n.Home, "etc/ossec.conf")
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	port := func(of int) string { return fmt.Sprintf("<port>%d</port>", of) }
	changed := strings.Replace(string(content), port(n.Port), port(p.listener.Addr().(*net.TCPAddr).Port), 1)
	if changed == string(content) {
		return fmt.Errorf("%s does not name the master's port", path)
	}
	return os.WriteFile(path, []byte(changed), 0o640)
}

// leadTo sets the target of new connections.
func (p *proxy) leadTo(target string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.target = target
}

// block closes the connections that blocks selects, and refuses new ones of that kind.
func (p *proxy) block(blocks func(net.Conn) bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.blocks = blocks
	for c := range p.conns {
		if blocks != nil && blocks(c) {
			c.Close()
		}
	}
}

func (p *proxy) serve() {
	for {
		conn, err := p.listener.Accept()
		if err != nil {
			return
		}
		p.mu.Lock()
		target := p.target
		p.mu.Unlock()
		master, err := net.Dial("tcp", target) //nolint:noctx // loopback
		if err != nil {
			conn.Close()
			continue
		}
		if !p.add(conn, master) {
			conn.Close()
			master.Close()
			continue
		}
		p.serving.Go(func() { p.forward(master, conn) })
		p.serving.Go(func() { p.forward(conn, master) })
	}
}

func (p *proxy) add(client, server net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed || p.blocks != nil && p.blocks(client) {
		return false
	}
	p.conns[client], p.conns[server] = true, true
	return true
}

func (p *proxy) remove(c net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
	c.Close()
}

// forward copies bytes in one direction until either connection ends.
func (p *proxy) forward(to, from net.Conn) {
	defer p.remove(from)
	defer to.Close()
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		p.mu.Lock()
		held := p.held
		p.mu.Unlock()
		if held != nil {
			<-held
		}
		if _, writeErr := to.Write(buffer[:n]); writeErr != nil || err != nil {
			return
		}
	}
}

// cut resets all connections. If closed is true, new ones are refused until the next
// call.
func (p *proxy) cut(closed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.closed = closed
	for c := range p.conns {
		if tcp, ok := c.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0) // close with a TCP reset, so that data in flight is lost
		}
		if err := c.Close(); err != nil && !errors.Is(err, net.ErrClosed) && !errors.Is(err, io.EOF) {
			continue // ignore the error: the connection is being dropped anyway
		}
	}
	clear(p.conns)
}

// hold stalls or resumes forwarding, without closing any connection.
func (p *proxy) hold(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.held != nil {
		close(p.held)
		p.held = nil
	}
	if on {
		p.held = make(chan struct{})
	}
}
