package bench_test

import (
	"encoding/json"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/lab/bench"
	"testudo/internal/lab/simulate"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestFailover_KillsARealMaster(t *testing.T) {
	long.Only(t)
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

func TestFailoverReport_OK(t *testing.T) {
	tests := []struct {
		name   string
		report bench.FailoverReport
		want   bool
	}{
		{"failed requests", bench.FailoverReport{Keys: bench.Changes{GaveUp: 1, Failures: map[string]int{"no master": 3}}}, true},
		{"a killed node's last second", bench.FailoverReport{Events: simulate.FleetReport{Excused: 5}}, true},
		{"a lost key", bench.FailoverReport{Keys: bench.Changes{Lost: 1}}, false},
		{"a lost rule", bench.FailoverReport{Rules: bench.Changes{Lost: 1}}, false},
		{"lost events", bench.FailoverReport{Events: simulate.FleetReport{Lost: 2, Problem: "2 events are lost"}}, false},
		{"no recovery", bench.FailoverReport{Problem: "kill 3: no agent has enrolled"}, false},
		{"different homes", bench.FailoverReport{Difference: "node2 differs from the master"}, false},
	}
	for _, tt := range tests {
		if got := tt.report.OK(); got != tt.want {
			t.Errorf("%s: OK() = %t\n%s", tt.name, got, tt.report.Table(0))
		}
	}
}

func TestElectionCost_MeasuresBothClusters(t *testing.T) {
	long.Only(t)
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
