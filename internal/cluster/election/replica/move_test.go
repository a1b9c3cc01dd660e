package replica

import (
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// move kills the named nodes, and starts each on the host in the same place of hosts.
func (c *cluster) move(names, hosts []string) {
	var images []func(*Config)
	for _, name := range names {
		c.kill(name)
		images = append(images, c.image(name))
	}
	for i, host := range hosts {
		c.start(host, images[i])
	}
}

// awaitSeats waits until the nodes on the hosts are the members, at these addresses.
func (c *cluster) awaitSeats(hosts ...string) {
	c.t.Helper()
	c.eventually("all are members at their addresses", 15*time.Second, func() bool {
		return !slices.ContainsFunc(hosts, func(host string) bool {
			s := c.nodes[host].Status()
			own, _ := s.Member(s.Name)
			return s.Master == "" || len(s.Members) != len(hosts) || own.Address != host || !own.Voter && len(hosts) > 2
		})
	})
}

func letters(s string) []string { return strings.Split(s, "") }

func TestMove_NeedsNoCommand(t *testing.T) {
	for _, tt := range []struct{ members, moved, to, hosts string }{
		{"abc", "a", "x", "xbc"},
		{"abw", "w", "x", "abx"},
		{"ab", "ab", "ba", "ab"},
		{"abc", "bc", "cb", "abc"},
		{"abw", "abw", "bwa", "abw"},
		{"abcde", "de", "ed", "abcde"},
		{"abcde", "de", "ex", "abcex"},
	} {
		t.Run(tt.moved+" of "+tt.members+" to "+tt.to, func(t *testing.T) {
			if testing.Short() && tt.hosts == tt.members {
				t.Skip("not applicable: the race run would report a harmless race in raft (docs/internals/masters.md#new-addresses)")
			}
			formed(t, letters(tt.members), func(t *testing.T, c *cluster) {
				_, lease := c.master()
				c.put(lease, "1")
				c.move(letters(tt.moved), letters(tt.to))
				c.awaitSeats(letters(tt.hosts)...)
				n, lease := c.master()
				c.put(lease, "2")
				c.converge(letters(tt.hosts), "1", "2")
				for _, s := range n.instance().raft.GetConfiguration().Configuration().Servers {
					if strings.Contains(string(s.Address), interimMark) {
						t.Errorf("%s keeps the address %s", s.ID, s.Address)
					}
				}
			})
		})
	}
}

func TestMove_AllNeedOnePromotion(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		hosts := letters("xyz")
		c.move(three, hosts)
		x, y := c.nodes["x"], c.nodes["y"]
		c.wantError(x.Locate(t.Context(), letters("0123456789")...), "at most 9")
		c.wantError(x.Locate(t.Context(), "y", "typo"), "typo")
		check.Must(t, x.Locate(t.Context(), hosts...))
		c.wantNoMaster(hosts...) // the originals could be running behind a partition
		if m, _ := y.Status().Member("c"); m.MovedTo != "z" {
			t.Errorf("b hasn't learnt c's address from a: %+v", m)
		}
		check.Must(t, y.Promote(t.Context(), three...))
		c.awaitSeats(hosts...)
		c.converge(hosts, "1")
	})
}

func TestSwap_RefusesTwoCopiesOfOneMember(t *testing.T) {
	formed(t, three, func(_ *testing.T, c *cluster) {
		c.kill("c")
		c.move(letters("abb"), letters("bac"))
		c.wantNoMaster(three...)
	})
}

func TestClone_DoesNotTakeTheSeatAtARestart(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		c.awaitProblem(c.start("x", c.image("c")), "two nodes have the name c")
		c.kill("c")
		time.Sleep(5 * time.Second)
		if m, _ := c.nodes["a"].Status().Member("c"); m.Address != "c" {
			t.Errorf("the member: %+v", m)
		}
	})
}

func TestStaleNames_AreReportedAndForgotten(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		c.move(three, nil)
		c.stale.Store("a", "c")
		c.stale.Store("b", "c")
		c.stale.Store("c", "b")
		b := c.start("b")
		c.start("c")
		c.wantNoMaster(three...)
		if a, _ := b.Status().Member("a"); a.Reachable {
			t.Errorf("c's answer counts for a: %+v", a)
		}
		c.awaitProblem(c.start("a"), "testudo readdress")
		c.stale.Clear()
		c.awaitSeats(three...)
	})
}

func TestStaleNames_ContentsCountOnlyForTheirHolder(t *testing.T) {
	formed(t, three, func(_ *testing.T, c *cluster) {
		_, lease := c.master("a")
		c.stale.Store("b", "a")
		c.stale.Store("c", "a")
		c.wantError(c.putFile(lease, "file"), `leads to node "a"`)
	})
}
