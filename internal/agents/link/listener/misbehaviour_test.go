package listener

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/eventloss"
	"testudo/internal/testkit/check"
)

// writeUntilBlocked sends numbered events until the listener stops reading, and returns
// how many were sent completely.
func (c *client) writeUntilBlocked() (sent int) {
	c.t.Helper()
	text := noise(20000)
	for ; ; sent++ {
		frame := c.framed(c.sealed(fmt.Sprintf("1:a:%d %s", sent, text)))
		for len(frame) > 0 {
			check.Must(c.t, c.conn.SetWriteDeadline(time.Now().Add(2*submitTimeout)))
			n, err := c.conn.Write(frame)
			frame = frame[n:]
			if !errors.Is(err, os.ErrDeadlineExceeded) {
				check.Must(c.t, err)
			} else if c.unsentBytes() > 0 { // on a busy machine, the deadline can pass before the write begins
				return sent
			}
		}
	}
}

// unsentBytes returns the length of the connection's send queue.
func (c *client) unsentBytes() (bytes int) {
	raw, err := c.conn.(*net.TCPConn).SyscallConn()
	check.Must(c.t, err)
	check.Must(c.t, raw.Control(func(fd uintptr) { bytes, err = unix.IoctlGetInt(int(fd), unix.TIOCOUTQ) }))
	check.Must(c.t, err)
	return bytes
}

// TestClaim_PreviousConnectionIsThrottled reconnects an agent while the analysis engine
// is blocked and the agent's previous connection isn't being read. The agent must be
// accepted, and its earlier events must arrive first.
func TestClaim_PreviousConnectionIsThrottled(t *testing.T) {
	t.Parallel()
	for name, overtake := range map[string]time.Duration{"living": time.Hour, "silent": time.Millisecond} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			gate := make(chan struct{})
			n := start(t, threeKeys, func(n *node, c *Config) { n.gate, c.OvertakeAfter = gate, overtake })
			former := n.dial("tcp", threeKeys)
			former.startUp()
			sent := former.writeUntilBlocked()
			// Half-close only: Close with unread input would reset the connection and
			// drop unsent data.
			if err := former.conn.(*net.TCPConn).CloseWrite(); err != nil {
				t.Fatal(err)
			}
			again := n.dial("tcp", threeKeys)
			again.startUp()
			again.send("1:a:again")
			close(gate)
			for i := range sent {
				if got := next(t, n.events); !strings.HasPrefix(got, fmt.Sprintf("1:[001] (web-01) any->a:%d ", i)) {
					t.Fatalf("event %.50q, want number %d of %d", got, i, sent)
				}
			}
			if got := next(t, n.events); !strings.HasSuffix(got, "again") {
				t.Errorf("event %.50q after %d events", got, sent)
			}
		})
	}
}

// TestSend_AgentResetsTheConnection checks that an agent's events are still delivered
// after it resets the connection by closing it with unread data.
func TestSend_AgentResetsTheConnection(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	n := start(t, threeKeys, func(n *node, _ *Config) { n.gate = gate })
	c := n.dial("tcp", threeKeys)
	c.startUp()
	for errors.Is(n.l.Send("001", []byte(noise(20000))), nil) { // fill the send queue
	}
	const events = 20 // more than the listener buffers, so some stay unread in the socket
	for i := range events {
		c.send(fmt.Sprintf("1:a:%d%s", i, noise(8000)))
	}
	conn := n.l.connections()[0]
	check.Eventually(t, "connection that waits", conn.throttled.Load)
	c.conn.Close()
	check.Eventually(t, "reset", conn.isClosedByPeer)
	check.Eventually(t, "end of writing", func() bool { return !conn.isWriting() })
	close(gate)
	for range events {
		next(t, n.events)
	}
}

func TestIsCurrent_AgentHasClosed(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	n := start(t, threeKeys, func(n *node, _ *Config) { n.gate = gate })
	defer close(gate)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	peer, err := n.l.Peer("001")
	if err != nil || !n.l.IsCurrent(peer) {
		t.Fatalf("%+v, %v isn't current", peer, err)
	}
	c.send("1:a:waits")
	c.conn.Close()
	check.Eventually(t, "end", func() bool { return !n.l.IsCurrent(peer) })
	if got := n.l.Statistics().Connections; got != 1 {
		t.Errorf("%d connections; the event should keep one", got)
	}
}

// TestPing_AnswersArentRead checks that pongs don't pile up in memory when the peer
// never reads them.
func TestPing_AnswersArentRead(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	pings := []byte(strings.Repeat(string(c.framed([]byte(envelope.Ping))), 10000))
	isFull := func() bool {
		all := n.l.connections()
		return len(all) == 1 && all[0].isWriting()
	}
	for !isFull() {
		if _, err := c.conn.Write(pings); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := c.conn.Write(pings); err != nil {
		t.Fatal(err)
	}
	conn := n.l.connections()[0]
	conn.out.mu.Lock()
	defer conn.out.mu.Unlock()
	if conn.out.size > 100 {
		t.Errorf("%d bytes wait", conn.out.size)
	}
}

// TestRefusals_Many sends 1,000 messages with a wrong key (over UDP, which has no
// connection to close) and 1,000 malformed events. All must be counted, the log must be
// rate-limited, and valid events must still arrive.
func TestRefusals_Many(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	good := n.dial("tcp", line(threeKeys, 2))
	good.startUp()
	const messages = 1000
	began := time.Now()
	wrong := n.dial("udp", "001 web-01 any wrong")
	for i := range messages {
		wrong.send("#!-agent startup ")
		check.Eventually(t, "refusal", func() bool { return n.l.Statistics().Unknown == uint64(i+1) })
		good.send("malformed")
	}
	check.Eventually(t, "events", func() bool { return n.l.Statistics().Lost[BadEvent] == messages })
	good.send("1:a:x")
	if got := next(t, n.events); !strings.HasSuffix(got, "a:x") {
		t.Errorf("event %q", got)
	}
	log := n.log.String()
	limit := 201 + int(2*time.Since(began).Seconds())
	for _, code := range []string{"(1404)", "(1106)"} {
		if lines := strings.Count(log, code); lines == 0 || lines > limit {
			t.Errorf("the log has %d lines with %s, want 1 to %d", lines, code, limit)
		}
	}
}

// TestRefusals_GarbageHidesNoOtherReason checks that a wrong key is still logged after
// malformed messages have hit the log's rate limit.
func TestRefusals_GarbageHidesNoOtherReason(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	for range 300 {
		scanner := n.dial("tcp", threeKeys)
		scanner.sendWire([]byte("!garbage"))
		scanner.expectClosed()
		scanner.conn.Close()
	}
	wrong := n.dial("tcp", "001 web-01 any wrong")
	wrong.send("#!-agent startup ")
	wrong.expectClosed()
	if !strings.Contains(n.log.String(), "from agent '001'") {
		t.Error("the log doesn't name the agent with the wrong key")
	}
}

func TestKeys_NewKeyTakesTheConnection(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.VerifyCounters = true })
	old := n.dial("tcp", threeKeys)
	for range 5 {
		old.startUp()
	}
	keys := "001 web-01 any other\n"
	n.writeKeys(keys)
	n.dial("tcp", keys).startUp() // with the new key, the agent's message counter restarts at 1
	old.expectClosed()
}

// TestCounters_AfterKill checks the counter files while the listener runs, which is the
// state that a crash would leave. They must keep the next listener from reusing a
// message number or accepting a replayed message.
func TestCounters_AfterKill(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.VerifyCounters = true })
	c := n.dial("tcp", threeKeys)
	c.startUp()
	c.send("1:a:x")
	check.Eventually(t, "saved counter", func() bool { return n.readIfAny("queue/rids/001") == "0:2:" })
	sent, _ := envelope.ParseCounter(n.read("queue/rids/sender_counter"))
	if now := n.l.counters.latest(); !sent.After(now) || now.Local == 0 {
		t.Errorf("the next listener begins at %v, this one is at %v", sent, now)
	}
}

func TestRun_StopAsksAgentsOnUDP(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("udp", threeKeys)
	c.startUp()
	go n.stop()
	c.expect("#!-force_reconnect")
}

// TestRun_StopCountsWhatIsLost stops the listener while the analysis engine is blocked,
// and checks that all undelivered events are counted.
func TestRun_StopCountsWhatIsLost(t *testing.T) {
	t.Parallel()
	losses := eventloss.Open(t.TempDir(), check.NewLog().Logger)
	n := start(t, threeKeys, func(n *node, c *Config) {
		n.gate = make(chan struct{})
		c.StopTimeout = submitTimeout
		c.Losses = losses
	})
	c := n.dial("tcp", threeKeys)
	c.startUp()
	c.writeUntilBlocked()
	n.stop()
	s := n.l.Statistics()
	if s.Lost[Stopped] != s.Events || s.Events == 0 {
		t.Errorf("%d events lost of %d", s.Lost[Stopped], s.Events)
	}
	if n.l.count.unread.Load() == 0 || !strings.Contains(n.log.String(), "unread_bytes=") {
		t.Errorf("unread bytes aren't reported:\n%s", n.log)
	}
	if losses.Latest().Until == 0 {
		t.Error("the loss leaves no gap")
	}
}

// TestListener_MisbehavingPeers checks that an agent is served while other connections
// are slow, silent or send garbage.
func TestListener_MisbehavingPeers(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	good := n.dial("tcp", line(threeKeys, 2))
	good.startUp()
	slow := n.dial("tcp", threeKeys) // sends a frame byte by byte
	var conns []net.Conn
	for i := range 50 {
		c := n.dial("tcp", threeKeys)
		conns = append(conns, c.conn)
		switch i % 4 {
		case 0: // sends nothing
		case 1:
			c.sendWire([]byte(noise(3000)))
		case 2:
			c.sendWire([]byte("!001!#AES:" + noise(64)))
		case 3:
			c.sendWire([]byte("!" + strings.Repeat("9", 10000) + "!#AES:" + noise(64)))
		}
	}
	frame := slow.framed(slow.sealed("#!-agent startup "))
	for i := range len(frame) - 1 {
		if _, err := slow.conn.Write(frame[i : i+1]); err != nil {
			t.Fatal(err)
		}
		good.send("#!-keep-alive\n")
		good.expect("#!-agent ack ")
	}
	check.Eventually(t, "refusals", func() bool { return n.l.Statistics().Unknown == 37 })
	for _, conn := range conns {
		conn.Close()
	}
	if _, err := slow.conn.Write(frame[len(frame)-1:]); err != nil {
		t.Fatal(err)
	}
	slow.expect("#!-agent ack ")
	check.Eventually(t, "end of the others", func() bool { return n.l.Statistics().Connections == 2 })
}

// TestPending_UnreadMessage checks that an unauthenticated connection isn't evicted
// while it has data that the node hasn't read.
func TestPending_UnreadMessage(t *testing.T) {
	t.Parallel()
	l, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	accepted := func() (*conn, net.Conn) {
		client, err := net.Dial("tcp", l.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { client.Close() })
		tcp, err := l.AcceptTCP()
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { tcp.Close() })
		c, _ := new(Listener).wrap(tcp, 1)
		return c, client
	}
	s, now := newPendingConns(1, Config{}.Descriptors.Agents()), time.Now()
	first, client := accepted()
	second, _ := accepted()
	s.tryEnter(first, now)
	if _, err := client.Write([]byte("x")); err != nil {
		t.Fatal(err)
	}
	check.Eventually(t, "message", func() bool { return first.unread() == 1 })
	if wait := s.tryEnter(second, now.Add(evictionGrace)); wait != busyPause || first.out.closed {
		t.Errorf("wait for %v, want %v; the first one is closed: %v", wait, busyPause, first.out.closed)
	}
	if _, err := first.tcp.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}
	if wait := s.tryEnter(second, now.Add(2*evictionGrace)); wait != 0 || !first.out.closed {
		t.Errorf("wait for %v, want none; the first one is closed: %v", wait, first.out.closed)
	}
}
