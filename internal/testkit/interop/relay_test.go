//go:build interop

package interop

import (
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
)

// relay forwards an agent's TCP connections to a node, as a load balancer does.
type relay struct {
	port    int
	discard atomic.Bool // while set, the agent's data is read and thrown away
	running sync.WaitGroup

	mu     sync.Mutex
	target int // the node's port
	conns  []net.Conn
}

// newRelay starts a relay on a loopback port that forwards to n until the test ends.
func newRelay(t *testing.T, n *node) *relay {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	r := &relay{port: l.Addr().(*net.TCPAddr).Port, target: n.agentPort}
	var accepting sync.WaitGroup
	accepting.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			r.forward(conn)
		}
	})
	t.Cleanup(func() {
		l.Close()
		accepting.Wait()
		r.moveTo(n)
		r.running.Wait()
	})
	return r
}

func (r *relay) forward(agent net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	manager, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", r.target))
	if err != nil {
		agent.Close()
		return
	}
	r.conns = append(r.conns, agent, manager)
	r.running.Go(func() {
		_, _ = io.Copy(agent, manager)
		agent.Close()
	})
	r.running.Go(func() {
		_, _ = io.Copy(lossyWriter{manager, &r.discard}, agent)
		manager.Close()
	})
}

// moveTo cuts all connections, and forwards new ones to n without loss.
func (r *relay) moveTo(n *node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, conn := range r.conns {
		conn.Close()
	}
	r.conns, r.target = nil, n.agentPort
	r.discard.Store(false)
}

// lossyWriter is a writer that discards its data while a flag is set.
type lossyWriter struct {
	to      io.Writer
	discard *atomic.Bool
}

func (w lossyWriter) Write(p []byte) (int, error) {
	if w.discard.Load() {
		return len(p), nil
	}
	return w.to.Write(p)
}
