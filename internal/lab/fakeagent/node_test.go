package fakeagent

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
)

// testTimeout is how long a test waits for a message before it fails.
const testTimeout = 30 * time.Second

var testKey = agent.Key{ID: 7, Text: "007", Name: "web-01", Address: "any", Secret: agent.NewSecret("0f1e2d3c4b5a6978")}

// node is a fake node that accepts one connection at a time.
type node struct {
	t      *testing.T
	tcp    *net.TCPListener
	udp    *net.UDPConn
	remote net.Addr // the agent's UDP address

	conn *net.TCPConn
	key  *envelope.Key
	open envelope.Opener
	n    envelope.Counter
}

func newNode(t *testing.T, udp bool) *node {
	t.Helper()
	n := &node{t: t, key: envelope.NewKey(testKey.Text, testKey.Name, testKey.Secret)}
	var err error
	if udp {
		n.udp, err = net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	} else {
		n.tcp, err = net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(n.close)
	return n
}

func (n *node) close() {
	if n.udp != nil {
		_ = n.udp.Close()
		return
	}
	_ = n.tcp.Close()
	if n.conn != nil {
		_ = n.conn.Close()
	}
}

func (n *node) server() Server {
	if n.udp != nil {
		return Server{n.udp.LocalAddr().String(), true}
	}
	return Server{n.tcp.Addr().String(), false}
}

// accept accepts the next connection and acknowledges its start-up message.
func (n *node) accept() {
	n.t.Helper()
	if n.tcp != nil {
		_ = n.tcp.SetDeadline(time.Now().Add(testTimeout))
		conn, err := n.tcp.AcceptTCP()
		if err != nil {
			n.t.Fatal(err)
		}
		n.conn = conn
	}
	n.expect(`#!-agent startup {"version":"v4.7.5"}`)
	n.send("#!-agent ack ")
}

// receive returns the agent's next message, or "" if it has closed the connection.
func (n *node) receive() string {
	n.t.Helper()
	wire := make([]byte, envelope.MaxSize)
	var err error
	if n.udp != nil {
		_ = n.udp.SetReadDeadline(time.Now().Add(testTimeout))
		var size int
		size, n.remote, err = n.udp.ReadFrom(wire)
		wire = wire[:size]
	} else {
		_ = n.conn.SetReadDeadline(time.Now().Add(testTimeout))
		if _, err = io.ReadFull(n.conn, wire[:4]); errors.Is(err, io.EOF) {
			return ""
		}
		if err == nil {
			wire = wire[:binary.LittleEndian.Uint32(wire)]
			_, err = io.ReadFull(n.conn, wire)
		}
	}
	if err != nil {
		n.t.Fatalf("read from the agent: %v", err)
	}
	id, sealed, err := envelope.SplitID(wire)
	if err != nil || string(id) != testKey.Text {
		n.t.Fatalf("a message of agent %q: %v", id, err)
	}
	m, err := n.open.Open(n.key, sealed)
	if err != nil {
		n.t.Fatal(err)
	}
	return string(m.Text)
}

func (n *node) expect(want string) {
	n.t.Helper()
	if got := n.receive(); got != want {
		n.t.Fatalf("the agent says %q, want %q", got, want)
	}
}

func (n *node) send(message string) {
	n.t.Helper()
	n.n = n.n.Next()
	sealed, err := n.key.Seal(nil, envelope.AES, n.n, []byte(message))
	if err != nil {
		n.t.Fatal(err)
	}
	if n.udp != nil {
		_, err = n.udp.WriteTo(sealed, n.remote)
	} else {
		_, err = n.conn.Write(append(binary.LittleEndian.AppendUint32(nil, uint32(len(sealed))), sealed...))
	}
	if err != nil {
		n.t.Fatal(err)
	}
}

// recordingWatcher is a Watcher that records its calls.
type recordingWatcher struct {
	NopWatcher
	refused chan error
	sent    atomic.Int64
	cut     chan int // at each disconnect, receives the number of events sent so far
}

func newRecordingWatcher() *recordingWatcher {
	return &recordingWatcher{refused: make(chan error, 100), cut: make(chan int, 100)}
}

func (w *recordingWatcher) Refused(_ Server, err error) { w.refused <- err }
func (w *recordingWatcher) Sent(events int)             { w.sent.Add(int64(events)) }
func (w *recordingWatcher) Disconnected(error)          { w.cut <- int(w.sent.Load()) }

// run starts an agent with short intervals. stop shuts it down and waits for it.
func run(t *testing.T, c Config) (a *Agent, stop func()) {
	t.Helper()
	c.Key, c.RetryInterval, c.LeaveTime = testKey, time.Millisecond, 200*time.Millisecond
	a, err := New(c)
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	var task sync.WaitGroup
	task.Go(func() { a.Run(ctx) })
	stop = func() { cancel(); task.Wait() }
	t.Cleanup(stop)
	return a, stop
}
