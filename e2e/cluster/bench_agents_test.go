package cluster

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
)

func TestBenchAgents_MeasuresRealNodes(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel()
	runs := long.Pick(1, 2)
	var steps []string
	r, err := bench.Agents(t.Context(), bench.AgentOptions{
		Agents: 300, Many: 500, Runs: runs, Rate: 200, RateTime: time.Second, Samples: 3,
		Progress: func(s string) { steps = append(steps, s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	for name, e := range map[string]*bench.ExchangeReport{"full": r.InfoFull, "keep-alives": r.InfoKeepalive, "groups": r.Groups} {
		if e == nil || e.Wall.Samples != runs || e.Wall.Median <= 0 || e.Logged.Median <= 0 && e != r.Groups || e.MasterPeak == 0 || e.WorkerPeak == 0 {
			t.Errorf("%s: %+v", name, e)
		}
	}
	if r.InfoFull.Workers != 1 || r.Groups.Workers != 2 {
		t.Error("wrong number of workers")
	}
	if r.Rate.Achieved <= 0 || r.Rate.ReadMS.Samples == 0 || r.Rate.WriteMS.Samples == 0 || r.Rate.PeakRSS == 0 {
		t.Errorf("rate: %+v", r.Rate)
	}
	if len(r.Queries.Queries) != 8 || r.Queries.Queries[0].MS.Samples != 3 || r.Queries.Agents != 500 {
		t.Errorf("queries: %+v", r.Queries)
	}
	for _, want := range []string{"300 agents all changed, worker to master (1)", "queries of 500 agents", "a concurrent read"} {
		if !strings.Contains(r.Table(0), want) {
			t.Errorf("no %q in\n%s", want, r.Table(0))
		}
	}
	if len(steps) < 10 {
		t.Errorf("steps reported: %q", steps)
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
}
