package system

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

	"testudo/internal/lab/fleet"
)

// proxy is a TCP proxy between a worker and its master that can cut or stall
// connections.
type proxy struct {
	listener net.Listener
	serving  sync.WaitGroup

	mu     sync.Mutex
	target string
	closed bool // refuse new connections
	conns  map[net.Conn]bool
	held   chan struct{} // if not nil, forwarding blocks until this is closed
}

func newProxy(t *testing.T) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0") //nolint:noctx // returns immediately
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
func (p *proxy) route(n *fleet.Node) error {
	p.mu.Lock()
	p.target = fmt.Sprintf("127.0.0.1:%d", n.Port)
	p.mu.Unlock()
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

func (p *proxy) add(conns ...net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range conns {
		p.conns[c] = true
	}
	return !p.closed
}

// forward copies bytes in one direction until either connection ends.
func (p *proxy) forward(to, from net.Conn) {
	defer from.Close()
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
