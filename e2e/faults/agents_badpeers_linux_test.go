package faults

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

// connectWatcher closes its channel when an agent first connects.
type connectWatcher struct {
	fakeagent.NopWatcher
	once      sync.Once
	connected chan struct{}
}

func (a *connectWatcher) Connected(fakeagent.Server, time.Duration) {
	a.once.Do(func() { close(a.connected) })
}

// An agent that has enrolled at one node can connect to another one immediately.
func TestLine_KeyIsKnownEverywhere(t *testing.T) {
	t.Parallel()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 2})
	master, w1, w2 := f.Master(), f.Workers()[0], f.Workers()[1]
	for _, route := range [][2]*localcluster.Node{{master, w1}, {w1, w2}, {w1, master}} {
		a := &connectWatcher{connected: make(chan struct{})}
		began := time.Now()
		agent, err := fakeagent.New(fakeagent.Config{
			Key: e2e.NewKeys(t, route[0], 1)[0], Servers: []fakeagent.Server{{Address: agentAddress(route[1])}}, Watcher: a,
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, leave := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { agent.Run(ctx) })
		select {
		case <-a.connected:
			t.Logf("enrolled at %s and connected to %s in %v", route[0].Name, route[1].Name, time.Since(began))
		case <-time.After(time.Minute):
			t.Errorf("enrolled at %s, not let in at %s", route[0].Name, route[1].Name)
		}
		leave()
		running.Wait()
	}
}

// badPeers opens connections to the agent port that misbehave.
type badPeers struct {
	t       *testing.T
	address string
	key     agent.Key // valid agent key, for messages that must decrypt
	tasks   sync.WaitGroup
}

// frame returns an encrypted agent message with its TCP length prefix.
func (c *badPeers) frame(count uint32, secret agent.Secret, message string) []byte {
	key := envelope.NewKey(c.key.Text, c.key.Name, secret)
	wire, err := key.SealAs(make([]byte, 4), c.key.Text, envelope.AES, envelope.Counter{Global: 1, Local: count}, []byte(message))
	if err != nil {
		c.t.Error(err)
	}
	binary.LittleEndian.PutUint32(wire, uint32(len(wire)-4))
	return wire
}

// send writes pieces to a new connection and leaves it open.
func (c *badPeers) send(pieces ...[]byte) net.Conn {
	conn, err := net.Dial("tcp", c.address) //nolint:noctx // loopback
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(func() { conn.Close() })
	for _, piece := range pieces {
		if _, err := conn.Write(piece); err != nil {
			break // the node has closed the connection
		}
	}
	return conn
}

// sendExpectClose is like send, but fails the test unless the node closes the
// connection.
func (c *badPeers) sendExpectClose(who string, pieces ...[]byte) {
	conn := c.send(pieces...)
	c.tasks.Go(func() {
		_ = conn.SetReadDeadline(time.Now().Add(time.Minute))
		if _, err := io.Copy(io.Discard, conn); os.IsTimeout(err) {
			c.t.Errorf("%s: the node doesn't close the connection", who)
		}
	})
}

// A node keeps serving its agents while other peers stay silent or send garbage, single
// bytes, replayed messages or messages with a wrong key. The log stays short.
func TestLine_MisbehavingPeers(t *testing.T) {
	t.Parallel()
	visits := long.Pick(100, 1000)
	if testing.Short() {
		visits = 100
	}
	f := e2e.StartCluster(t, localcluster.Options{Prepare: func(n *localcluster.Node) error {
		options := []byte("auth.open_enrolment=1\nremoted.verify_msg_id=1\nremoted.worker_pool=1\n")
		if err := os.WriteFile(filepath.Join(n.Home, "etc/local_internal_options.conf"), options, 0o640); err != nil {
			return err
		}
		return enableArchives(n)
	}})
	node := f.Master()
	keys := e2e.NewKeys(t, node, 4)
	c := &badPeers{t: t, address: agentAddress(node), key: keys[3]}
	line, err := simulate.NewFleet(simulate.FleetOptions{
		Keys: keys[:3], Servers: []fakeagent.Server{{Address: c.address}}, Rate: 100, Keepalive: 100 * time.Millisecond,
		Homes: []string{node.Home}, Patience: time.Minute,
	})
	if err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var running sync.WaitGroup
	running.Go(func() { line.Run(ctx) })

	began := time.Now()
	event := c.frame(2, c.key.Secret, "1:a:x")
	c.sendExpectClose("old message", c.frame(1, c.key.Secret, "#!-agent startup "), event, event)
	c.sendExpectClose("malformed id", []byte("\x02\x00\x00\x00!x"))
	c.tasks.Wait() // let the node log the peers above before the garbage below triggers its rate limit
	c.send()       // a peer that sends nothing
	slow := c.frame(1, c.key.Secret, "#!-agent startup ")
	c.send(slices.Collect(slices.Chunk(slow[:len(slow)-1], 1))...)
	random := rand.New(rand.NewPCG(1, 2))
	for i := range visits {
		garbage := make([]byte, 100+random.IntN(3000))
		for k := range garbage {
			garbage[k] = byte(random.Uint32())
		}
		switch i % 3 {
		case 0:
			c.sendExpectClose("garbage", garbage)
		case 1:
			c.sendExpectClose("garbage in a frame", append(binary.LittleEndian.AppendUint32(nil, uint32(len(garbage))), garbage...))
		case 2:
			c.sendExpectClose("wrong key", c.frame(uint32(i+1), agent.NewSecret("wrong"), "#!-agent startup "))
		}
	}
	c.tasks.Wait()
	stop()
	running.Wait()
	if r := line.Report(); r.Problem != "" || r.Lost+r.Twice != 0 || r.Cuts != 0 || r.Arrived != r.Sent || r.Sent == 0 {
		t.Errorf("the agents' events: %+v", r)
	}
	log := e2e.LogText(node)
	for _, want := range []string{
		fmt.Sprintf("Started (pid: %d). Listening on port %d/TCP (secure).", node.PID(), node.AgentPort),
		"(1403)", "(1404)", "(1407)", "Too big message size",
	} {
		if !strings.Contains(log, want) {
			t.Errorf("the log lacks %q", want)
		}
	}
	// The loop above causes four kinds of log message. For each kind, the rate limit
	// allows a burst of 200 lines and then four lines a second. (Two of the four report
	// a refusal, and two the number of suppressed lines.) Another 100 lines are allowed
	// for start-up.
	limit := 100 + 4*(200+int(4*time.Since(began).Seconds()))
	if lines := strings.Count(log, "\n"); lines > limit {
		t.Errorf("the log has %d lines, want at most %d", lines, limit)
	}
}
