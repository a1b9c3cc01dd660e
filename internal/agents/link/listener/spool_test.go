package listener

import (
	"bytes"
	"context"
	"crypto/rand"
	"sync"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
)

// crowdedSpool is an analysis in which agent 001 has used up its share.
type crowdedSpool struct{ *node }

func (s crowdedSpool) IsOverShare(event []byte) bool {
	return bytes.HasPrefix(event, []byte("1:[001]"))
}

func (s crowdedSpool) Pace(ctx context.Context, event []byte) error {
	if !s.IsOverShare(event) {
		return nil
	}
	s.controls <- "paced"
	<-ctx.Done()
	return ctx.Err()
}

func startCrowded(t *testing.T) *node {
	return start(t, threeKeys, func(n *node, _ *Config) { n.analysis = crowdedSpool{n} })
}

// The listener doesn't read from an agent that has used up its share, until the agent leaves.
func TestPace(t *testing.T) {
	t.Parallel()
	n := startCrowded(t)
	flooding, quiet := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	flooding.startUp()
	quiet.startUp()
	flooding.send("1:a:read")
	next(t, n.events)
	for next(t, n.controls) != "paced" {
	}
	flooding.send("1:a:held")
	flooding.expect("#!-agent ack ") // so that the agent stays connected
	quiet.send("1:a:quiet")
	if got := next(t, n.events); got[:7] != "1:[002]" || n.l.Statistics().Events != 2 {
		t.Errorf("got %q, and %+v", got, n.l.Statistics())
	}
	flooding.conn.Close()
	if got := next(t, n.events); got != "1:[001] (web-01) any->a:held" {
		t.Errorf("got %q", got)
	}
}

// An agent that is told to leave may empty its socket, but it can't go on flooding.
func TestPace_BoundsALeavingAgent(t *testing.T) {
	t.Parallel()
	n := startCrowded(t)
	c := n.dial("tcp", line(threeKeys, 1))
	c.startUp()
	n.l.connections()[0].sealed.Store(true)
	text := "1:a:"
	for len(text) < 8<<10 {
		text += rand.Text()
	}
	frame := c.framed(c.sealed(text))
	var sending sync.WaitGroup
	sending.Go(func() { _, _ = c.conn.Write(bytes.Repeat(frame, 2*maxLeaving/len(frame))) }) // Close may end it
	defer sending.Wait()
	defer c.conn.Close()
	read := 0
	for read < maxLeaving-readSize { // each event renews the timeout, because all of them take long under the race detector
		next(t, n.events)
		read += len(frame)
	}
	for paced := 0; paced < 2; {
		if next(t, n.controls) == "paced" {
			paced++
		}
	}
	read += len(n.events) * len(frame)
	if read > maxLeaving+3*readSize {
		t.Errorf("%d bytes were read", read)
	}
}

// UDP can't slow an agent down, so the events beyond its share are dropped, and no others.
func TestPush_OverShare(t *testing.T) {
	t.Parallel()
	n := startCrowded(t)
	n.dial("udp", line(threeKeys, 1)).send("1:a:dropped")
	n.dial("udp", line(threeKeys, 2)).send("1:a:quiet")
	if got := next(t, n.events); got[:7] != "1:[002]" {
		t.Errorf("got %q", got)
	}
	check.Eventually(t, "the loss is counted", func() bool { return n.l.Statistics().Lost[QueueFull] == 1 })
	n.log.Want(t, "used up its share", "agent 001")
}

// gatedSpool is an analysis that reports each attempt to store an event.
type gatedSpool struct {
	crowdedSpool
	attempts chan string
}

func (s gatedSpool) Submit(ctx context.Context, event []byte) error {
	s.attempts <- string(event)
	if ctx.Err() != nil { // a datagram; don't let it go to the queue
		ctx = context.Background()
	}
	return s.node.Submit(ctx, event)
}

// An event stays in its socket until it is stored, however long that takes.
func TestEventStaysInSocket(t *testing.T) {
	t.Parallel()
	for network, attempts := range map[string]int{"tcp": 2, "udp": 1} {
		spool := gatedSpool{attempts: make(chan string, 1000)}
		n := start(t, threeKeys, func(n *node, _ *Config) {
			n.gate, spool.node = make(chan struct{}), n
			n.analysis = spool
		})
		n.dial(network, line(threeKeys, 2)).send("1:a:held")
		for range attempts {
			next(t, spool.attempts)
		}
		var socket syscall.Conn = n.l.udp.conn
		if network == "tcp" {
			socket = n.l.connections()[0].tcp
		}
		isEmpty := func() bool {
			raw, err := socket.SyscallConn()
			check.Must(t, err)
			var size int
			check.Must(t, raw.Control(func(fd uintptr) { size, err = unix.IoctlGetInt(int(fd), unix.TIOCINQ) }), err)
			return size == 0
		}
		if isEmpty() {
			t.Errorf("%s: the event was taken before it was stored", network)
		}
		close(n.gate)
		next(t, n.events)
		check.Eventually(t, "the event is taken", isEmpty)
	}
}
