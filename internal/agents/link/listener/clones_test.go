package listener

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sort"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/agents/enrol/refusals"
	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/testkit/check"
)

func withRefusals(_ *node, c *Config) {
	c.Keys = keytable.Open(keytable.File{Home: c.Home})
	c.Refusals = refusals.NewTable(c.Keys, nil, nil)
}

// refused returns the reason, id, name and number of attempts of each refused machine.
func (n *node) refused() string {
	var list []string
	for _, e := range n.l.c.Refusals.Report().Entries {
		list = append(list, fmt.Sprintf("%s %v %s%s %d", e.Machine.Reason, e.Machine.Agent, e.Machine.Name, e.FormerName, e.Tries))
	}
	sort.Strings(list)
	return strings.Join(list, ", ")
}

func (n *node) expectRefusal(keyLine string, counter uint32) {
	n.t.Helper()
	c := n.dial("tcp", keyLine)
	c.count.Local = counter
	c.send("#!-agent startup ")
	c.expectClosed()
}

func TestRefusals_NameMachinesButNoGarbage(t *testing.T) {
	t.Parallel()
	const elsewhere = "004 far-01 192.0.2.0/24 " + secret + "\n"
	n := start(t, threeKeys+elsewhere, func(n *node, c *Config) {
		withRefusals(n, c)
		c.VerifyCounters = true
	})
	for _, garbage := range []string{"GET / HTTP/1.1", "!007!hello", "!001!#AES:short", "!" + strings.Repeat("9", 40) + "!:12345678", "#AES:"} {
		c := n.dial("tcp", threeKeys)
		c.sendWire([]byte(garbage))
		c.expectClosed()
	}
	n.expectRefusal(elsewhere, 0)
	wrong := n.dial("tcp", threeKeys)
	wrong.sendWire([]byte("!002!#AES:" + strings.Repeat("x", 64)))
	wrong.expectClosed()

	working := n.dial("tcp", threeKeys)
	working.count.Local = 50
	working.startUp()
	working.conn.Close()
	n.expectRefusal(threeKeys, 0)

	udp := n.dial("udp", line(threeKeys, 3))
	repeated := udp.sealed("#!-agent startup ")
	udp.sendWire(repeated)
	udp.expect(Ack)
	udp.sendWire(repeated)
	udp.sendWire([]byte(envelope.Ping))
	udp.expect(envelope.Pong)

	n.writeKeys(elsewhere)
	n.l.keys.refresh()
	n.expectRefusal(threeKeys, 60)
	if got, want := n.refused(), "old-counter 001 web-01 1, unknown-agent 001 web-01 1, wrong-address 004 far-01 1, wrong-key 002 db-01 1"; got != want {
		t.Errorf("refused: %s\nwant:    %s", got, want)
	}
}

func TestRefusals_KeyIsInUseOnlyIfTheHolderSpeaks(t *testing.T) {
	t.Parallel()
	n := start(t, threeKeys, withRefusals)
	first := n.dial("tcp", threeKeys)
	first.startUp()
	speak := func() {
		first.send("1:a:event")
		next(t, n.events)
	}
	n.expectRefusal(threeKeys, 10)
	speak()
	n.expectRefusal(threeKeys, 11)
	if got := n.refused(); got != "" {
		t.Errorf("after a late message on a half-open connection: %s", got)
	}
	first.count.Local = 10
	speak()
	n.expectRefusal(threeKeys, 12)
	if got := n.refused(); got != "key-in-use 001 web-01 1" {
		t.Errorf("after a new message of the holder: %s", got)
	}
}

var holder = refusals.Place{Node: "other", Address: netip.MustParseAddr("192.0.2.1")}

// fakeCluster may have every agent's connection at holder.
type fakeCluster struct {
	isShared   atomic.Bool
	last       atomic.Uint64 // 0 if there is no connection
	questions  atomic.Int64
	wasSuspect atomic.Bool
}

func (f *fakeCluster) configure(n *node, c *Config) {
	withRefusals(n, c)
	c.Cluster = f
}

func (f *fakeCluster) HolderOfSharedKey(context.Context, agent.ID, netip.Addr, bool) (refusals.Place, bool) {
	return holder, f.isShared.Load()
}

func (f *fakeCluster) Holder(_ context.Context, _ agent.ID, isSuspect bool) (Holder, bool) {
	f.wasSuspect.Store(isSuspect)
	f.questions.Add(1)
	return Holder{holder, f.last.Load()}, f.last.Load() > 0
}

func TestClone_IsRefusedAtOnceButNoAgentThatMoves(t *testing.T) {
	t.Parallel()
	var cluster fakeCluster
	n := start(t, threeKeys, cluster.configure)
	cluster.last.Store(20)
	n.expectRefusal(threeKeys, 10)
	wasSuspect := cluster.wasSuspect.Load()
	n.expectRefusal(threeKeys, 11)
	if wasSuspect || !cluster.wasSuspect.Load() {
		t.Error("an agent is a suspect only after a refusal")
	}
	if got := n.refused(); got != "" {
		t.Errorf("while the other connection may be half-open: %s", got)
	}
	cluster.last.Store(21)
	n.expectRefusal(threeKeys, 12)
	n.expectRefusal(threeKeys, 30)
	if got := n.refused(); got != "key-in-use 001 web-01 2" {
		t.Errorf("after a new message of the holder: %s", got)
	}
	moved := n.dial("tcp", line(threeKeys, 2))
	moved.count.Local = 21
	moved.startUp()
}

func TestEvict_AndSharedKey(t *testing.T) {
	t.Parallel()
	var cluster fakeCluster
	n := start(t, threeKeys, cluster.configure)
	c := n.dial("tcp", threeKeys)
	c.startUp()
	c.send("1:a:event")
	next(t, n.events)
	ids, newest := n.l.LinkedSince(0)
	later, _ := n.l.LinkedSince(newest)
	k, _ := n.l.Link(1)
	if !slices.Equal(ids, []agent.ID{1}) || later != nil || !k.IsLive || k.First != 1 || k.Last != c.count.Number() || cluster.questions.Load() != 1 {
		t.Fatalf("arrivals %v and %v, link %+v, %d questions", ids, later, k, cluster.questions.Load())
	}

	n.l.Evict(1, k.Number+1, holder)
	c.send("1:a:still here")
	next(t, n.events)
	cluster.isShared.Store(true)
	n.l.Evict(1, k.Number, holder)
	c.expectClosed()
	n.expectRefusal(threeKeys, 10)
	check.Eventually(t, "the link ends", func() bool {
		_, exists := n.l.Link(1)
		return !exists
	})
	if got := n.refused(); got != "key-in-use 001 web-01 2" {
		t.Errorf("refused: %s", got)
	}
	cluster.isShared.Store(false)
	n.dial("tcp", threeKeys).startUp()
}

// withLinks returns a listener whose agents have connected in the order of their ids.
func withLinks(agents agent.ID) *Listener {
	l := &Listener{keys: &keyTable{agents: map[string]*agentState{}}}
	for id := range agents {
		a := &agentState{id: id.String()}
		a.registration.Store(new(registration))
		l.storeLink(a, &link{conn: new(conn), began: time.Now()})
		l.keys.agents[a.id] = a
	}
	return l
}

func TestLinkedSince_BeyondTheRecentLinks(t *testing.T) {
	const agents = 3 * maxRecent
	l := withLinks(agents)
	for _, want := range []int{0, 1, maxRecent, maxRecent + 1, agents} {
		ids, newest := l.LinkedSince(uint64(agents - want))
		if len(ids) != want || newest != agents || want > 0 && int(slices.Min(ids)) != agents-want {
			t.Errorf("%d agents up to link %d, want %d", len(ids), newest, want)
		}
	}
}

// BenchmarkLinkedSince measures a round of the master at a node with 50,000 agents, one of them new.
func BenchmarkLinkedSince(b *testing.B) {
	const agents = 50_000
	l := withLinks(agents)
	for b.Loop() {
		l.LinkedSince(agents - 1)
	}
}
