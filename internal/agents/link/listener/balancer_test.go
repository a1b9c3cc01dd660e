package listener

import (
	"io"
	"net/netip"
	"strings"
	"testing"

	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

const (
	boundKey    = "001 web-01 192.0.2.5 " + secret + "\n"
	proxyHeader = "PROXY TCP4 192.0.2.5 192.0.2.1 40000 1514\r\n"
)

func trusting(network string) func(*node, *Config) {
	return func(_ *node, c *Config) {
		c.Proxy = &realip.Gate{Trusted: []netip.Prefix{netip.MustParsePrefix(network)}, Log: c.Log}
	}
}

func (n *node) waitLog(parts ...string) {
	n.t.Helper()
	for _, part := range parts {
		check.Eventually(n.t, "the log has "+part, func() bool { return strings.Contains(n.log.String(), part) })
	}
}

func TestProxy_RealAddressCounts(t *testing.T) {
	n := start(t, boundKey, trusting("127.0.0.0/8"))
	stalled := n.dial("tcp", boundKey).conn
	defer io.WriteString(stalled, proxyHeader[20:])  // or the listener would wait for the rest when it stops
	_, _ = io.WriteString(stalled, proxyHeader[:20]) // an incomplete header must not delay other agents
	direct := n.dial("tcp", boundKey)
	direct.send("1:a:x")
	direct.expectClosed()

	c := n.dial("tcp", boundKey)
	_, _ = io.WriteString(c.conn, proxyHeader)
	c.startUp()
	if p, err := n.l.Peer("001"); err != nil || p.Remote.String() != "192.0.2.5:40000" {
		t.Errorf("got %v, %v", p, err)
	}
}

func TestProxy_Datagram(t *testing.T) {
	c := start(t, boundKey, trusting("127.0.0.0/8")).dial("udp", boundKey)
	c.sendWire(append([]byte(proxyHeader), c.sealed(`#!-agent startup {"version":"v4.7.5"}`)...))
	c.expect("#!-agent ack ")
}

func TestProxy_UnlistedSenderIsNamed(t *testing.T) {
	n := start(t, boundKey, trusting("192.0.2.1/32"))
	c := n.dial("tcp", boundKey)
	_, _ = io.WriteString(c.conn, proxyHeader)
	c.expectClosed()
	n.waitLog("Refused a PROXY protocol header from 127.0.0.1")
}

func TestDescriptors_SilentConnectionsGiveWay(t *testing.T) {
	t.Parallel()
	board := status.NewBoard()
	n := start(t, threeKeys, func(n *node, c *Config) {
		trusting("192.0.2.1/32")(n, c)
		c.Descriptors = descriptors.New(4, board, c.Log) // leaves two descriptors for agents
	})
	silent := []*client{n.dial("tcp", threeKeys), n.dial("tcp", threeKeys)}
	first := n.dial("tcp", line(threeKeys, 1))
	first.startUp()
	n.dial("tcp", line(threeKeys, 2)).startUp()
	for _, c := range silent {
		c.expectClosed()
	}
	n.dial("tcp", line(threeKeys, 3)).expectClosed()
	first.send("1:a:still served")
	next(t, n.events)
	n.waitLog("Too few file descriptors; closed a connection from 127.0.0.1")
	if got := conditions(board); !strings.Contains(got, descriptors.Condition.Name) {
		t.Errorf("conditions: %s", got)
	}
	first.conn.Close()
	check.Eventually(t, "a descriptor is free", func() bool { return n.l.pending.open.Load() == 1 })
	n.dial("tcp", line(threeKeys, 3)).startUp()
}

func TestDropped_NamesSenderAndReason(t *testing.T) {
	n := start(t, threeKeys, nil)
	flood, c := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	flood.startUp()
	c.startUp()
	for range 500 {
		flood.send("no event")
	}
	flood.send("1:keepalived-status:down")
	if got := next(t, n.events); !strings.HasSuffix(got, "keepalived-status:down") {
		t.Errorf("event %q", got)
	}
	c.send("no event either")
	c.send("1:a:seen\x00unseen")
	_, _ = c.conn.Write(c.framed(c.sealed("1:a:half"))[:20])
	c.conn.Close()
	n.waitLog(`sender="agent 002" reason="malformed event"`, `sender="agent 002" reason="zero byte"`, `bytes=20 sender="agent 002" reason="incomplete message"`)
}
