package listener

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/testkit/check"
)

// TestSubmit_AnalysisIsBehind blocks the analysis engine and checks that control
// messages overtake waiting events, and that no event is lost or reordered.
func TestSubmit_AnalysisIsBehind(t *testing.T) {
	t.Parallel()
	for _, network := range []string{"tcp", "udp"} {
		t.Run(network, func(t *testing.T) {
			gate := make(chan struct{})
			n := start(t, threeKeys, func(n *node, _ *Config) { n.gate = gate })
			c := n.dial(network, threeKeys)
			c.startUp()
			const rounds, each = 5, 20
			for round := range rounds {
				for i := range each {
					c.send(fmt.Sprintf("1:a:%d", round*each+i))
				}
				c.send("#!-keep-alive\n")
				c.expect("#!-agent ack ")
			}
			if len(n.events) > 0 {
				t.Fatal("the analysis isn't blocked")
			}
			close(gate)
			for i := range rounds * each {
				if got, want := next(t, n.events), fmt.Sprintf("1:[001] (web-01) any->a:%d", i); got != want {
					t.Fatalf("event %q, want %q", got, want)
				}
			}
		})
	}
}

// TestSubmit_AgentReconnectsMeanwhile reconnects an agent whose events are still
// backlogged, and checks that its new events follow the old ones.
func TestSubmit_AgentReconnectsMeanwhile(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	n := start(t, threeKeys, func(n *node, _ *Config) { n.gate = gate })
	const connections, each = 3, 10
	for i := range connections {
		c := n.dial("tcp", threeKeys)
		c.startUp()
		for k := range each {
			c.send(fmt.Sprintf("1:a:%d", i*each+k))
		}
		c.conn.Close()
	}
	close(gate)
	for i := range connections * each {
		if got, want := next(t, n.events), fmt.Sprintf("1:[001] (web-01) any->a:%d", i); got != want {
			t.Fatalf("event %q, want %q", got, want)
		}
	}
}

// noise returns text that doesn't compress well.
func noise(size int) string {
	r := rand.New(rand.NewPCG(1, 2))
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(' ' + r.IntN(90))
	}
	return string(b)
}

// TestSubmit_HoldsAgentsBack blocks the analysis engine and writes events until the
// listener stops reading. It then unblocks the engine and checks that every event
// arrives.
func TestSubmit_HoldsAgentsBack(t *testing.T) {
	t.Parallel()
	gate := make(chan struct{})
	n := start(t, threeKeys, func(n *node, _ *Config) { n.gate = gate })
	c := n.dial("tcp", threeKeys)
	c.startUp()
	wire := c.framed(c.sealed("1:a:" + noise(20000)))
	sent := 0
	var rest []byte
	for ; ; sent++ {
		if err := c.conn.SetWriteDeadline(time.Now().Add(4 * submitTimeout)); err != nil {
			t.Fatal(err)
		}
		if size, err := c.conn.Write(wire); err != nil {
			rest = wire[size:]
			break
		}
	}
	if s := n.l.Statistics(); s.Events > 2*maxBacklog/20000 {
		t.Errorf("the listener keeps %d events", s.Events)
	}
	close(gate)
	if err := c.conn.SetWriteDeadline(time.Time{}); err != nil {
		t.Fatal(err)
	}
	if _, err := c.conn.Write(rest); err != nil {
		t.Fatal(err)
	}
	for range sent + 1 {
		next(t, n.events)
	}
	if s := n.l.Statistics(); s.Events != uint64(sent+1) || s.Discarded != 0 {
		t.Errorf("sent %d events, got %+v", sent+1, s)
	}
}

// TestSend_SlowAgent checks that one agent's full send queue doesn't affect another
// agent.
func TestSend_SlowAgent(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	slow, quick := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	slow.startUp()
	quick.startUp()
	message := noise(20000)
	sent := 0
	for ; ; sent++ {
		err := n.l.Send("001", []byte(message))
		if errors.Is(err, ErrQueueFull) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	if err := n.l.Send("002", []byte(message)); err != nil {
		t.Fatal(err)
	}
	quick.expect(message)
	for range sent {
		slow.expect(message)
	}
	check.Eventually(t, "room in the queue", func() bool { return n.l.Send("001", []byte("#!-after")) == nil })
	slow.expect("#!-after")
	if got := n.l.Statistics().Unsent; got == 0 {
		t.Error("the refused message isn't counted")
	}
}

func TestFrames_Refused(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	for name, b := range map[string][]byte{
		"empty":                          {0, 0, 0, 0},
		"too long":                       binary.LittleEndian.AppendUint32(nil, envelope.MaxSize+1),
		"too long before authentication": binary.LittleEndian.AppendUint32(nil, readSize),
		"text":                           []byte("GET / HTTP/1.1\r\n\r\n"),
	} {
		c := n.dial("tcp", threeKeys)
		if _, err := c.conn.Write(b); err != nil {
			t.Fatal(err)
		}
		if got, err := c.receive(); !errors.Is(err, io.EOF) {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}

// TestFrames_InPieces checks that frames are reassembled from writes of various sizes.
func TestFrames_InPieces(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	large := strings.Repeat("0123456789abcdef", 4000)
	var stream []byte
	var want []string
	for i, text := range []string{"small", large[:readSize], "x", large, "last"} {
		message := fmt.Sprintf("1:a:%d%s", i, text)
		wire, err := c.key.Seal([]byte("!001!"), envelope.AES, envelope.Counter{}, []byte(message[:min(len(message), worstCase)]))
		if err != nil {
			t.Fatal(err)
		}
		stream = append(stream, c.framed(wire)...)
		want = append(want, "1:[001] (web-01) any->"+message[2:])
	}
	for _, size := range []int{len(stream), 4096, 1000, 7} {
		for rest := stream; len(rest) > 0; rest = rest[min(size, len(rest)):] {
			if _, err := c.conn.Write(rest[:min(size, len(rest))]); err != nil {
				t.Fatal(err)
			}
		}
		for i := range want {
			if got := next(t, n.events); got != want[i] {
				t.Fatalf("pieces of %d: event %d has %d bytes, want %d", size, i, len(got), len(want[i]))
			}
		}
	}
}

const worstCase = envelope.MaxMessage

func TestPending_AreBounded(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.MaxPending = 2 })
	silent := []*client{n.dial("tcp", threeKeys), n.dial("tcp", threeKeys), n.dial("tcp", threeKeys)}
	agent := n.dial("tcp", threeKeys)
	agent.startUp() // succeeds once the silent connections are old enough to be evicted
	silent[0].expectClosed()
	silent[1].expectClosed()
	silent[2].sendWire([]byte(envelope.Ping))
	silent[2].expect(envelope.Pong)
}

func TestPending_TimeOut(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.AuthTimeout = time.Millisecond })
	var agent *client
	for err := io.EOF; err != nil; _, err = agent.receive() { // on a busy machine, the agent may time out too
		agent = n.dial("tcp", threeKeys)
		agent.send(`#!-agent startup {"version":"v4.7.5"}`)
	}
	n.dial("tcp", threeKeys).expectClosed()
	agent.send("1:a:x")
	next(t, n.events)
}

// TestRun_StopLosesNothing stops the listener while an agent writes numbered events.
// Every written event must arrive, whether the agent obeys force_reconnect or only
// reacts to the connection closing.
func TestRun_StopLosesNothing(t *testing.T) {
	t.Parallel()
	for _, understands := range []bool{true, false} {
		t.Run(fmt.Sprint(understands), func(t *testing.T) {
			n := start(t, threeKeys, nil)
			c := n.dial("tcp", threeKeys)
			c.startUp()
			leave := make(chan struct{})
			go func() {
				defer close(leave)
				for {
					text, err := c.receive()
					if err != nil || understands && text == "#!-force_reconnect" {
						return
					}
				}
			}()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			written := make(chan int)
			go func() {
				for i := 0; ; i++ {
					select {
					case <-leave:
						c.conn.Close()
						written <- i
						return
					case <-ctx.Done():
						return
					default:
						c.send(fmt.Sprintf("1:a:%d", i))
					}
				}
			}()
			next(t, n.events) // wait for event 0
			go n.stop()
			for last, i := -1, 1; i != last; {
				select {
				case got := <-n.events:
					if want := fmt.Sprintf("1:[001] (web-01) any->a:%d", i); got != want {
						t.Fatalf("event %q, want %q", got, want)
					}
					i++
				case last = <-written:
				case <-time.After(testTimeout):
					t.Fatalf("%d events of %d arrived", i, last)
				}
			}
		})
	}
}

func TestStatistics(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	if _, ok := n.l.Agent("001"); ok {
		t.Error("an agent that sent nothing has statistics")
	}
	began := time.Now()
	c.startUp()
	c.send("1:a:x")
	next(t, n.events)
	if s, ok := n.l.Agent("001"); !ok || s.Events != 1 || s.Since.Before(began) {
		t.Errorf("got %+v, %v", s, ok)
	}
	s := n.l.Statistics()
	if s.Events != 1 || s.Control != 1 || s.Connections != 1 || s.ReceivedBytes == 0 || s.SentBytes != frameHeader+5+96 || s.Unknown != 0 {
		t.Errorf("got %+v", s)
	}
	var connected []string
	for p := range n.l.Connected {
		connected = append(connected, p.ID+" "+p.Name+" "+p.Remote.String())
	}
	if want := "001 web-01 " + c.conn.LocalAddr().String(); len(connected) != 1 || connected[0] != want {
		t.Errorf("connected: %q, want %q", connected, want)
	}
	c.conn.Close()
	check.Eventually(t, "end of the connection", func() bool { return n.l.Statistics().Connections == 0 })
	if err := n.l.Send("001", []byte("#!-x")); !errors.Is(err, ErrNotConnected) {
		t.Errorf("sent to an agent that has gone: %v", err)
	}
}
