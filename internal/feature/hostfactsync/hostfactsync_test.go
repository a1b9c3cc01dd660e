package hostfactsync

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
	"unique"

	"testudo/internal/agents/db/hostfacts"
	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/agents/vulnerability/finding"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/throttle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/pairtest"
)

func hostWith(revision uint64, packages int, vendor string) *hostfacts.Host {
	h := &hostfacts.Host{Revision: revision, System: hostfacts.System{Platform: "debian", Architecture: "x86_64"}}
	for i := range packages {
		h.Packages = append(h.Packages, unique.Make(hostfacts.Package{
			Name: fmt.Sprint("library-", i), Version: "1.2.3-4", Architecture: "amd64", Source: "source", Format: "deb", Vendor: vendor,
		}))
	}
	h.Ports = append(h.Ports, unique.Make(hostfacts.Port{Protocol: "tcp", Address: "::", Number: 22, Process: "sshd"}))
	h.Failed = append(h.Failed, unique.Make(hostfacts.Check{Policy: "cis", ID: -1, Title: "Locked"}))
	return h
}

func haveSameFacts(a, b *hostfacts.Host) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.System == b.System && slices.Equal(a.Packages, b.Packages) && slices.Equal(a.Ports, b.Ports) &&
		slices.Equal(a.Failed, b.Failed) && slices.Equal(a.Passed, b.Passed)
}

func firstIDs(n int) (ids []agent.ID) {
	for i := range n {
		ids = append(ids, agent.ID(i+1))
	}
	return ids
}

// cluster is a master whose worker "w" gives the same entry for all agents, or hangs if it has none.
type cluster struct {
	*Master
	t          *testing.T
	entry      atomic.Pointer[hostfacts.Entry]
	holder     atomic.Uint64
	disconnect func()
}

func newCluster(t *testing.T, h *hostfacts.Host) *cluster {
	c := &cluster{t: t}
	c.entry.Store(&hostfacts.Entry{Host: h})
	c.Master = NewMaster(MasterConfig{
		Cluster: &fanout.Cluster{Self: "m"},
		Holder:  func(agent.ID) uint64 { return c.holder.Load() }, Scanning: &finding.Current{}, Pacer: &throttle.Pacer{},
		Agents: func(context.Context) ([]agent.ID, []string) { return firstIDs(1), []string{"w"} },
	})
	_, _, c.disconnect = pairtest.Connect(t, "w", false, pairtest.Of(c.c.Cluster.Offer, c.Offer), pairtest.Of(Worker{Own: c.source}.Offer))
	pairtest.Connect(t, "older", false, pairtest.Of(c.c.Cluster.Offer, c.Offer), pairtest.Of())
	synctest.Wait()
	return c
}

func (c *cluster) source(ctx context.Context, _ hostfacts.Topics, ids []agent.ID, _ time.Time) []hostfacts.Entry {
	e := c.entry.Load()
	if e == nil {
		<-ctx.Done()
		return nil
	}
	return slices.Repeat([]hostfacts.Entry{*e}, len(ids))
}

func (c *cluster) expect(node string, h *hostfacts.Host, gap hostfacts.Gap) *hostfacts.Host {
	c.t.Helper()
	e := c.Entries(c.t.Context(), hostfacts.Software, firstIDs(1), []string{node})[0]
	if e.Gap != gap || !haveSameFacts(e.Host, h) {
		c.t.Errorf("got the gap %q, want %q; the facts are right: %t", e.Gap, gap, haveSameFacts(e.Host, h))
	}
	return e.Host
}

func TestMaster_FollowsTheWorker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		before, after := hostWith(1, 2, ""), hostWith(2, 3, "")
		c := newCluster(t, before)
		c.expect("unknown", nil, hostfacts.NeverConnected)
		first := c.expect("w", before, hostfacts.NoGap)
		if c.expect("w", before, hostfacts.NoGap) != first {
			t.Error("unchanged facts were copied again")
		}
		c.entry.Store(&hostfacts.Entry{Gap: hostfacts.Stale})
		c.expect("w", before, hostfacts.Stale)
		c.entry.Store(nil)
		began := time.Now()
		c.expect("w", before, hostfacts.NodeAbsent)
		c.expect("w", before, hostfacts.NodeAbsent)
		if waited := time.Since(began); waited != replyTimeout+probeTimeout {
			t.Errorf("two questions have waited %v for a hanging worker", waited)
		}
		c.entry.Store(&hostfacts.Entry{Host: after})
		c.expect("w", after, hostfacts.NoGap)
		pairtest.Connect(t, "wazuh", true, pairtest.Of(c.c.Cluster.Offer, c.Offer), pairtest.Of())
		synctest.Wait()
		c.expect("wazuh", nil, hostfacts.NodeUnable)
		c.expect("older", nil, hostfacts.NodeUnable)
	})
}

func TestMaster_CopiesAheadAndForgetsFormerHolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := hostWith(1, 2, "")
		c := newCluster(t, h)
		go c.Run(t.Context())
		pairtest.Quiet(aheadPause)
		c.expect("gone", nil, hostfacts.NodeAbsent)
		c.c.Scanning.Use(&feed.Set{})
		pairtest.Quiet(time.Second)
		c.disconnect()
		c.expect("w", h, hostfacts.NodeAbsent)
		c.holder.Add(1)
		c.expect("w", nil, hostfacts.NodeAbsent)
	})
}

func TestMaster_Pages(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		for agents, h := range map[int]*hostfacts.Host{pageAgents + 1: hostWith(1, 2, ""), 2: hostWith(1, 300, strings.Repeat("v", 2000))} {
			entries := newCluster(t, h).Entries(t.Context(), hostfacts.Software, firstIDs(agents), slices.Repeat([]string{"w"}, agents))
			for i, e := range entries {
				if !haveSameFacts(e.Host, h) || e.Host.ID != agent.ID(i+1) || &e.Host.Packages[0] != &entries[0].Host.Packages[0] {
					t.Fatalf("agent %d of %d has wrong or unshared facts, and the gap %q", i+1, agents, e.Gap)
				}
			}
		}
	})
}

func TestMaster_LimitsAWorkersCopies(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		large, small := hostWith(1, 100, ""), hostWith(2, 1, "")
		c := newCluster(t, large)
		c.copies.limit = 10_000
		c.expect("w", large, hostfacts.NoGap)
		c.entry.Store(&hostfacts.Entry{Host: small})
		c.expect("w", nil, hostfacts.Oversized)
		pairtest.Quiet(weighPause)
		c.expect("w", small, hostfacts.NoGap)
	})
}

func TestWorker_KnowsOnlyItsOwnAgents(t *testing.T) {
	c := &cluster{}
	c.entry.Store(&hostfacts.Entry{Host: hostWith(1, 1, "")})
	entries := Worker{"w", c.source}.Entries(t.Context(), hostfacts.Software, firstIDs(2), []string{"other", "w"})
	if entries[0] != (hostfacts.Entry{Gap: hostfacts.Elsewhere}) || entries[1] != *c.entry.Load() {
		t.Errorf("got %+v", entries)
	}
}

func TestDecodeReply_Refuses(t *testing.T) {
	h := hostWith(1, 1, "")
	for name, entries := range map[string][]hostfacts.Entry{
		"no agent":              nil,
		"a further agent":       {{Host: h}, {Host: h}},
		"neither facts nor gap": {{}},
		"a long text":           {{Host: hostWith(1, 1, strings.Repeat("v", hostfacts.MaxTextBytes+1))}},
		"a long list":           {{Host: &hostfacts.Host{Revision: 1, Ports: slices.Repeat(h.Ports, hostfacts.MaxItems+1)}}},
	} {
		if _, err := decodeReply(encodeReply(entries, []uint64{0, 0}), firstIDs(1), []*hostfacts.Host{nil}); err == nil {
			t.Errorf("a reply with %s is accepted", name)
		}
	}
}

func FuzzDecode(f *testing.F) {
	h := hostWith(1, 2, "")
	f.Add(encodeReply([]hostfacts.Entry{{Host: h}, {Host: h}, {Host: h, Gap: hostfacts.Stale}}, []uint64{0, 1, 0}))
	f.Add(request{hostfacts.Ports, time.Second, firstIDs(2), []uint64{0, 7}}.encode())
	f.Fuzz(func(t *testing.T, payload []byte) {
		if q, err := decodeRequest(payload); err == nil && (len(q.ids) > pageAgents || q.patience > hostfacts.Patience) {
			t.Errorf("the request %+v exceeds a limit", q)
		}
		entries, err := decodeReply(payload, firstIDs(3), []*hostfacts.Host{nil, h, nil})
		if err != nil {
			return
		}
		for _, e := range entries {
			if e.Host == nil && e.Gap.String() == "" {
				t.Error("an agent has neither facts nor a reason")
			}
		}
	})
}

// BenchmarkCopy_10000Hosts encodes and decodes hosts of 700 packages whose lists aren't shared.
func BenchmarkCopy_10000Hosts(b *testing.B) {
	ids, template := firstIDs(10_000), hostWith(1, 700, "Maintainers <team@example.org>")
	var entries []hostfacts.Entry
	for range ids {
		entries = append(entries, hostfacts.Entry{Host: &hostfacts.Host{Revision: 1, Packages: slices.Clone(template.Packages)}})
	}
	for b.Loop() {
		var pool hostfacts.Pool
		for rest := entries; len(rest) > 0; {
			page, err := decodeReply(encodeReply(rest, make([]uint64, len(rest))), ids, nil)
			check.Must(b, err)
			for _, e := range page {
				pool.Share(e.Host)
			}
			rest = rest[len(page):]
		}
	}
}
