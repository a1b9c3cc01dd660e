package datamove

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
)

func TestHandover_FollowsTheAgent(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash", "curl")
		w.moveTo(w.b)
		w.remove("curl")
		w.expectCurrent()
		w.a.expectStale(agenttable.Packages, true)
		for i, route := range [][]*node{{w.a}, {w.b, w.c}, {w.a, w.c}, {w.c}} {
			for _, n := range route { // faster than any handover
				w.moveTo(n)
			}
			w.install(fmt.Sprint("tool", i))
			w.expectCurrent()
			w.at.expectStale(agenttable.AllParts, false)
		}
		w.moveTo(w.b)
		w.expectCurrent()
		w.b.stop()
		w.b.start()
		w.moveTo(w.b)
		w.expectCurrent()
		w.pass(time.Minute)
		if asked := w.questions(); len(asked) > 0 || w.b.recovering.Load() != 0 {
			t.Errorf("the node still asks %q", asked)
		}
	})
}

// The agent returns to a node before its handover has ended. The short stays look like gaps.
func TestHandover_QuickReturn(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.c)
		w.install("bash", "curl")
		for _, route := range [][]*node{{w.a, w.b, w.a}, {w.b, w.a, w.b, w.c}} {
			for _, n := range route {
				w.moveTo(n)
			}
			w.install("tool-" + w.at.name)
			w.at.expectStale(scanOnly, false)
			w.answerFor(3 * time.Second)
			w.expectCurrent()
		}
		if w.rows > 0 {
			t.Errorf("the agent has sent %d rows again", w.rows)
		}
	})
}

func TestStanding_MuteAgent(t *testing.T) {
	inWorld(t, func(w *world) {
		expectMute := func(want bool) {
			t.Helper()
			if got := w.b.Standing(t.Context(), 1, agenttable.Packages); !got.IsStale || got.IsMute != want {
				t.Errorf("got %+v", got)
			}
		}
		w.moveTo(w.a)
		w.install("bash")
		w.a.stop()
		w.moveTo(w.b)
		expectMute(false)
		w.pass(10 * time.Second)
		expectMute(true)
		w.send(`syscollector_packages integrity_check_global {"id":1,"begin":"a","end":"z","checksum":"c"}`)
		w.pass(time.Minute)
		expectMute(false)
	})
}

func TestHandover_Late(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash")
		left := time.Now()
		w.a.stop()
		w.moveTo(w.b)
		w.send("rootcheck save 1 A finding")
		w.b.expectStale(agenttable.Packages, true)
		w.a.start()
		w.locked(func() { w.a.isBehind = true })
		w.pass(time.Minute)
		w.b.expectStale(agenttable.Packages, true)
		w.locked(func() { w.a.isBehind = false })
		w.pass(time.Minute)
		w.expectCurrent()
		if w.send("rootcheck save 2 A finding") != "1" {
			t.Error("the copy has replaced a later report")
		}
		if got := w.a.Standing(t.Context(), 1, agenttable.Packages); !got.IsStale || got.AsOf.UnixMilli() != left.UnixMilli() {
			t.Errorf("the earlier node says %+v", got)
		}
		w.b.expectStale(agenttable.Findings, true)
		w.send("rootcheck save 3 Starting rootcheck scan.")
		w.send("rootcheck save 3 Ending rootcheck scan.")
		w.b.expectStale(agenttable.AllParts, false)
	})
}

func TestHandover_FrozenNodeDelaysReportsOnce(t *testing.T) {
	inWorld(t, func(w *world) {
		w.locked(func() { w.a.isFrozen = true })
		began := time.Now()
		for id := agent.ID(1); id <= 2000; id++ {
			w.b.Arrive(id, 100, false, Line{})
			w.b.WaitMemory(id.String())
		}
		if took := time.Since(began); took != holdTime {
			t.Errorf("the analysis has waited for %v", took)
		}
	})
}

func TestHandover_NodeFreezesAfterItsOffers(t *testing.T) {
	inWorld(t, func(w *world) {
		w.locked(func() { w.a.freezeAt = "page" })
		for id := agent.ID(1); id <= 100; id++ {
			w.a.Arrive(id, 11, false, Line{Last: 10, Heard: time.Now()})
		}
		w.b.Arrive(101, 1, true, Line{}) // the next arrivals fall into one findPause
		w.pass(time.Millisecond)
		for id := agent.ID(1); id <= 100; id++ {
			w.b.Arrive(id, 20, false, Line{})
		}
		for _, want := range []int{100 - parallelFetches, 0} {
			w.pass(15 * time.Second)
			w.b.mu.Lock()
			if got := len(w.b.fetches); got != want {
				t.Errorf("%d copies are queued, want %d", got, want)
			}
			w.b.mu.Unlock()
		}
	})
}

// No node knows any more that the agent was at b.
func TestAsk_StayIsLost(t *testing.T) {
	for _, count := range []int{1, 2, 200} {
		inWorld(t, func(w *world) {
			w.moveTo(w.a)
			w.install("a-first", "z-last")
			for i := range count {
				w.install(fmt.Sprint("lib", i))
			}
			w.a.stop()
			w.moveTo(w.b)
			w.remove("a-first")
			w.b.expectStale(agenttable.Packages, true)
			w.answerFor(4 * time.Second)
			w.expectCurrent()
			w.remove("z-last")
			w.b.stop()
			w.b.rebuild()
			w.b.expectStale(agenttable.Packages, true)
			w.a.start()
			w.moveTo(w.a)
			w.a.expectStale(agenttable.Packages, true)
			w.rows = 0
			w.answerFor(30 * time.Second)
			w.expectCurrent()
			w.a.expectStale(agenttable.Inventory, false)
			w.a.expectStale(agenttable.Files, true) // that module hasn't replied
			if w.rows > 32 {
				t.Errorf("two changes have cost %d rows", w.rows)
			}
		})
	}
}

func TestStanding_ReportIsLostWithConnection(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash", "curl", "git", "less", "vim")
		for _, step := range []struct {
			lost uint64
			to   *node
		}{{1, w.a}, {1, w.b}, {10, w.c}} {
			w.packages = w.packages[1:]
			w.number += step.lost
			w.moveTo(step.to)
			w.at.expectStale(agenttable.Packages, true)
			w.at.expectStale(scanOnly, false)
			w.answerFor(4 * time.Second)
			w.expectCurrent()
		}
	})
}

func TestStanding_SynchronisationBreaksOff(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash", "vim")
		w.packages = names{"bash", "curl", "vim"}
		w.sendCheck(fakeagent.FirstCheck(w.packages, 7)) // the agent ignores the reply
		w.a.expectStale(agenttable.Packages, true)
		w.answerFor(stallTime + 2*time.Second)
		w.expectCurrent()
	})
}

func TestStanding_ChecksumsNeverMatch(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash", "vim")
		w.packages = names{"bash", "vim", "vim"} // the database keeps one row for a key
		w.sendCheck(fakeagent.FirstCheck(w.packages, 7))
		w.answerFor(time.Minute)
		w.sendCheck(fakeagent.FirstCheck(w.packages, 8))
		w.a.expectStale(agenttable.Packages, false)
	})
}

func TestStanding_AfterUpgradeWithoutData(t *testing.T) {
	inWorld(t, func(w *world) {
		w.a.stop()
		w.a.heardEarlier = time.Now().AddDate(-1, 0, 0)
		w.a.rebuild()
		w.a.stop()
		w.a.start()
		w.a.expectStale(agenttable.AllParts, false)
		if _, _, found := w.a.current(1); found {
			t.Error("an agent without data takes a record")
		}
		w.a.heardEarlier = time.Now() // a later stay, which a restore has lost
		w.a.expectStale(agenttable.AllParts, true)
	})
}

func TestStanding_AfterUpgrade(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash")
		w.pass(5 * time.Second)
		w.a.stop()
		check.Must(t, os.Remove(filepath.Join(w.a.home, file.Name)))
		w.a.heardEarlier = time.Now().AddDate(-1, 0, 0)
		w.number = 5000
		w.a.start()
		w.a.expectStale(agenttable.AllParts, false)
		w.pass(time.Second)
		w.moveTo(w.a)
		w.a.expectStale(agenttable.Packages, true)
		w.a.expectStale(scanOnly, false)
	})
}

func TestStanding_OfAConnectedAgentWithoutARecord(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash")
		w.a.Forget(1)
		w.a.expectStale(agenttable.Packages, true)
	})
}

func TestStanding_AfterRestore(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash", "curl", "vim")
		w.pass(5 * time.Second)
		backup := t.TempDir()
		check.Must(t, os.CopyFS(backup, os.DirFS(w.a.home)))
		w.remove("curl")
		w.a.stop()
		w.a.home = backup
		w.a.start()
		w.a.expectStale(agenttable.Packages, true)
		w.moveTo(w.b)
		w.b.expectStale(agenttable.Packages, true)
		w.answerFor(4 * time.Second)
		w.expectCurrent()
	})
}

func TestStanding_FirstSynchronisation(t *testing.T) {
	inWorld(t, func(w *world) {
		w.packages = names{"bash", "curl"}
		w.moveTo(w.a)
		c := fakeagent.FirstCheck(w.packages, 7)
		reply := w.sendCheck(c)
		w.a.expectStale(agenttable.Packages, true)
		w.react(c, reply)
		w.expectCurrent()
	})
}

func TestStanding_AgentMayBeAtAbsentNode(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash")
		w.locked(func() { w.a.line.Connected = false })
		w.a.expectStale(agenttable.Packages, false)
		w.b.stop()
		w.pass(time.Second)
		w.a.expectStale(agenttable.Packages, true)
	})
}

func TestPolicies_Stale(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.send("sca insert_scan_info 1|2|3|base|1|1|0|2|50|hash")
		w.b.stop()
		w.number += 10
		w.moveTo(w.a)
		w.a.expectStale(agenttable.Policies, true)
		var got []string
		judge := func(isNews, isRepeat bool) {
			words := map[[2]bool]string{{false, false}: "stored", {true, false}: "news", {false, true}: "repeat"}
			got = append(got, words[[2]bool{isNews, isRepeat}])
		}
		expectRequest := func() {
			t.Helper()
			if asked := w.questions(); !slices.Contains(asked, "sca-dump:base:1") {
				t.Fatalf("the node asks %q", asked)
			}
		}
		judge(w.a.Check("001", "base", 1, false)) // unasked
		w.pass(dumpDelay + time.Second)
		expectRequest()
		judge(w.a.Check("001", "base", 2, false)) // a change that overtakes the dump
		judge(w.a.Summary("001", "base", false, false))
		expectRequest()
		judge(w.a.Check("001", "base", 1, false))
		judge(w.a.Check("001", "base", 2, false))
		judge(w.a.Check("001", "base", 3, true))
		w.a.DumpEnded("001", "base", true)
		w.a.Compared("001", "base", true)
		w.a.expectStale(agenttable.Policies, false)
		w.pass(2 * time.Second)
		judge(w.a.Summary("001", "base", false, true))
		judge(w.a.Check("001", "base", 1, false))
		if want := "[news repeat news repeat news stored repeat stored]"; fmt.Sprint(got) != want {
			t.Errorf("got %v, want %s", got, want)
		}
		for i := range 2 * maxPolicies {
			w.a.Summary("001", fmt.Sprint(i), false, false)
		}
		if len(w.a.policies) != maxPolicies || len(w.a.recoveryOf(1).policies.byID) != maxPolicies {
			t.Error("the policies aren't bounded")
		}
	})
}

func TestAnswer_Refusals(t *testing.T) {
	inWorld(t, func(w *world) {
		w.moveTo(w.a)
		w.install("bash")
		outdated := offer{Agent: 1, Record: record{Last: w.number}, node: w.a.name}
		if _, err := w.b.download(t.Context(), outdated, agenttable.AllParts); !errors.Is(err, errChanged) {
			t.Errorf("the data of a connected agent: %v", err)
		}
		if reply, err := w.a.Answer(t.Context(), []byte(`{"page":{"agent":1}}`)); string(reply) != changedReply {
			t.Errorf("the reply to an outdated request is %q, %v", reply, err)
		}
		many, _ := json.Marshal(request{Arrivals: make([]arrival, maxArrivals+1)})
		if _, err := w.a.Answer(t.Context(), many); err == nil {
			t.Error("too many agents are accepted")
		}
	})
}

// endless is a node whose copy has no last page.
type endless struct{ Cluster }

func (endless) Ask(context.Context, string, []byte) ([]byte, error) {
	return []byte(`{"next":{}}`), nil
}

func TestDownload_IsBounded(t *testing.T) {
	k := &Keeper{c: Config{Cluster: endless{}}}
	if _, err := k.download(t.Context(), offer{}, agenttable.AllParts); !errors.Is(err, errLargeCopy) {
		t.Errorf("got %v", err)
	}
}
