package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
)

func TestBenchDAPI_MeasuresARealCluster(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	report, err := bench.DAPI(t.Context(), bench.DAPIOptions{Agents: 30, Clients: []int{1, 3}, Time: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]int{}
	for _, c := range append(report.Calls, report.Frozen...) {
		rows[c.Where]++
		if c.PerSecond <= 0 || c.MS.Median <= 0 || c.MS.P99 < c.MS.Median {
			t.Errorf("%+v", c)
		}
		if c.CPU.Client <= 0 {
			t.Errorf("no cost: %+v", c)
		}
	}
	// The test uses 2 different numbers of clients. The baseline without a node
	// ("alone") has one row for each. A node has 2 x 6 rows for the six kinds of call,
	// plus 6 rows measured while a worker is stopped.
	if rows["alone"] != 2 || rows["master"] != 18 || rows["worker"] != 18 {
		t.Errorf("%v", rows)
	}
	table := report.Table(0)
	for _, title := range []string{"a socket without a node", "get_agents, limit 500", "with 20 calls pending to a stopped node"} {
		if !strings.Contains(table, title) {
			t.Errorf("no %q in\n%s", title, table)
		}
	}
}
