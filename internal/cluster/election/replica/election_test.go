package replica

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/platform/wakeup"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
)

func TestElection_KeepsAcknowledgedChanges(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		var keys []string
		var took []time.Duration
		for _, key := range strings.Split("0123456789", "") {
			old, lease := c.master()
			c.put(lease, key)
			check.Must(c.t, c.putFile(lease, key))
			keys = append(keys, key)
			c.kill(old.name)
			start := time.Now()
			next, nextLease := c.master()
			took = append(took, time.Since(start))
			if got := next.keys(); !slices.Equal(got, keys) {
				t.Fatalf("the new master has %v, want %v", got, keys)
			}
			c.checkFile(nextLease, key)
			if s := next.Status(); s.Reason != "lost contact with "+old.name || s.Term <= lease.Term() || len(s.Changes) > keptChanges {
				t.Errorf("status of the new master: %+v", s)
			}
			c.start(old.name)
			c.converge(three, keys...)
		}
		// Check only the median: timeouts are random and split votes can repeat, so single
		// elections may be slow.
		slices.Sort(took)
		if median := took[len(took)/2]; median > 5*defaultTimeout {
			t.Errorf("elections took %v", took)
		}
	})
}

func TestElection_IsolatedMasterAcknowledgesNothing(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		old, lease := c.master()
		c.isolate(old.name, true)
		var callers sync.WaitGroup
		for _, changes := range [][]ledger.Change{nil, nil, {ledger.Put(ledger.Keys, "lost", nil)}} {
			callers.Go(func() {
				if err := lease.Commit(t.Context(), changes...); !errors.Is(err, ledger.ErrDeposed) {
					t.Errorf("Commit of %d changes: %v, want ErrDeposed", len(changes), err)
				}
			})
		}
		callers.Wait()
		if !errors.Is(lease.Err(), ledger.ErrDeposed) || !wakeup.IsClosed(lease.Done()) {
			t.Errorf("the lease goes on: %v", lease.Err())
		}
		_, next := c.master()
		c.put(next, "kept")
		c.eventually("the old master warns", 10*time.Second, func() bool { return old.hasCondition(ConditionNoMaster.Name) })
		if s := old.Status(); s.Majority || s.Master != "" {
			t.Errorf("status without a majority: %+v", s)
		}
		c.isolate(old.name, false)
		c.converge(three, "kept")
		if next.Err() != nil || old.hasCondition(ConditionNoMaster.Name) {
			t.Errorf("the returning node disturbed the master (%v) or still warns", next.Err())
		}
	})
}

func TestElection_ReturningNodeCatchesUpAtOnce(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("c")
		c.put(lease, "1")
		time.Sleep(25 * time.Second)
		if m, _ := a.Status().Member("c"); m.Reachable || m.Lag == 0 || !a.hasCondition(ConditionMemberDown.Name) {
			t.Errorf("the dead member: %+v", m)
		}
		n := c.start("c")
		c.eventually("c has the key", 1500*time.Millisecond, func() bool { return len(n.keys()) == 1 })
	})
}

func TestCommit_SurvivesASilentConnection(t *testing.T) {
	formed(t, three, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("c")
		// Put a dead connection into the pool right after a heartbeat, so that the next
		// request to b gets it. Heartbeats then use other connections.
		c.eventually("a heartbeat has just been answered", time.Second, func() bool {
			m, _ := a.Status().Member("b")
			return time.Since(m.LastContact) < heartbeatInterval/2
		})
		silent, peer := memnet.Pipe()
		defer peer.Close()
		_, in := a.current()
		in.transport.client.dropIdle("b")
		in.transport.client.put("b", newStream(silent))
		start := time.Now()
		err := lease.Commit(t.Context(), ledger.Put(ledger.Keys, "1", nil))
		if took := time.Since(start); err != nil || took > callTimeout+time.Second {
			t.Errorf("Commit returned %v after %v", err, took)
		}
	})
}

func TestElection_AfterAllNodesRestart(t *testing.T) {
	formed(t, three, func(_ *testing.T, c *cluster) {
		_, lease := c.master()
		c.put(lease, "1")
		for _, name := range three {
			c.kill(name)
		}
		c.start("b")
		c.start("c")
		c.master()
		c.converge([]string{"b", "c"}, "1")
	})
}

func TestTransfer(t *testing.T) {
	for name, names := range map[string][]string{"two nodes": two, "three nodes": three} {
		t.Run(name, func(t *testing.T) {
			formed(t, names, func(t *testing.T, c *cluster) {
				a, lease := c.master()
				check.Must(c.t, c.putFile(lease, "file"))
				start := time.Now()
				check.Must(c.t, c.nodes["b"].Transfer(t.Context(), "b"))
				next := c.nodes["b"].lease()
				if next == nil || lease.Err() == nil || time.Since(start) > defaultTimeout {
					t.Fatalf("after %v: b's lease is %v, a's has the error %v", time.Since(start), next, lease.Err())
				}
				c.checkFile(next, "file")
				c.eventually("a knows why", retryDelay, func() bool { return a.Status().Reason == "an operator transferred the role from a" })
				if len(names) == 2 {
					c.awaitVoters(a, "b")
				}
			})
		})
	}
}

func TestTransfer_Refusals(t *testing.T) {
	formed(t, []string{"a", "b", "w"}, func(t *testing.T, c *cluster) {
		a, lease := c.master()
		c.kill("b")
		for target, want := range map[string]string{"b": "doesn't answer", "w": "is a witness", "x": "isn't a member", "": "no other"} {
			if err := a.Transfer(t.Context(), target); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("Transfer(%q): %v, want %q", target, err, want)
			}
		}
		check.Must(c.t, a.Transfer(t.Context(), "a"))
		c.put(lease, "the term goes on")
	})
}

func TestRun_HandsOverBeforeItReturns(t *testing.T) {
	for name, names := range map[string][]string{"two nodes": two, "three nodes": three} {
		t.Run(name, func(t *testing.T) {
			formed(t, names, func(t *testing.T, c *cluster) {
				start := time.Now()
				c.nodes["a"].stop()
				next, lease := c.master()
				c.put(lease, "1")
				if s := next.Status(); s.Reason != "a was stopped" || time.Since(start) > defaultTimeout {
					t.Errorf("after %v: %+v", time.Since(start), s)
				}
			})
		})
	}
}

func TestResign(t *testing.T) {
	for name, names := range map[string][]string{"alone": one, "with standbys": three} {
		t.Run(name, func(t *testing.T) {
			formed(t, names, func(t *testing.T, c *cluster) {
				_, lease := c.master()
				full := errors.New("disk full")
				lease.Resign(full)
				if err := lease.Commit(t.Context()); !errors.Is(err, ledger.ErrDeposed) || !errors.Is(lease.Err(), full) {
					t.Errorf("Commit: %v; Err: %v", err, lease.Err())
				}
				next, nextLease := c.master()
				if (next.name == "a") != (len(names) == 1) || nextLease.Term() <= lease.Term() || next.Status().Reason != "a resigned: disk full" {
					t.Errorf("the next master: %+v", next.Status())
				}
			})
		})
	}
}

func TestWitness_BringsTheStandbyUpToDate(t *testing.T) {
	formed(t, []string{"a", "b", "w"}, func(t *testing.T, c *cluster) {
		_, lease := c.master()
		c.kill("b")
		c.put(lease, "1")
		check.Must(c.t, c.putFile(lease, "file"))
		c.kill("a")
		c.start("b")
		// b's log is older, so the witness wins the election and then hands over to b.
		b, next := c.master()
		if s := b.Status(); b.name != "b" || s.Reason != "lost contact with a" || len(s.Changes) != 2 || len(b.keys()) != 1 {
			t.Errorf("the next master has keys %v: %+v", b.keys(), s)
		}
		c.kill("w")
		c.checkFile(next, "file")
	})
}
