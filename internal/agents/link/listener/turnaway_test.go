package listener

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
)

func (n *node) acceptsTCP() bool {
	c, err := net.Dial("tcp", n.l.Addr().String())
	if err == nil {
		c.Close()
	}
	return err == nil
}

// reservePort gives the listener a port that no other test takes while it is closed.
func reservePort(n *node, c *Config) { c.Address = fmt.Sprint("127.0.0.1:", freeport.New(n.t)) }

func TestTurnAway_ReadsWhatWasSent(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, reservePort)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	n.l.TurnAway("it is drained")
	c.expect("#!-force_reconnect")
	if n.acceptsTCP() {
		t.Error("the port is open")
	}
	check.Eventually(t, "that nothing more is sent", func() bool { return errors.Is(n.l.Send("001", []byte("x")), ErrNotConnected) })
	for i := range 100 {
		c.send(fmt.Sprint("1:a:", i))
	}
	c.conn.Close()
	for i := range 100 {
		if got, want := next(t, n.events), fmt.Sprint("1:[001] (web-01) any->a:", i); got != want {
			t.Fatalf("event %q, want %q", got, want)
		}
	}
}

func TestTurnAway_WaitsBrieflyForAPause(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	conn := n.l.connections()[0]
	check.Eventually(t, "that a burst is noticed", func() bool {
		c.send("1:a:busy")
		next(t, n.events)
		return !conn.lastBurst.Load().IsZero()
	})
	c.startUp() // the reply shows that the burst is over
	conn.lastBurst.Store(time.Now().Add(time.Hour))
	began := time.Now()
	n.l.TurnAway("it is drained")
	c.expect("#!-force_reconnect")
	if waited := time.Since(began); waited < burstPatience {
		t.Errorf("an agent without a pause was sent away after %v", waited)
	}
}

func TestTurnAway_OldAgentSeesTheEnd(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	n.l.TurnAway("it is drained")
	c.expect("#!-force_reconnect")
	c.expectClosed()
	c.send("1:a:late")
	next(t, n.events)
	if long.AllCases() { // the agent never closes, like one whose machine has vanished
		check.Within(t, 2*deadPatience, func() string {
			if _, leaving := n.l.Count(); leaving > 0 {
				return "the dead connection holds up the drain"
			}
			return ""
		})
	}
}

// nginx closes both halves of a connection when the node closes one, and drops the events that a
// slow agent still sends.
func TestStop_WaitsForASlowAgent(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	began := time.Now()
	go n.stop()
	c.expect("#!-force_reconnect")
	c.expectClosed()
	if waited := time.Since(began); waited < dismissPatience {
		t.Errorf("the listener closed its half after %v", waited)
	}
}

func TestTurnAway_InBatches(t *testing.T) {
	t.Parallel()
	var keys strings.Builder
	for id := 1; id <= dismissBatch+1; id++ {
		fmt.Fprintf(&keys, "%03d agent-%[1]d any %s\n", id, secret)
	}
	n := start(t, keys.String(), nil)
	var agents []*client
	for key := range strings.Lines(keys.String()) {
		agents = append(agents, n.dial("tcp", key))
		agents[len(agents)-1].startUp()
	}
	began := time.Now()
	n.l.TurnAway("it is drained")
	for _, c := range agents {
		c.expect("#!-force_reconnect")
	}
	if took := time.Since(began); took < dismissInterval {
		t.Errorf("all agents were asked within %s", took)
	}
	for _, c := range agents {
		c.conn.Close()
	}
	n.awaitCount(0, 0)
}

func TestTurnAway_UntilTheLastReasonEnds(t *testing.T) {
	t.Parallel()
	health := status.NewBoard()
	n := start(t, threeKeys, func(n *node, c *Config) {
		reservePort(n, c)
		c.Health = health
	})
	n.l.TurnAway("a")
	n.l.TurnAway("b")
	n.l.TurnAway("a")
	if got := n.l.WhyTurnsAway(); got != "a, and b" {
		t.Errorf("reasons: %q", got)
	}
	n.l.TakeBack("a")
	var other net.Listener
	check.Eventually(t, "a free port", func() bool {
		other, _ = net.Listen("tcp", n.l.Addr().String())
		return other != nil
	})
	n.l.TakeBack("b")
	check.Eventually(t, "the condition", func() bool { return health.Worst() == status.Critical && n.l.WhyTurnsAway() != "" })
	other.Close()
	check.Eventually(t, "an open port", func() bool { return health.Worst() == 0 && n.l.WhyTurnsAway() == "" })
	n.dial("tcp", threeKeys).startUp()
}

func TestTurnAway_UDP(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, reservePort)
	c := n.dial("udp", threeKeys)
	c.startUp()
	n.l.TurnAway("it is drained")
	c.expect("#!-force_reconnect")
	n.awaitCount(0, 0) // the listener drops the link only after sending
	c.send("1:a:late")
	next(t, n.events)
	c.send("#!-Linux\n") // a keep-alive, as if the request had been lost
	c.expect("#!-force_reconnect")
	c.send("#!-agent startup ")
	c.expect(string(elsewhereMessage))
	check.Eventually(t, "that the agent has left", func() bool {
		_, err := n.l.Peer("001")
		return errors.Is(err, ErrNotConnected)
	})
	n.l.TakeBack("it is drained")
	c.startUp()
}
