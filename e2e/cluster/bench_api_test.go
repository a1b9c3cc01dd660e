package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

func TestBenchAPI_MeasuresARealCluster(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	e2e.TakeTurns(t)
	report, err := bench.API(t.Context(), bench.APIOptions{
		Agents:  600,
		Clients: []int{2},
		Crowd:   20,
		Pagers:  3,
		Time:    20 * time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]int{}
	for _, c := range report.Calls {
		rows[c.Where]++
		if c.PerSecond <= 0 || c.MS.Median <= 0 {
			t.Errorf("%+v", c)
		}
	}
	if rows["master"] != 6 || rows["worker"] != 6 { // four requests, the login and the test with many connections
		t.Errorf("%v", rows)
	}
	if p := report.Paging; p.Pages != 6 || p.MasterPeak < p.MasterBase {
		t.Errorf("%+v", p)
	}
	table := report.Table(0)
	if !strings.Contains(table, "GET /agents?limit=500") || !strings.Contains(table, "3 clients page") {
		t.Error(table)
	}
}
