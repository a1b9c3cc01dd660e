package replica

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/ledger"
	"testudo/internal/testkit/check"
)

func TestYield_WhenLargeEntriesReachNoStandby(t *testing.T) {
	var lossy atomic.Bool
	impaired(t, func(a, b string, size int) bool { return !lossy.Load() || size < 5000 || a != "a" && b != "a" }, func(t *testing.T, c *cluster) {
		a, lease := c.master("a")
		c.put(lease, "kept")
		c.converge(three, "kept")
		lossy.Store(true)
		committed := make(chan error, 1)
		go func() { committed <- lease.Commit(t.Context(), ledger.Put(ledger.Keys, "large", make([]byte, 9000))) }()
		report := func(name string, ailing bool) (most bool) {
			c.nodes[name].SetFitness(Fitness{Ailing: ailing, LossyTerm: lease.Term()})
			time.Sleep(time.Second)
			_, most = a.LossyStandbys()
			return most
		}
		a.SetFitness(Fitness{Ailing: true, Fault: "network"})
		if report("b", true) || !report("c", true) || c.nodes["b"].MasterFault() != "network" {
			t.Fatal("the members don't know each other's fitness")
		}
		cause := errors.New("a has a network fault")
		if err := a.Yield(t.Context(), cause); err == nil || lease.Err() != nil {
			t.Fatal("the master has abdicated without a fit successor")
		}
		report("c", false)
		check.Must(t, a.Yield(t.Context(), cause))
		next, nextLease := c.master("c")
		c.put(nextLease, "later")
		if err := <-committed; !errors.Is(err, ledger.ErrDeposed) || next.Status().Reason != cause.Error() {
			t.Errorf("the large commit returned %v; the reason is %q", err, next.Status().Reason)
		}
		c.converge(three, "kept", "later")
	})
}
