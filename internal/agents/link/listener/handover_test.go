package listener

import (
	"testing"

	"testudo/internal/platform/handover"
	"testudo/internal/testkit/check"
)

func startRestartable(t *testing.T) *node {
	return start(t, threeKeys, func(n *node, c *Config) {
		reservePort(n, c)
		c.Sockets = new(handover.Store)
		t.Cleanup(c.Sockets.Close)
	})
}

// successor starts a listener on the sockets that n has left.
func (n *node) successor(keys string) *node {
	defer n.l.c.Sockets.Settle()
	return start(n.t, keys, func(_ *node, c *Config) { c.Address, c.Sockets = n.l.c.Address, n.l.c.Sockets })
}

func TestHandover_KeepsConnections(t *testing.T) {
	t.Parallel()
	old := startRestartable(t)
	kept, removed := old.dial("tcp", threeKeys), old.dial("tcp", line(threeKeys, 2))
	kept.startUp()
	removed.startUp()
	whole := kept.framed(kept.sealed("1:a:whole"))
	split := kept.framed(kept.sealed("1:a:split"))
	kept.conn.Write(append(whole, split[:9]...))
	next(t, old.events)
	old.l.c.Sockets.Keep(handover.Connections)
	old.stop()
	kept.conn.Write(split[9:])

	n := old.successor(line(threeKeys, 1) + "\n")
	if got := next(t, n.events); got != "1:[001] (web-01) any->a:split" {
		t.Errorf("event %q", got)
	}
	kept.expect("#!-agent ack ")
	check.Must(t, n.l.Send("001", []byte("order")))
	kept.expect("order")
	removed.expectClosed()
}

func TestHandover_AttemptsWait(t *testing.T) {
	t.Parallel()
	for _, network := range []string{"tcp", "udp"} {
		old := startRestartable(t)
		c := old.dial(network, threeKeys)
		c.startUp()
		old.l.c.Sockets.Keep(handover.Ports)
		go old.stop()
		c.expect("#!-force_reconnect")
		c.conn.Close()
		c = old.dial(network, threeKeys)
		c.send("#!-agent startup ")
		old.stop()
		old.successor(threeKeys)
		c.expect("#!-agent ack ")
	}
}
