package listener

import (
	"fmt"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

func (n *node) awaitCount(staying, leaving int) {
	n.t.Helper()
	check.Eventually(n.t, "the count of agents", func() bool {
		s, l := n.l.Count()
		return s == staying && l == leaving
	})
}

func TestCount_DoesNotWalkAllAgents(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	n.dial("udp", line(threeKeys, 1)).startUp()
	n.dial("udp", line(threeKeys, 2)).startUp()
	n.dial("tcp", line(threeKeys, 2)).startUp() // replaces its UDP link
	n.l.keys.mu.Lock()
	defer n.l.keys.mu.Unlock()
	counts := make(chan string, 1)
	go func() { counts <- fmt.Sprint(n.l.Count()) }()
	if got := next(t, counts); got != "2 0" {
		t.Errorf("staying and leaving: %s", got)
	}
}

func TestShed_AsksTheNewest(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	n.dial("udp", line(threeKeys, 3)).startUp()
	n.dial("tcp", line(threeKeys, 1)).startUp()
	newest := n.dial("tcp", line(threeKeys, 2))
	newest.startUp()
	n.dial("tcp", threeKeys) // a health check, which isn't an agent
	n.awaitCount(3, 0)
	n.l.Shed(1, false, false)
	newest.expect("#!-force_reconnect")
	n.awaitCount(2, 1)
	newest.conn.Close()
	n.awaitCount(2, 0)
	n.dial("tcp", line(threeKeys, 2)).startUp()
}

func TestShed_SparesBusyAgents(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	quiet, busy := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	quiet.startUp()
	busy.startUp()
	n.l.keys.byID([]byte("002")).events.Add(3000)
	n.l.Shed(1, true, false)
	quiet.expect("#!-force_reconnect")
	quiet.conn.Close()
	n.awaitCount(1, 0)
	n.l.Shed(1, true, true)
	if staying, leaving := n.l.Count(); staying != 1 || leaving != 0 {
		t.Errorf("%d agents stay, %d leave", staying, leaving)
	}
	n.l.Shed(1, true, false)
	busy.expect("#!-force_reconnect")
}

func TestEventRate_CountsOnlyThisVisit(t *testing.T) {
	t.Parallel()
	var a agentState
	now := time.Now()
	for _, step := range []struct {
		name       string
		away, stay time.Duration
		events     uint64
		want       int64
	}{
		{"a backlog", 0, time.Second, 120, 2},
		{"a reconnection", time.Second, 98 * time.Second, 4880, 50},
		{"a later visit", 24 * time.Hour, 100 * time.Second, 3000, 30},
	} {
		a.noteLink(now.Add(step.away))
		now = now.Add(step.away + step.stay)
		a.events.Add(step.events)
		a.heard.Store(now)
		if got := a.eventRate(now); got != step.want {
			t.Errorf("%s: %d events a second, want %d", step.name, got, step.want)
		}
	}
}

// An agent that knows no other server gets in again with its sixth attempt, and is then spared.
func TestShed_RefusesUntilTheNextServer(t *testing.T) {
	t.Parallel()
	for _, network := range []string{"tcp", "udp"} {
		n := start(t, threeKeys, nil)
		c := n.dial(network, threeKeys)
		c.startUp()
		n.l.Shed(1, true, false)
		c.expect("#!-force_reconnect")
		c.conn.Close()
		n.awaitCount(0, 0)
		other := n.dial(network, line(threeKeys, 2))
		other.startUp()
		for range maxRefusals {
			c = n.dial(network, threeKeys)
			c.send("#!-agent startup ")
			c.expect(string(elsewhereMessage))
			c.conn.Close()
			n.awaitCount(1, 0)
		}
		n.dial(network, threeKeys).startUp()
		n.l.Shed(1, true, false)
		other.expect("#!-force_reconnect")
	}
}
