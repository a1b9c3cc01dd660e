package findmaster

import (
	"context"
	"net"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/transport/member"
	"testudo/internal/testkit/check"
)

const promptly = 100 * time.Millisecond

func TestFailover(t *testing.T) {
	for name, c := range map[string]struct {
		fail     func(w *world)
		election time.Duration
		limit    time.Duration
	}{
		"hand-over":       {func(w *world) { w.nodes["a"].resign() }, 0, promptly},
		"killed master":   {func(w *world) { w.kill("a") }, 1200 * time.Millisecond, promptly},
		"slow election":   {func(w *world) { w.kill("a") }, 7 * time.Second, promptly},
		"dead machine":    {func(w *world) { w.nodes["a"].path.Partition(true); w.kill("a") }, 1200 * time.Millisecond, watchPause},
		"unaware of loss": {func(*world) {}, 1200 * time.Millisecond, watchPause},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				worker := w.startCluster()
				c.fail(w)
				time.Sleep(min(c.election, time.Second)) // the standbys still name the old master
				w.nodes["b"].port.Follow(2, "")
				w.announce(2, "b", "c") // the new master isn't ready yet
				if c.election > time.Second {
					time.Sleep(200 * time.Millisecond)
					w.nodes["c"].port.Follow(2, "")
					time.Sleep(c.election - 1200*time.Millisecond)
				}
				w.elect(2, "b", "c")
				w.wantRoute(worker, c.limit, member.Route{Address: "b:1516", Term: 2})
				w.wantSessions(worker, 2)
				if worker.MasterAddress() != "b:1516" || worker.lines.Count("ERROR") > 0 {
					w.Errorf("the worker reports %s, and logs:\n%s", worker.MasterAddress(), worker.lines)
				}
			})
		})
	}
}

func TestARejectedMasterIsTheLastResort(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		rejected := member.Route{Address: "b:1516", Term: 1000}
		worker.finder.Reject(rejected)
		w.elect(rejected.Term, "b")
		time.Sleep(time.Minute)
		w.wantSessions(worker, 1)
		w.kill("a")
		w.kill("c")
		w.wantRoute(worker, directTime+promptly, rejected)
	})
}

func TestWithoutAMajorityTheLogStaysShort(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		before := worker.lines.Count("\n")
		w.kill("a")
		w.nodes["b"].port.Follow(1, "")
		w.nodes["c"].path.Partition(true)
		time.Sleep(3 * time.Minute)
		if lines := worker.lines.Count("\n") - before; lines > 2 {
			w.Errorf("%d new lines:\n%s", lines, worker.lines)
		}
		const want = "a refuses the connection, b knows no master, c doesn't answer"
		if got := worker.Problem().Text; !strings.HasSuffix(got, want) {
			w.Errorf("the problem is %q, want %q", got, want)
		}
		w.elect(2, "b")
		w.wantRoute(worker, slowPause, member.Route{Address: "b:1516", Term: 2})
	})
}

func TestARefusedWorkerSlowsDown(t *testing.T) {
	inWorld(t, func(w *world) {
		w.startCluster()
		twin := w.startWorker()
		time.Sleep(2 * time.Minute)
		if n := w.nodes["a"].lines.Count("Connection from"); n > 50 || twin.lines.Count("\n") != 1 {
			w.Errorf("%d attempts, and the log:\n%s", n, twin.lines)
		}
	})
}

func TestRelayWhileCutOffFromTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		a := w.nodes["a"]
		a.path.Partition(true)
		w.wantRoute(worker, 15*time.Second, member.Route{Address: "b:1516", Through: "b", Term: 1})
		if members := a.master.Members(); worker.Through() != "b" || len(members) != 1 || members[0].Address != "w1" {
			w.Errorf("through %q; the master has %+v", worker.Through(), members)
		}
		w.wantSessions(worker, 2)

		w.nodes["b"].path.Partition(true)
		w.wantRoute(worker, 15*time.Second, member.Route{Address: "c:1516", Through: "c", Term: 1})

		a.path.Partition(false)
		w.wantRoute(worker, 10*time.Second, member.Route{Address: "a:1516", Term: 1})
		w.wantSessions(worker, 4)
	})
}

func TestAWorkingSessionOutlastsFailingProbes(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		w.nodes["a"].path.Refuse(true)
		w.wantSessions(worker, 1)
	})
}

func TestANewWorkerAtAStandbyMovesToTheMaster(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a", "b", "c")
		w.elect(3, "b", "a", "c")
		worker := w.startWorker()
		w.wantRoute(worker, promptly, member.Route{Address: "b:1516", Term: 3})
		w.wantSessions(worker, 2)
	})
}

func TestAWorkerWithoutAListDoesNotBlameTheKey(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a")
		worker := w.startWorker()
		time.Sleep(time.Minute)
		worker.lines.Want(w.T, "can't reach an elected master")
		if problem := worker.Problem().Text; worker.lines.Count("keys") > 0 || !strings.Contains(problem, "no master is elected") {
			w.Errorf("the problem is %q; the log:\n%s", problem, worker.lines)
		}
	})
}

func TestMasterAnswers(t *testing.T) {
	inWorld(t, func(w *world) {
		worker := w.startCluster()
		if !worker.finder.MasterAnswers(w.Context()) {
			w.Error("a live master doesn't answer")
		}
		w.nodes["a"].path.Partition(true)
		if worker.finder.MasterAnswers(w.Context()) {
			w.Error("a dead machine answers")
		}
	})
}

func TestAStandbyDoesNotRelayItself(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a", "b", "c")
		w.elect(3, "b", "a", "c")
		formerMaster := w.startWorker(func(cfg *WorkerConfig) { cfg.Name = "a" })
		w.wantRoute(formerMaster, promptly, member.Route{Address: "b:1516", Term: 3})
	})
}

func TestStartWhileTheConfiguredMasterIsDead(t *testing.T) {
	for name, prepare := range map[string]func(w *world) worker{
		"saved list": func(w *world) worker { check.Must(w, save(w.home, three)); return w.startWorker() },
		"seeds":      func(w *world) worker { return w.startWorker(seeded) },
		"given list": func(w *world) worker { worker := w.startWorker(); worker.finder.Set(three); return worker },
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				w.nodes["a"].path.Partition(true)
				w.open("b", "c")
				w.elect(2, "b", "c")
				w.wantRoute(prepare(w), promptly, member.Route{Address: "b:1516", Term: 2})
			})
		})
	}
}

func TestARestoredClusterHasALowerTerm(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("a", "b")
		w.elect(9, "a")
		worker := w.startWorker()
		w.wantRoute(worker, 0, member.Route{Address: "a:1516", Term: 9})
		w.elect(2, "b")
		w.wantSessions(worker, 1)
		w.nodes["a"].path.Partition(true)
		w.wantRoute(worker, 10*time.Second, member.Route{Address: "b:1516", Term: 2})
	})
}

func TestWithoutAListNothingIsProbed(t *testing.T) {
	for name, announcer := range map[string]func() *Announcer{
		"Wazuh master":            func() *Announcer { return nil },
		"master without failover": NewAnnouncer,
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				a := w.serve("a", w.listen("a"), announcer())
				worker := w.startWorker()
				w.wantSessions(worker, 1)
				if w.dials.Load() != 1 || a.lines.Count("Unknown command") > 0 {
					w.Errorf("%d connections; the master's log:\n%s", w.dials.Load(), a.lines)
				}
				worker.lines.Want(w.T, `"Successfully connected to master."`+"\n")
			})
		})
	}
}

func TestAStaleListLeadsToAPlainMaster(t *testing.T) {
	for name, c := range map[string]struct {
		others func(w *world)
		limit  time.Duration
	}{
		"the others are workers":  {func(*world) {}, promptly},
		"another machine is gone": {func(w *world) { w.nodes["a"].path.Partition(true) }, directTime},
		"another node is waiting": {func(w *world) { w.open("a") }, directTime},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w *world) {
				c.others(w)
				w.serve("b", w.listen("b"), nil)
				worker := w.startWorker(seeded)
				w.wantRoute(worker, c.limit, member.Route{Address: "b:1516"})
				dials := w.dials.Load()
				w.wantSessions(worker, 1)
				if n := w.dials.Load() - dials; n > 0 {
					w.Errorf("%d probes during a session with a plain master", n)
				}
			})
		})
	}
}

func TestAMasterTooSlowForProbesIsFound(t *testing.T) {
	inWorld(t, func(w *world) {
		w.open("b")
		w.elect(1, "b")
		worker := w.startWorker(seeded, func(cfg *WorkerConfig) {
			cfg.Dial = func(ctx context.Context, address string) (net.Conn, error) {
				if address == "b:1516" {
					<-ctx.Done()
				}
				return w.dial(ctx, address)
			}
		})
		w.wantRoute(worker, directTime, member.Route{Address: "b:1516"})
		w.wantSessions(worker, 1)
	})
}
