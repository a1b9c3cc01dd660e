package listener

import (
	"context"
	"crypto/rand"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"testudo/internal/testkit/check"
)

// stuckAnalysis ignores its context, like a spool whose disk hangs.
type stuckAnalysis struct {
	*node
	disk chan struct{}
}

func (a stuckAnalysis) Submit(_ context.Context, message []byte) error {
	<-a.disk
	a.events <- string(message)
	return nil
}

// startStuck returns a listener, and an agent whose connection is stuck in its first event until thaw is called.
func startStuck(t *testing.T) (n *node, c *client, thaw func()) {
	disk := make(chan struct{})
	n = start(t, threeKeys, func(n *node, _ *Config) { n.analysis = stuckAnalysis{n, disk} })
	thaw = sync.OnceFunc(func() { close(disk) })
	t.Cleanup(thaw)
	c = n.dial("tcp", threeKeys)
	c.startUp()
	c.send("1:a:first")
	check.Eventually(t, "that the event is read", func() bool { return n.l.Statistics().Events == 1 })
	return n, c, thaw
}

func TestHung_AgentsThatStayGetAcks(t *testing.T) {
	t.Parallel()
	n, c, thaw := startStuck(t)
	n.l.SetHung(true)
	c.expect(string(ackMark))
	thaw()
	next(t, n.events)
	c.conn.Close()
}

func TestHung_ReadsTheBacklogOfAnAgentThatLeaves(t *testing.T) {
	t.Parallel()
	const events = 2000 // several times what the node's socket holds
	n, c, thaw := startStuck(t)
	n.l.TurnAway("its disk hangs")
	n.l.SetHung(true)
	for i := range events {
		var noise strings.Builder
		for range 20 {
			noise.WriteString(rand.Text())
		}
		c.send(fmt.Sprint("1:a:", i, " ", noise.String()))
	}
	check.Must(t, c.conn.(*net.TCPConn).CloseWrite())
	check.Eventually(t, "that all data has left the agent", n.l.connections()[0].isClosedByPeer)

	thaw()
	next(t, n.events)
	for i := range events {
		if got, want := next(t, n.events), fmt.Sprint("1:[001] (web-01) any->a:", i, " "); !strings.HasPrefix(got, want) {
			t.Fatalf("event %.40q, want %q", got, want)
		}
	}
	n.stop()
	if held := n.l.admission.rescued.Load(); held != 0 || len(n.events) > 0 {
		t.Errorf("%d bytes and %d events are left", held, len(n.events))
	}
}

func TestHung_BoundsTheRescuedBytes(t *testing.T) {
	t.Parallel()
	n, c, _ := startStuck(t)
	conn := n.l.connections()[0]
	n.l.admission.rescued.Store(maxRescued)
	c.send("1:a:second")
	check.Eventually(t, "that the event has arrived", func() bool { return conn.unread() > 0 })
	if conn.rescue() {
		t.Error("the listener reads beyond its limit")
	}
	c.conn.Close()
}
