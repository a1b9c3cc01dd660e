package cluster

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchFailover_KillsARealMaster(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel() // most of the time is spent waiting for the election
	dir := shortdir.New(t)
	r, err := bench.Failover(t.Context(), bench.FailoverOptions{Kills: 1, Enrolments: 20, Uploads: 2, Agents: 6, Events: 50, Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	table := r.Table(0)
	if !r.OK() || r.Keys.Acknowledged <= 6 || r.Rules.Acknowledged == 0 || r.Events.Arrived == 0 || r.Events.Cuts == 0 || r.Files == 0 {
		t.Errorf("got %+v\n%s", r, table)
	}
	if len(r.Kills) != 1 || r.Kills[0].Outage <= 0 || r.Outage.Median != r.Kills[0].Outage || r.Return.Max != r.Kills[0].Return {
		t.Errorf("kills: %+v, outage: %+v, return: %+v", r.Kills, r.Outage, r.Return)
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
	if left, err := filepath.Glob(dir + "/*"); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

func TestBenchElectionCost_MeasuresBothClusters(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel()
	dir := shortdir.New(t)
	r, err := bench.ElectionCost(t.Context(), bench.ElectionCostOptions{Rounds: 1, Clients: []int{2}, Enrolments: 30, Changes: 1, Dir: dir})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]bench.Comparison{"change": r.Change, "enrolments": r.Enrolments[0].PerSecond} {
		if c.One <= 0 || c.Three <= 0 || c.Ratio != c.Three/c.One {
			t.Errorf("%s: %+v", name, c)
		}
	}
	if table := r.Table(0); !strings.Contains(table, "enrolments a second, 2 at a time") {
		t.Errorf("table:\n%s", table)
	}
	if left, err := filepath.Glob(dir + "/*"); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
