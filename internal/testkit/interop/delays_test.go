//go:build interop

package interop

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

var (
	delayWorkers = flag.Int("workers", 2, "the number of workers in TestDelays")
	delayRounds  = flag.Int("rounds", 1, "how often TestDelays makes each change")
)

// agentsOfAWorker is the number of agents that report to each worker in TestDelays.
const agentsOfAWorker = 400

// With the default intervals, a changed file reaches all workers, and the agents' states reach the
// master. With -v it prints how long that takes in a cluster of each kind, one after the other
// (docs/reference/figures.md#beside-wazuhs-cluster).
func TestDelays(t *testing.T) {
	for _, kind := range []impl{theirs, ours} {
		t.Run(string(kind), func(t *testing.T) {
			p := plan{master: kind, workers: slices.Repeat([]impl{kind}, *delayWorkers)}
			c := newCluster(t, p, func(settings map[string]string) { clear(settings) })
			agents := newAgentSet(c, *delayWorkers*agentsOfAWorker)
			c.start()
			agents.enrol()

			t.Log("a changed file reaches all workers:", timeRounds(c.spreadFile))
			t.Log("the states of", len(agents.at), "agents reach the master:", timeRounds(agents.spreadStates))
		})
	}
}

// timeRounds runs change once for each round, and describes how long it took. Each round begins at
// a random point of the nodes' intervals, which are at most 10 s.
func timeRounds(change func(round int)) string {
	times := make([]time.Duration, *delayRounds)
	for i := range times {
		<-time.After(rand.N(10 * time.Second))
		began := time.Now()
		change(i + 1)
		times[i] = time.Since(began).Round(10 * time.Millisecond)
	}
	slices.Sort(times)
	return fmt.Sprintf("median %v, from %v to %v", times[len(times)/2], times[0], times[len(times)-1])
}

// spreadFile changes a rule file on the master, and waits until all workers have it.
func (c *cluster) spreadFile(round int) {
	c.t.Helper()
	want := ruleFile(fmt.Sprint("round ", round))
	c.master.write(rules, want)
	for _, w := range c.workers {
		check.Within(c.t, waitTimeout, func() string {
			if w.read(rules) != want {
				return w.String() + " lacks the change"
			}
			return ""
		})
	}
}

// spreadStates lets all agents report new data to their workers, and waits until the master has it.
func (k *agentSet) spreadStates(round int) {
	k.c.t.Helper()
	k.report(round, k.ids(nil))
	query := fmt.Sprintf("SELECT count(*) AS n FROM agent WHERE merged_sum = '%032x' ORDER BY 1", round)
	check.Within(k.c.t, waitTimeout, func() string {
		rows, err := k.c.master.rows(query)
		if err != nil {
			return err.Error()
		}
		if got := fmt.Sprint(rows[0]["n"]); got != fmt.Sprint(len(k.at)) {
			return "the master has the states of " + got + " agents"
		}
		return ""
	})
}
