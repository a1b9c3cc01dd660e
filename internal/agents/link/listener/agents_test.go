package listener

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/testkit/check"
)

func TestClaim_SecondAgentWithOneKey(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	first := n.dial("tcp", threeKeys)
	first.startUp()

	second := n.dial("tcp", threeKeys)
	second.send("#!-agent startup ")
	second.expectClosed()
	if log := n.log.String(); !strings.Contains(log, "Agent key already in use: agent ID '001'") {
		t.Errorf("the log has\n%s", log)
	}
	byUDP := n.dial("udp", threeKeys)
	byUDP.send("#!-agent startup ")
	byUDP.sendWire([]byte(envelope.Ping))
	byUDP.expect(envelope.Pong) // getting the pong first proves that the start-up message wasn't acknowledged

	first.send("1:a:still here")
	if got := next(t, n.events); !strings.HasSuffix(got, "still here") {
		t.Errorf("event %q", got)
	}
	first.conn.Close()
	n.dial("tcp", threeKeys).startUp()
}

// TestClaim_EndComesLate reconnects an agent before the close of its previous
// connection arrives, as happens behind a load balancer.
func TestClaim_EndComesLate(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	former := n.dial("tcp", threeKeys)
	former.startUp()
	again := n.dial("tcp", threeKeys)
	again.send("#!-agent startup ")
	waiting := time.NewTimer(closeWait / 10)
	<-waiting.C
	former.conn.Close()
	again.expect("#!-agent ack ")
}

func TestClaim_OvertakesSilentConnection(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.OvertakeAfter = time.Millisecond })
	silent := n.dial("tcp", threeKeys)
	silent.startUp()
	n.dial("tcp", threeKeys).startUp()
	silent.expectClosed()
}

func TestClaim_OnlyTheKeyOvertakes(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.OvertakeAfter = time.Millisecond })
	silent := n.dial("tcp", threeKeys)
	silent.startUp()
	stranger := n.dial("tcp", threeKeys)
	stranger.sendWire([]byte("!001!#AES:" + strings.Repeat("x", 64)))
	stranger.expectClosed()
	if err := n.l.Send("001", []byte("#!-x")); err != nil {
		t.Fatal(err)
	}
	silent.expect("#!-x")
}

func TestKeys_ChangeWhileRunning(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	staying, leaving := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	staying.startUp()
	leaving.startUp()

	// A new agent is accepted immediately, both after an added line and after other
	// changes.
	keys := threeKeys + "004 new-01 any k4\n"
	n.writeKeys(keys)
	fresh := n.dial("tcp", line(keys, 4))
	fresh.startUp()
	keys = strings.ReplaceAll(keys, "002 db-01", "002 !db-01") + "005 new-02 any k5\n"
	n.writeKeys(keys)
	n.dial("tcp", line(keys, 5)).startUp()
	leaving.send("1:a:removed")
	leaving.expectClosed()
	if err := n.l.Send("002", []byte("#!-x")); !errors.Is(err, ErrUnknownAgent) {
		t.Errorf("sent to a removed agent: %v", err)
	}

	// An unchanged agent keeps its connection, and a changed key takes effect.
	staying.send("1:a:staying")
	if got := next(t, n.events); !strings.HasSuffix(got, "staying") {
		t.Errorf("event %q", got)
	}
	keys = strings.Replace(keys, "004 new-01 any k4", "004 new-01 any other", 1)
	n.writeKeys(keys)
	fresh.conn.Close()
	other := n.dial("tcp", line(keys, 4))
	other.send("1:a:other key")
	if got := next(t, n.events); got != "1:[004] (new-01) any->a:other key" {
		t.Errorf("event %q", got)
	}
}

// TestKeys_ArriveLate checks that an agent isn't refused if it connects shortly before
// its new key arrives from another node.
func TestKeys_ArriveLate(t *testing.T) {
	t.Parallel()
	queries := make(chan string, 10)
	n := start(t, threeKeys, func(_ *node, c *Config) {
		c.KeyWait, c.UnknownKey = testTimeout, func(query string) { queries <- query }
	})
	for _, tc := range []struct{ line, query string }{{"004 new-01 any k4", "id:004"}, {"001 web-01 any other", "id:001"}} {
		c := n.dial("tcp", tc.line)
		c.send("#!-agent startup ")
		if got := next(t, queries); got != tc.query {
			t.Errorf("asked for %q, want %q", got, tc.query)
		}
		n.writeKeys("005 unrelated any k5\n")
		check.Eventually(t, "new keys", func() bool { return n.l.keys.byID([]byte("005")) != nil })
		n.writeKeys(tc.line + "\n")
		c.expect("#!-agent ack ")
	}
	if s := n.l.Statistics(); s.Unknown != 0 || len(queries) > 0 {
		t.Errorf("%d messages refused, %d more queries", s.Unknown, len(queries))
	}
}

// TestKeys_RemovedAgentWithWrongKey sends a message with a wrong key, which triggers a
// reload of client.keys. The reload removes the agent, and the message must still be
// refused cleanly.
func TestKeys_RemovedAgentWithWrongKey(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.KeyInterval = time.Hour })
	n.writeKeys(strings.Replace(threeKeys, "001 web-01", "001 !web-01", 1))
	removed := n.dial("tcp", "001 web-01 any wrong")
	removed.send("#!-agent startup ")
	removed.expectClosed()
	n.dial("tcp", line(threeKeys, 2)).startUp()
}

// TestMessage_Panic checks that a panic in the handler only closes the sender's
// connection.
func TestMessage_Panic(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, nil)
	for i, network := range []string{"tcp", "udp"} {
		c := n.dial(network, line(threeKeys, 1+i))
		c.startUp()
		c.send("#!-panic")
		if network == "tcp" {
			c.expectClosed()
		}
	}
	n.dial("udp", line(threeKeys, 3)).startUp()
	if !strings.Contains(n.log.String(), "a mistake") {
		t.Errorf("log: %s", n.log)
	}
}

// TestKeys_ManyNewAgentsAtOnce connects several new agents concurrently. Each must be
// accepted, whichever connection triggers the reload of the keys.
func TestKeys_ManyNewAgentsAtOnce(t *testing.T) {
	n := start(t, threeKeys, nil)
	for round := range 20 {
		keys := threeKeys
		for i := range 8 {
			keys += fmt.Sprintf("%d new-%d any k%d\n", 100+10*round+i, i, i)
		}
		agents := make([]*client, 8)
		for i := range agents {
			agents[i] = n.dial("tcp", line(keys, 4+i))
		}
		n.writeKeys(keys)
		var connecting sync.WaitGroup
		for _, a := range agents {
			connecting.Go(func() { a.sendWire(a.sealed(`#!-agent startup {"version":"v4.7.5"}`)) })
		}
		connecting.Wait()
		for _, a := range agents {
			a.expect("#!-agent ack ")
		}
	}
}

func TestKeys_Lines(t *testing.T) {
	t.Parallel()
	n := start(t, strings.Join([]string{
		"001 web-01 10.0.0.7 k", // refused: the test connects from 127.0.0.1
		"002 a|b:c any k",
		"003 net 127.0.0.0/255.0.0.0 k",
		"003 twice any other",
		"004 wrong 10.0.0 k",
		"no line",
		"005 gone any k",
		"006 six ::1 k",
	}, "\n"), nil)
	for id, want := range map[string]string{
		"001": "", "002": "1:[002] (a||b|:c) any->x", "003": "1:[003] (net) 127.0.0.0->x", "004": "", "005": "1:[005] (gone) any->x", "006": "",
	} {
		c := n.dial("tcp", id+" name any k")
		c.send("1:x")
		if want == "" {
			c.expectClosed()
			continue
		}
		if got := next(t, n.events); got != want {
			t.Errorf("event %q, want %q", got, want)
		}
	}
	for _, want := range []string{"(1408): Invalid ID 001 for the source ip: '127.0.0.1' (name 'web-01').", "(1237): Invalid ip address: '10.0.0'.", "(1401)"} {
		if log := n.log.String(); !strings.Contains(log, want) {
			t.Errorf("the log lacks %q:\n%s", want, log)
		}
	}
	if r, err := newRegistration(keyLine(t, "006 six ::1 k")); err != nil || r.origin != "[006] (six) 0000|:0000|:0000|:0000|:0000|:0000|:0000|:0001" {
		t.Errorf("got %v, %v", r, err)
	}
}

func TestCounters_Verified(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.VerifyCounters, c.CounterFlush = true, 1 })
	c := n.dial("tcp", threeKeys)
	c.startUp()
	wire := c.sealed("1:a:once")
	c.sendWire(wire)
	next(t, n.events)
	c.sendWire(wire)
	c.expectClosed()
	if log := n.log.String(); !strings.Contains(log, "(1407): Duplicated counter for 'web-01'.") || !strings.Contains(log, "Duplicate error:") {
		t.Errorf("the log has\n%s", log)
	}
}

func TestCounters_GoOnAfterRestart(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(_ *node, c *Config) { c.CounterFlush = 1 })
	c := n.dial("tcp", threeKeys)
	c.startUp()
	for i := range 3 {
		if err := n.l.Send("001", []byte("#!-x")); err != nil {
			t.Fatal(err)
		}
		c.expect("#!-x")
		c.send(fmt.Sprintf("1:a:%d", i))
		next(t, n.events)
	}
	c.conn.Close()
	n.stop()
	if got, want := n.read("queue/rids/sender_counter"), n.l.counters.latest().String(); got != want || want == "0:0:" {
		t.Errorf("sender_counter holds %q, want %q", got, want)
	}
	if got := n.read("queue/rids/001"); got != "0:4:" {
		t.Errorf("the agent's counter is %q", got)
	}
}

// TestUnknownKey_Queries checks the queries passed to Config.UnknownKey.
func TestUnknownKey_Queries(t *testing.T) {
	t.Parallel()
	queries := make(chan string, 10)
	n := start(t, line(threeKeys, 1)+"\n", func(_ *node, c *Config) { c.UnknownKey = func(query string) { queries <- query } })
	for _, tc := range []struct{ line, id, want string }{
		{"003 old-01 any k", "003", "id:003"},
		{"003 old-01 any k", "", "ip:127.0.0.1"},
		{"001 web-01 any wrong", "001", "id:001"},
	} {
		c := n.dial("tcp", tc.line)
		c.id = tc.id
		c.send("#!-agent startup ")
		c.expectClosed()
		if got := next(t, queries); got != tc.want {
			t.Errorf("asked for %q, want %q", got, tc.want)
		}
	}
	n.dial("tcp", threeKeys).startUp()
	if len(queries) > 0 {
		t.Errorf("asked for %q", <-queries)
	}
}

// TestLookUp_LinkLocal checks that an IPv6 zone is ignored when an agent is identified
// by id or by address.
func TestLookUp_LinkLocal(t *testing.T) {
	t.Parallel()
	n := start(t, "001 web-01 fe80::1 "+secret+"\n", nil)
	for _, id := range [][]byte{[]byte("001"), nil} {
		var s sender
		if err := n.l.identify(&s, id, netip.MustParseAddr("fe80::1%eth0")); err != nil || s.agent.id != "001" {
			t.Errorf("id %q: %v", id, err)
		}
		if err := n.l.identify(&sender{}, id, netip.MustParseAddr("fe80::2%eth0")); err == nil {
			t.Errorf("id %q: another address is accepted", id)
		}
	}
}

// TestHear_AfterWait sends three messages in one write and blocks the handling of the
// second. The time recorded for the third must be when it was handled, not when it was
// read.
func TestHear_AfterWait(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, func(n *node, _ *Config) { n.controls = make(chan string) })
	c := n.dial("tcp", threeKeys)
	together := slices.Concat(c.framed([]byte(envelope.Ping)), c.framed(c.sealed("#!-wait")), c.framed(c.sealed("1:a:text")))
	if _, err := c.conn.Write(together); err != nil {
		t.Fatal(err)
	}
	c.expect(envelope.Pong)
	answered := time.Now()
	next(t, n.controls)
	next(t, n.events)
	if heard := n.l.keys.byID([]byte("001")).lastHeard(); heard.Before(answered) {
		t.Errorf("the event counts as heard %v before the wait", answered.Sub(heard))
	}
}
