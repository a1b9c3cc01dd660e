package listener

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func TestMain(m *testing.M) {
	long.Parallel(16)
	long.UseMemory()
	goleak.VerifyTestMain(m)
}

// testTimeout is how long a test waits for an expected result.
const testTimeout = 20 * time.Second

// node is a running listener with its installation directory. It acknowledges start-up
// messages and keep-alives, and collects events.
type node struct {
	t    testing.TB
	l    *Listener
	dir  string
	log  *check.Log
	stop func()

	events   chan string
	controls chan string
	gate     chan struct{} // if set, Submit blocks until it can receive from gate
	analysis Events        // if set, it gets the events instead
}

func (n *node) Control(from Peer, text []byte) {
	if string(text) == "panic" {
		panic("a mistake")
	}
	n.controls <- from.ID + " " + string(text)
	if strings.HasPrefix(string(text), "agent startup ") || strings.Contains(string(text), "\n") {
		if err := n.l.Reply(from, []byte("#!-agent ack ")); err != nil {
			n.t.Errorf("ack: %v", err)
		}
	}
}

func (n *node) Submit(ctx context.Context, message []byte) error {
	if n.gate != nil {
		select {
		case <-n.gate:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	n.events <- string(message)
	return nil
}

const secret = "0f1e2d3c4b5a69788796a5b4c3d2e1f000112233445566778899aabbccddeeff"

const threeKeys = "001 web-01 any " + secret + "\n002 db-01 127.0.0.0/8 " + secret + "2\n003 old-01 127.0.0.1 " + secret + "3\n"

func start(t testing.TB, keys string, configure func(*node, *Config)) *node {
	t.Helper()
	dir := t.TempDir()
	for _, sub := range []string{"etc", "queue/rids"} {
		if err := os.MkdirAll(filepath.Join(dir, sub), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	n := &node{t: t, dir: dir, log: &check.Log{}, events: make(chan string, 10000), controls: make(chan string, 10000)}
	n.writeKeys(keys)
	home, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	c := Config{
		Home: home, Address: "127.0.0.1:0", TCP: true, UDP: true, KeyWait: -1,
		Log: slog.New(slog.NewTextHandler(n.log, nil)),
	}
	if configure != nil {
		configure(n, &c)
	}
	if n.l, err = New(c); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.l.Run(ctx, n, cmp.Or[Events](n.analysis, n)) }()
	n.stop = sync.OnceFunc(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		home.Close()
	})
	t.Cleanup(n.stop)
	return n
}

func (n *node) writeKeys(text string) {
	n.t.Helper()
	path := filepath.Join(n.dir, "etc/client.keys")
	if err := os.WriteFile(path+".new", []byte(text), 0o640); err != nil {
		n.t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		n.t.Fatal(err)
	}
}

// next receives from c, and fails the test after testTimeout.
func next(t testing.TB, c <-chan string) string {
	t.Helper()
	select {
	case s := <-c:
		return s
	case <-time.After(testTimeout):
		t.Fatal("timed out waiting on a channel")
		return ""
	}
}

// client is a minimal agent for tests.
type client struct {
	t      testing.TB
	key    *envelope.Key
	id     string // agent id to send before each message; "" for none
	cipher envelope.Cipher
	count  envelope.Counter
	conn   net.Conn
	opener envelope.Opener
}

// dial connects as the agent in the given client.keys line.
func (n *node) dial(network, line string) *client {
	n.t.Helper()
	line, _, _ = strings.Cut(line, "\n")
	k, _, err := agent.ParseKey(line)
	if err != nil {
		n.t.Fatal(err)
	}
	c := &client{t: n.t, key: envelope.NewKey(k.Text, k.Name, k.Secret), id: k.Text}
	if c.conn, err = net.Dial(network, n.l.Addr().String()); err != nil {
		n.t.Fatal(err)
	}
	n.t.Cleanup(func() { c.conn.Close() })
	return c
}

func line(keys string, number int) string { return strings.Split(keys, "\n")[number-1] }

func (c *client) sealed(message string) []byte {
	c.t.Helper()
	c.count = c.count.Next()
	b, err := c.key.SealAs(nil, c.id, c.cipher, c.count, []byte(message))
	if err != nil {
		c.t.Fatal(err)
	}
	return b
}

func (c *client) isUDP() bool { return c.conn.RemoteAddr().Network() == "udp" }

func (c *client) framed(wire []byte) []byte {
	if c.isUDP() {
		return wire
	}
	return append(binary.LittleEndian.AppendUint32(nil, uint32(len(wire))), wire...)
}

func (c *client) send(message string) {
	c.t.Helper()
	c.sendWire(c.sealed(message))
}

func (c *client) sendWire(wire []byte) {
	c.t.Helper()
	if _, err := c.conn.Write(c.framed(wire)); err != nil {
		c.t.Fatal(err)
	}
}

// receive returns the next message; the error is io.EOF if the node has closed the
// connection.
func (c *client) receive() (string, error) {
	c.t.Helper()
	if err := c.conn.SetReadDeadline(time.Now().Add(testTimeout)); err != nil {
		c.t.Fatal(err)
	}
	wire := make([]byte, envelope.MaxSize)
	if c.isUDP() {
		size, err := c.conn.Read(wire)
		if err != nil {
			c.t.Fatal(err)
		}
		wire = wire[:size]
	} else {
		var size [4]byte
		if _, err := io.ReadFull(c.conn, size[:]); err != nil {
			if errors.Is(err, os.ErrDeadlineExceeded) {
				c.t.Fatal("the connection stays open and silent")
			}
			return "", io.EOF
		}
		wire = wire[:binary.LittleEndian.Uint32(size[:])]
		if _, err := io.ReadFull(c.conn, wire); err != nil {
			return "", err
		}
	}
	if string(wire) == envelope.Pong {
		return envelope.Pong, nil
	}
	m, err := c.opener.Open(c.key, wire)
	if err == nil && m.Cipher != c.cipher {
		err = fmt.Errorf("answered with %v", m.Cipher)
	}
	return string(m.Text), err
}

func (c *client) expect(want string) {
	c.t.Helper()
	if got, err := c.receive(); err != nil || got != want {
		c.t.Fatalf("got %q, %v, want %q", got, err, want)
	}
}

func (c *client) expectClosed() {
	c.t.Helper()
	if got, err := c.receive(); !errors.Is(err, io.EOF) {
		c.t.Fatalf("got %q, %v, want the end of the connection", got, err)
	}
}

func (c *client) startUp() {
	c.t.Helper()
	c.send(`#!-agent startup {"version":"v4.7.5"}`)
	c.expect("#!-agent ack ")
}

func TestListener_TalksToAgents(t *testing.T) {
	for _, network := range []string{"tcp", "udp"} {
		for number := 1; number <= 3; number++ {
			for _, cipher := range []envelope.Cipher{envelope.AES, envelope.Blowfish} {
				t.Run(fmt.Sprintf("%s/%d/%v", network, number, cipher), func(t *testing.T) {
					n := start(t, threeKeys, nil)
					c := n.dial(network, line(threeKeys, number))
					c.cipher = cipher
					if number == 3 {
						c.id = "" // send no id: the listener identifies this agent by its IP address
					}
					c.startUp()
					if got := next(t, n.controls); !strings.HasSuffix(got, ` agent startup {"version":"v4.7.5"}`) {
						t.Errorf("control message %q", got)
					}
					c.send("1:/var/log/syslog:text")
					want := []string{"", "[001] (web-01) any", "[002] (db-01) 127.0.0.0", "[003] (old-01) 127.0.0.1"}[number]
					if got := next(t, n.events); got != "1:"+want+"->/var/log/syslog:text" {
						t.Errorf("event %q", got)
					}
					if err := n.l.Send(fmt.Sprintf("00%d", number), []byte("#!-execd x")); err != nil {
						t.Fatal(err)
					}
					c.expect("#!-execd x")
				})
			}
		}
	}
}

func keyOf(t testing.TB, keys, id string) *envelope.Key {
	t.Helper()
	for l := range strings.Lines(keys) {
		if k, _, err := agent.ParseKey(strings.TrimSpace(l)); err == nil && k.Text == id {
			return envelope.NewKey(k.Text, k.Name, k.Secret)
		}
	}
	t.Fatalf("no key of %s", id)
	return nil
}

func keyLine(t testing.TB, line string) agent.Key {
	t.Helper()
	k, _, err := agent.ParseKey(line)
	if err != nil {
		t.Fatal(err)
	}
	return k
}

// readIfAny returns the content of a file in the node's directory, or "" if it can't be
// read.
func (n *node) readIfAny(path string) string {
	b, _ := os.ReadFile(filepath.Join(n.dir, path))
	return string(b)
}

// read returns the content of a file in the node's directory.
func (n *node) read(path string) string {
	n.t.Helper()
	b, err := os.ReadFile(filepath.Join(n.dir, path))
	if err != nil {
		n.t.Error(err)
	}
	return string(b)
}
