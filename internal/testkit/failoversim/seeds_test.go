package failoversim

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/testkit/long"
)

// moreSeeds is how many seeds TestSeeds adds at most.
const moreSeeds = 30

// seeds returns the range of random seeds given in TESTUDO_SEEDS, or a small default range.
func seeds(t *testing.T) (first, last uint64) {
	t.Helper()
	text := os.Getenv("TESTUDO_SEEDS")
	switch {
	case text == "" && testing.Short():
		return 1, 1
	case text == "":
		return 1, long.Pick[uint64](1, 4)
	}
	if _, err := fmt.Sscanf(text, "%d-%d", &first, &last); err != nil || last < first {
		t.Fatalf("TESTUDO_SEEDS is %q; want FIRST-LAST, such as 1-1000", text)
	}
	return first, last
}

func randomSettings(r *rand.Rand) settings {
	const ms = time.Millisecond
	interval := oneOf(r, 300*ms, 700*ms, 1500*ms)
	size := oneOf(r, 2, 3, 3, 3, 5, 5)
	return settings{
		size: size, witness: r.IntN(3) == 0 && size > 2, purge: r.IntN(2) == 0, compactBytes: oneOf[int64](r, 0, 4<<10),
		networkLatency: oneOf(r, 0, ms/4, 2*ms, 10*ms), diskLatency: oneOf(r, 0, ms, 10*ms),
		linger: oneOf(r, 0, 1000*ms, 3000*ms), thinkTime: interval / 5, faultInterval: interval, wipes: r.IntN(4) > 0,
		smallLimits: r.IntN(3) > 0,
	}
}

// randomRun injects a random mix of faults under load. Some runs begin while the cluster
// is being founded.
func randomRun(s *sim) {
	// Of two nodes, only one has all acknowledged changes.
	kinds := slices.DeleteFunc(slices.Clone(failures), func(f failure) bool { return f.losesState && s.size == 2 })
	s.rand.Shuffle(len(kinds), func(i, j int) { kinds[i], kinds[j] = kinds[j], kinds[i] })
	kinds = kinds[:oneOf(s.rand, 2, 4, 8, len(kinds))]
	if slices.ContainsFunc(kinds, func(f failure) bool { return f.losesState }) {
		// Don't combine state loss with the removal of a member: together they could
		// destroy the state of a majority.
		kinds = slices.DeleteFunc(kinds, func(f failure) bool { return f.name == removal })
	}
	comeBack := all()
	s.withClients(4, func() {
		if s.rand.IntN(5) > 0 && !s.awaitCluster() {
			return
		}
		if s.seed%5 == 1 {
			s.work()
			comeBack = s.leaveForADay()
		}
		s.injectFaults(kinds, 12*s.faultInterval)
	})
	comeBack()
	s.finish()
}

// TestSeeds runs the seeds. If they have missed a situation of the stream, it runs some more.
func TestSeeds(t *testing.T) {
	first, last := seeds(t)
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // a run makes much garbage and keeps little
	answers, faults, seen, terms := map[string]int{}, map[string]int{}, map[string]int{}, 0
	var slowest time.Duration
	missed := slices.Clone(situations)
	if os.Getenv("TESTUDO_SEEDS") != "" && last-first < moreSeeds {
		missed = nil // somebody is looking into particular seeds
	}
	for seed := first; seed <= last || len(missed) > 0 && seed <= last+moreSeeds; seed++ {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			s := simulate(t, seed, randomSettings(rand.New(rand.NewPCG(seed, math.MaxUint64))), randomRun)
			s.report(t)
			addCounts(answers, s.history.answers)
			addCounts(faults, s.faults)
			addCounts(seen, s.stream.situations)
			slowest = max(slowest, s.recovery)
			terms += len(s.terms.masters)
		})
		missed = slices.DeleteFunc(missed, func(situation string) bool { return seen[situation] > 0 })
	}
	t.Logf("%d terms; slowest recovery %v; answers to changes: %v; faults: %v; at workers: %v", terms, slowest, answers, faults, seen)
	if len(missed) > 0 {
		t.Errorf("no seed has brought a worker into the situations %q", missed)
	}
}

func addCounts(sum, counts map[string]int) {
	for name, count := range counts {
		sum[name] += count
	}
}

// report checks the history. If anything is wrong, it fails the test and saves the evidence.
func (s *sim) report(t *testing.T) {
	t.Helper()
	violations := s.history.violations()
	for _, k := range violations {
		t.Errorf("the history of %v isn't linearisable", k)
	}
	for _, problem := range s.problems[:min(len(s.problems), 10)] {
		t.Error(problem)
	}
	if !t.Failed() {
		return
	}
	dir, err := s.saveTrace()
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("the history is in %s", dir)
	for _, k := range violations {
		if err := s.history.draw(k, filepath.Join(dir, k.String()+".html")); err != nil {
			t.Error(err)
		}
	}
}

// The checker must detect a broken lease. The test sends one change of each kind to an
// isolated master. With the real lease, the master acknowledges none. With a broken lease
// it acknowledges all, the changes are lost, and each model reports a violation.
func TestChecker_CatchesALeaseThatNeedsNoMajority(t *testing.T) {
	for _, tt := range []struct {
		broken bool
		want   []string
	}{
		{broken: false},
		{broken: true, want: []string{"agent-1", "member-1", "pair-1", "user-1"}},
	} {
		s := simulate(t, 1, settings{size: 3, linger: 10 * time.Second, needsNoMajority: tt.broken}, func(s *sim) {
			if !s.awaitCluster() {
				return
			}
			m, c := s.leader(), s.newClient(1)
			c.read(m, key{users, 1}) // creates the default users
			heal := m.cut(s.nodes, true, true)
			c.enrol(m, key{agents, 1})
			c.setGroups(m, operation{key: key{members, 1}, verb: agentdb.GroupsOverride, arg: "web"})
			c.writePair(m, operation{key: key{files, 1}, verb: "write", arg: c.token()})
			c.updateUser(m, operation{key: key{users, 1}, verb: "add", arg: c.token()})
			s.await("another node is the master", func() bool { return s.leader() != nil })
			heal()
			s.finish()
		})
		if !tt.broken {
			s.report(t)
			if !maps.Equal(s.history.answers, map[string]int{unknown: 4}) {
				t.Errorf("the isolated master answered %v", s.history.answers)
			}
		}
		if got := fmt.Sprint(s.history.violations()); got != fmt.Sprint(tt.want) {
			t.Errorf("broken lease = %v: the checker objects to %v, want %v", tt.broken, got, tt.want)
		}
	}
}
