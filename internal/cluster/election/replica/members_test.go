package replica

import (
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func (c *cluster) wantError(err error, text string) {
	c.t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		c.t.Errorf("got error %v, want %q", err, text)
	}
}

func (c *cluster) awaitProblem(n *node, text string) {
	c.t.Helper()
	c.eventually(n.name+" reports "+text, 10*time.Second, func() bool { return strings.Contains(n.Status().Problem, text) })
}

func TestFounding_WaitsForAMajorityOfTheList(t *testing.T) {
	simulate(t, three, func(t *testing.T, c *cluster) {
		a := c.start("a")
		time.Sleep(2 * patience)
		c.awaitProblem(a, "when 2 of the 3 listed nodes are running")
		if HasState(a.cfg.Dir) || !a.hasCondition(ConditionProblem.Name) {
			t.Error("a lone node has founded the cluster, or doesn't warn")
		}
		c.start("b")
		check.Must(c.t, a.WaitMember(c.within(5*time.Second), "b"))
		c.awaitVoters(a, "a")
		c.start("c")
		check.Must(c.t, a.WaitMember(c.within(5*time.Second), "c"))
		if got := a.voters(); !slices.Equal(got, three) {
			t.Errorf("voters: %v", got)
		}
	})
}

func TestFounding_WipedMasterJoinsInstead(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		for _, name := range three {
			c.kill(name)
		}
		c.wipe("a")
		c.start("b")
		a := c.start("a")
		c.awaitProblem(a, "member of an existing cluster")
		if lease := c.nodes["b"].lease(); lease != nil {
			t.Fatal("the wiped node has voted")
		}
		c.start("c")
		c.converge(three, "1")
		c.awaitVoters(a, three...)
	})
}

func TestJoin_WaitsUntilTheFounderIsReady(t *testing.T) {
	simulate(t, two, func(t *testing.T, c *cluster) {
		a, err := c.open("a")
		check.Must(c.t, err)
		go a.Run(t.Context())
		check.Must(c.t, a.Bootstrap(t.Context()))
		lease, err := a.WaitLease(t.Context())
		check.Must(c.t, err)
		c.awaitProblem(c.start("b"), "still importing")
		c.wantError(a.WaitMember(c.within(time.Second), "b"), "still importing")
		lease.Ready()
		check.Must(c.t, a.WaitMember(c.within(5*time.Second), "b"))
	})
}

func TestJoin_Refusals(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		tests := map[string]struct {
			adjust func(*Config)
			want   string
		}{
			"twin":     {func(cfg *Config) { cfg.Name = "b" }, "two nodes have the name b, at b and at twin"},
			"hidden":   {func(cfg *Config) { cfg.Address = "nowhere" }, "can't reach hidden at nowhere"},
			"squatter": {func(cfg *Config) { cfg.Address = "c" }, "belongs to member c"},
			"foreign":  {func(cfg *Config) { cfg.Cluster = "other" }, `belongs to cluster "test"`},
		}
		for name, test := range tests {
			c.awaitProblem(c.start(name, test.adjust), test.want)
		}
		if members := c.nodes["a"].Status().Members; len(members) != 3 {
			t.Errorf("members: %+v", members)
		}
	})
}

func TestJoin_LimitsTheMembers(t *testing.T) {
	formed(t, strings.Split("abcdefghi", ""), func(_ *testing.T, c *cluster) {
		c.awaitProblem(c.start("j"), "9 members already")
	})
}

func TestJoin_MemberWithANewAddressVotesAgain(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("c")
		moved := c.start("moved", func(cfg *Config) { cfg.Name, cfg.Dir = "c", c.nodes["c"].cfg.Dir })
		c.put(lease, "1")
		c.converge([]string{"moved"}, "1")
		c.awaitVoters(a, three...)
		if m, _ := moved.Status().Member("c"); m.Address != "moved" {
			t.Errorf("the member: %+v", m)
		}
	})
}

func TestRemove_LastsUntilRejoin(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		check.Must(c.t, c.nodes["b"].Remove(t.Context(), "a")) // a is the master
		if s := c.nodes["a"].Status(); !s.Removed || len(c.nodes["a"].keys()) > 0 {
			t.Errorf("the removed node: %+v", s)
		}
		next, _ := c.master()
		c.awaitVoters(next, next.name)

		c.nodes["a"].stop()
		a := c.start("a")
		check.Must(c.t, a.Rejoin(t.Context()))
		c.eventually("the master refuses a", 5*time.Second, func() bool { return a.Status().Removed })

		check.Must(c.t, a.Allow(t.Context(), "a"))
		check.Must(c.t, a.Rejoin(t.Context()))
		check.Must(c.t, a.WaitMember(c.within(5*time.Second), "a"))
		c.converge(three, "1")
		c.awaitVoters(a, three...)
	})
}

func TestRemove_DeadMemberFirst(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("c")
		time.Sleep(time.Second)
		c.wantError(a.Remove(t.Context(), "b"), "remove the unreachable members first")
		c.wantError(a.Remove(t.Context(), "x"), "isn't a member")
		c.wantError(a.Disband(), "is still a member")
		check.Must(c.t, a.Remove(t.Context(), "c"))
		returned := c.start("c")
		c.eventually("c learns of its removal", 5*time.Second, func() bool { return returned.Status().Removed })

		check.Must(c.t, a.Remove(t.Context(), "b"))
		c.wantError(a.Remove(t.Context(), "a"), "can't hand over")
		check.Must(c.t, a.Disband())
		time.Sleep(5 * time.Second)
		if HasState(a.cfg.Dir) || lease.Err() == nil {
			t.Error("the state or the lease has survived Disband")
		}
	})
}

func TestCommand_WithoutAMaster(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		c.kill("a")
		if err := c.nodes["b"].Transfer(t.Context(), "b"); !errors.Is(err, ErrNoMaster) {
			t.Errorf("Transfer: %v, want ErrNoMaster", err)
		}
		s := c.nodes["b"].Survey(t.Context())
		if a, _ := s.Member("a"); a.Reachable || s.Majority || s.Reason != "lost contact with a" {
			t.Errorf("Survey: %+v", s)
		}
	})
}

// A removal is recorded in the ledger before raft's configuration changes, and the master
// may die in between. The removed node must keep its log while it is still a voter.
func TestRemove_NodeKeepsItsLogWhileItVotes(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("b")
		time.Sleep(time.Second)
		check.Must(c.t, lease.l.commit(kindChange, ledger.Put(tableRemoved, "c", nil)))
		check.Must(c.t, c.nodes["c"].join(t.Context(), c.nodes["c"].instance().id, a.name))
		if c.nodes["c"].Status().Removed {
			t.Fatal("the node has deleted a log that the majority needs")
		}
		c.put(lease, "1")
		c.start("b")
		c.eventually("c is removed", 10*time.Second, func() bool { return c.nodes["c"].Status().Removed })
	})
}

func TestHandOver_SecondOfTwoGetsTheContentsOfCommitsUnderWay(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		b := c.nodes["b"]
		check.Must(c.t, b.WaitMember(t.Context(), "b"))
		// Simulate a race: the master has found b up to date, but commits a file before it
		// makes b a voter.
		c.preventFetches([]string{"b"}, one)
		check.Must(c.t, c.putFile(lease, "file"))
		target, _ := findServer(a.instance().servers(), withName("b"))
		check.Must(c.t, lease.l.acquire(t.Context(), lease.l.turn))
		check.Must(c.t, lease.l.makeVoter(t.Context(), target))
		record, _ := lease.Get(ledger.Files, "file")
		if !b.contents.Has(record.Content) {
			t.Error("b votes, but lacks an acknowledged file")
		}
		lease.l.turn.release()
	})
}

// A master that stops while a third member joins is one of only two voters after its hand-over.
func TestHandOver_StoppingMasterWaitsForTheThirdVoter(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		check.Must(t, lease.l.acquire(t.Context(), lease.l.turn))
		for _, s := range lease.l.standbys() {
			check.Must(t, lease.l.changeMembers(func(r *raft.Raft) { r.DemoteVoter(s.ID, 0, writeTimeout) }))
		}
		c.isolate("c", true)
		lease.l.turn.release()

		time.AfterFunc(100*time.Millisecond, func() { c.isolate("c", false) })
		a.stop()
		next, lease := c.master("b")
		c.awaitVoters(next, three...)
		c.put(lease, "1")
	})
}

func TestCommit_SpreadsContentsAgainForNewVoters(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		// Block the commit on b's disk, so that it begins with three voters and ends with
		// five.
		joined := make(chan struct{})
		c.nodes["b"].setFault(func(op string) error {
			if op == content.OpSync {
				<-joined
			}
			return nil
		})
		c.nodes["c"].setFault(contentsFull)
		committed := make(chan error)
		go func() { committed <- c.putFile(lease, "file") }()
		c.start("d")
		c.start("e")
		c.awaitVoters(a, "a", "b", "c", "d", "e")
		c.preventFetches([]string{"d", "e"}, two)
		close(joined)
		check.Must(c.t, <-committed)
		c.kill("a")
		c.kill("b")
		c.nodes["c"].fault.Store(nil)
		_, next := c.master()
		c.checkFile(next, "file")
	})
}

// preventFetches blocks connections from nodes to sources. Connections in the other
// direction still work.
func (c *cluster) preventFetches(nodes, sources []string) {
	for _, name := range nodes {
		for _, source := range sources {
			c.link(name, source).Partition(true)
		}
	}
}

func TestRemove_LeavesContentsOnAMajority(t *testing.T) {
	formed(t, []string{"a", "b", "c", "d", "e"}, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.nodes["d"].setFault(contentsFull)
		c.nodes["e"].setFault(contentsFull)
		c.preventFetches([]string{"d", "e"}, three)
		check.Must(c.t, c.putFile(lease, "file"))
		c.wantError(a.Remove(t.Context(), "b"), "no space left")
		c.nodes["d"].fault.Store(nil)
		c.nodes["e"].fault.Store(nil)
		check.Must(c.t, a.Remove(t.Context(), "b"))
		check.Must(c.t, a.Remove(t.Context(), "c"))
		c.kill("a")
		_, next := c.master("d", "e")
		c.checkFile(next, "file")
	})
}

func TestReport_AllowsForThePeersClock(t *testing.T) {
	formed(t, one, func(t *testing.T, c *cluster) {
		peer := &node{c: c, name: "ahead"}
		go serve(t.Context(), peer.Listen(ProtocolControl), func(context.Context, *controlRequest, io.Reader) controlResponse {
			now := time.Now().Add(time.Hour)
			return controlResponse{Node: report{Now: now, LastContact: now.Add(-time.Minute)}}
		})
		got, err := c.nodes["a"].askReport(t.Context(), peer.name)
		if age := time.Since(got.LastContact); err != nil || age != time.Minute {
			t.Errorf("the last contact was %v ago; error %v", age, err)
		}
	})
}
