package failover

import (
	"testing"
	"time"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/faultnet"
)

// withWatchingVoters is like withVoters, but the standbys watch their fitness too.
func withWatchingVoters(t *testing.T, test func(t *testing.T, a, b, c voter)) {
	withVoters(t, func(t *testing.T, a, b, c voter) {
		for _, v := range []voter{b, c} {
			go func() { _ = v.WatchFitness(t.Context()) }()
		}
		test(t, a, b, c)
	})
}

func TestReach_AMasterThatNobodyReachesHandsOverOnce(t *testing.T) {
	for name, cut := range map[string]func(path *faultnet.Control, on bool){
		"new connections are refused": (*faultnet.Control).Refuse,
		"all packets are dropped":     (*faultnet.Control).Partition,
		"all connections are refused": func(path *faultnet.Control, on bool) {
			path.Refuse(on)
			path.Inject(faultnet.Reset(faultnet.Write, 0))
		},
	} {
		t.Run(name, func(t *testing.T) {
			withWatchingVoters(t, func(t *testing.T, a, b, c voter) {
				cut(b.paths["a"], true)
				cut(c.paths["a"], true)
				time.Sleep(15 * time.Second)
				next := b.Replica().Status()
				if next.Master == "a" || next.Master == "" {
					t.Fatalf("the master is %q", next.Master)
				}
				time.Sleep(2 * time.Minute)
				if now := b.Replica().Status(); now.Term != next.Term || !a.has(unreachable) {
					t.Errorf("term %d has become %d, and a has the conditions %v", next.Term, now.Term, a.cfg.Health.All())
				}
				if err := b.Replica().Transfer(t.Context(), "a"); err == nil {
					t.Error("a has got the role back")
				}

				cut(b.paths["a"], false)
				cut(c.paths["a"], false)
				a.expect(15*time.Second, next.Master, "")
			})
		})
	}
}

func TestReach_AMasterStaysForTheFaultsOfOthers(t *testing.T) {
	for name, cut := range map[string]func(b, c voter){
		"one standby doesn't reach it": func(b, _ voter) { b.paths["a"].Refuse(true) },
		"one standby reaches nobody": func(b, _ voter) {
			b.paths["a"].Partition(true)
			b.paths["c"].Partition(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withWatchingVoters(t, func(_ *testing.T, a, b, c voter) {
				cut(b, c)
				a.expect(time.Minute, "a", "")
			})
		})
	}
}

func TestReach_AMasterStaysIfNoOtherCouldBeElected(t *testing.T) {
	for name, cut := range map[string]func(b, c voter){
		"the other standby is down": func(_, c voter) { c.Close() },
		"the standbys don't reach each other": func(b, c voter) {
			c.paths["a"].Refuse(true)
			c.paths["b"].Refuse(true)
			b.paths["c"].Refuse(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			withWatchingVoters(t, func(t *testing.T, a, b, c voter) {
				term := a.Replica().Status().Term
				cut(b, c)
				b.paths["a"].Refuse(true)
				a.expect(time.Minute, "a", unreachable.Name)
				if now := a.Replica().Status().Term; now != term {
					t.Errorf("term %d has become %d", term, now)
				}
			})
		})
	}
}

func TestReach_NoHandOverToAStandbyThatTakesNoNewConnections(t *testing.T) {
	withWatchingVoters(t, func(t *testing.T, a, b, c voter) {
		a.paths["b"].Refuse(true)
		c.paths["b"].Refuse(true)
		b.expect(15*time.Second, "a", unreachable.Name)
		check.Must(t, a.Replica().Transfer(t.Context(), ""))
		a.expect(time.Second, "c", "")
	})
}
