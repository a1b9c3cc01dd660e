package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchLine_MeasuresARealNode(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	var steps []string
	r, err := bench.Line(t.Context(), bench.LineOptions{
		Agents: 5, Mix: eventmix.Logs, Time: 300 * time.Millisecond, Rounds: 1, Dir: shortdir.New(t),
		Progress: func(s string) { steps = append(steps, s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Runs) != 2 || r.Idle != nil || len(steps) != 4 {
		t.Fatalf("%d runs, idle %+v, steps %q", len(r.Runs), r.Idle, steps)
	}
	for i, run := range r.Runs {
		if run.Half != (i == 1) || run.Sent == 0 || run.PerSecond <= 0 || run.Lost != 0 || run.Alerts == 0 || run.CPU <= 0 || run.ClientCPU <= 0 || run.PeakRSS == 0 {
			t.Errorf("run %d: %+v", i, run)
		}
	}
	if ms := r.Runs[1].MS; ms == nil || ms.Median <= 0 || ms.Samples == 0 {
		t.Errorf("latency: %+v", ms)
	}
	if table := r.Table(0); !strings.Contains(table, "CPU an event") || !strings.Contains(table, "half") {
		t.Errorf("table:\n%s", table)
	}
}
