package replica

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

// image copies a node's state, and returns the option that starts a node from the copy.
func (c *cluster) image(name string) func(*Config) {
	synctest.Wait()
	dir := c.t.TempDir()
	check.Must(c.t, os.CopyFS(dir, os.DirFS(filepath.Join(c.dir, name))))
	return func(cfg *Config) { cfg.Dir, cfg.Name, cfg.Witness = dir, name, name == "w" }
}

func (c *cluster) wantNoMaster(names ...string) {
	c.t.Helper()
	if check.Poll(5*time.Second, 50*time.Millisecond, func() bool {
		for _, name := range names {
			if c.nodes[name].lease() != nil {
				return true
			}
		}
		return false
	}) {
		c.t.Fatalf("one of %v has become the master", names)
	}
}

func TestClone_IsRefusedWhileTheOriginalRuns(t *testing.T) {
	for _, members := range []string{"a", "ab", "abw"} {
		for _, original := range strings.Split(members, "") {
			for _, address := range []string{"x", original} {
				t.Run(members+"/"+original+" at "+address, func(t *testing.T) {
					formed(t, strings.Split(members, ""), func(_ *testing.T, c *cluster) {
						_, lease := c.master()
						clone := c.start("x", c.image(original), func(cfg *Config) { cfg.Address = address })
						c.wantNoMaster("x")
						c.awaitProblem(clone, "two nodes have the name "+original)
						c.put(lease, "the term goes on")
						if log := clone.log.String(); !strings.Contains(log, "give it an empty home") {
							c.t.Errorf("the clone's log has no remedy:\n%s", log)
						}
					})
				})
			}
		}
	}
}

func TestClone_OwnProbeDoesNotProveItsAddress(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		for _, name := range three {
			c.kill(name)
		}
		b := c.start("b")
		b.answerControl(t.Context(), &controlRequest{Cluster: "test", Op: opReport, Node: b.fullReport()}, nil)
		if b.reached.Load() {
			t.Error("the node may stand for election, although only it has reached itself")
		}
		c.start("c")
		c.master("b", "c")
	})
}

func TestMove_OnlyVoterNeedsAPromotion(t *testing.T) {
	for _, promoted := range []string{"x", "b"} {
		t.Run(promoted, func(t *testing.T) {
			formed(t, two, func(t *testing.T, c *cluster) {
				_, lease := c.master()
				c.kill("b")
				c.put(lease, "1")
				c.kill("a")
				c.start("b")
				c.start("x", c.image("a"))
				c.wantNoMaster("x", "b")
				s := c.nodes["b"].Survey(t.Context())
				own, _ := s.Member("b")
				if moved, _ := s.Member("a"); !moved.Reachable || moved.LastIndex <= own.LastIndex {
					t.Errorf("the standby doesn't show the moved member's newer log: %+v", moved)
				}
				check.Must(t, c.nodes[promoted].Promote(t.Context()))
				c.converge([]string{"x", "b"}, "1")
			})
		})
	}
}

func TestMove_OnlyMemberGoesOn(t *testing.T) {
	formed(t, one, func(_ *testing.T, c *cluster) {
		c.kill("a")
		moved := c.start("x", c.image("a"))
		c.eventually("the address is updated", 5*time.Second, func() bool { return moved.Status().MasterAddress == "x" })
		_, lease := c.master("x")
		c.put(lease, "1", "2", "3")
		c.awaitProblem(c.start("a"), "two nodes have the name a")
		c.wantNoMaster("a")
		c.put(lease, "the term goes on")
	})
}

func TestClone_OfTheOnlyMemberGivesWayToMoreChanges(t *testing.T) {
	formed(t, one, func(_ *testing.T, c *cluster) {
		c.kill("a")
		image := c.image("a")
		c.start("x", image)
		time.Sleep(2 * time.Second)
		c.kill("x")
		c.start("a")
		_, lease := c.master("a")
		c.put(lease, strings.Split("123456789", "")...)
		c.awaitProblem(c.start("x", image), "two nodes have the name a")
		c.put(lease, "the term goes on")
	})
}

func TestRollback_OfTheOnlyVoter(t *testing.T) {
	for name, standbyRuns := range map[string]bool{"is noticed": true, "is noticed late": false} {
		t.Run(name, func(t *testing.T) {
			formed(t, two, func(t *testing.T, c *cluster) {
				_, lease := c.master()
				old := c.image("a")
				c.put(lease, "1", "2")
				time.Sleep(2 * time.Second)
				c.kill("a")
				if standbyRuns {
					c.start("a", old)
					c.wantNoMaster("a")
					c.kill("a")
					c.kill("b")
					a := c.start("a", old)
					c.wantNoMaster("a") // a remembers its rollback, although b is off
					c.start("b")
					time.Sleep(2 * time.Second)
					check.Must(t, a.Promote(t.Context()))
					c.converge(two, "1", "2")
					return
				}
				c.kill("b")
				c.start("a", old)
				_, lease = c.master()
				c.put(lease, "3", "3", "3", "3", "3", "3")
				b := c.start("b")
				c.converge(two, "3")
				if log := b.log.String(); !strings.Contains(log, "lacks changes that were acknowledged") || !strings.Contains(log, ".backup") {
					t.Error("the standby has dropped changes in silence")
				}
			})
		})
	}
}

func TestPromote_CopiesFromAFullDisk(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("b")
		c.put(lease, "1")
		a.setFault(func(string) error { return syscall.ENOSPC })
		c.wantError(lease.Commit(t.Context(), ledger.Put(ledger.Keys, "refused", nil)), "")
		check.Must(t, c.start("b").Promote(t.Context()))
		c.converge([]string{"b"}, "1")
		time.Sleep(5 * time.Second)
		c.wantError(a.Promote(t.Context()), "another node was promoted already")
		a.fault.Store(nil)
		c.wantNoMaster("a")
	})
}

func TestPromote_RefusesIfASurvivorFallsSilent(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		c.kill("a")
		time.Sleep(2 * time.Second)
		c.wantError(c.nodes["b"].Promote(t.Context(), "a", "b"), "a no longer answers")
		check.Must(t, c.nodes["b"].Promote(t.Context(), "b"))
	})
}

func TestPromote_RefusesAMemberThatReportsNoLog(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		id, _ := c.nodes["a"].current()
		c.kill("a")
		go serve(t.Context(), c.nodes["a"].Listen(ProtocolControl), func(context.Context, *controlRequest, io.Reader) controlResponse {
			return controlResponse{Node: report{ID: id.serverID(), Lineage: id.Lineage, State: StateStandby, Problem: "disk full"}}
		})
		time.Sleep(2 * time.Second)
		c.wantError(c.nodes["b"].Promote(t.Context()), "a may have the newest log, but can't use it (disk full)")
	})
}

func TestFrozenMaster_AsksBeforeItAcknowledges(t *testing.T) {
	formed(t, two, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.isolate("a", true)
		time.Sleep(2 * time.Second)
		check.Must(t, c.nodes["b"].Promote(t.Context()))
		c.master("b")
		synctest.Wait()
		lease.l.awake.Store(new(time.Now().Add(-time.Minute))) // virtual time can't freeze one node
		c.isolate("a", false)
		if err := lease.Commit(t.Context(), ledger.Put(ledger.Keys, "lost", nil)); !errors.Is(err, ledger.ErrDeposed) {
			t.Errorf("Commit: %v, want ErrDeposed", err)
		}
	})
}

func TestStalledMaster_IsNotHeldUpByADeadMember(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master("a")
		c.isolate("c", true)
		commitAfter := func(stall time.Duration) time.Duration {
			synctest.Wait()
			began := time.Now()
			lease.l.awake.Store(new(began.Add(-stall)))
			c.put(lease, "1")
			return time.Since(began)
		}
		if took := commitAfter(time.Minute); took > callTimeout+time.Second {
			t.Errorf("the commit after a freeze took %v", took)
		}
		a.timeout.notePeer(maxTimeout)
		if took := commitAfter(maxTimeout / 2); took > time.Second {
			t.Errorf("the commit after a stall within the timeout took %v", took)
		}
	})
}

func TestLineage_LaterPromotionWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		first := lineage{}.next()
		earlier := lineage{Origin: first.Origin, Number: 2, Token: "zzzzzzzzzzzz"} // of Testudo 0.2
		for range 20 {
			later := first.next()
			if !later.supersedes(earlier) {
				t.Errorf("%v doesn't supersede %v", later, earlier)
			}
			earlier = later
			time.Sleep(time.Second)
		}
	})
}

func TestWhyNotReady(t *testing.T) {
	b := server{ID: "node:1:b"}
	master := report{State: StateMaster, Process: "new"}
	for _, tt := range []struct {
		peer, master report
		want         string
	}{
		{report{ID: b.ID, Process: "new", Leader: "a"}, master, ""},
		{report{ID: b.ID, Process: "new", Leader: "a", NotReady: "no rules"}, master, "no rules"},
		{report{ID: b.ID, Process: "new"}, master, "it doesn't hear the master"},
		{report{ID: "node:2:b", Process: "new"}, master, "it hasn't copied the replicated state yet"},
	} {
		if got := whyNotReady(b, tt.peer, tt.master); got != tt.want {
			t.Errorf("%+v: got %q, want %q", tt.peer, got, tt.want)
		}
	}
}
