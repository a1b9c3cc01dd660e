package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/shortdir"
)

func TestBenchEvents_MeasuresARealNode(t *testing.T) {
	e2e.TakeTurns(t)
	r, err := bench.Events(t.Context(), bench.EventOptions{
		Mix: eventmix.Logs, Agents: 10, Time: 200 * time.Millisecond, Rounds: 2, Dir: shortdir.New(t),
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Runs) != 4 {
		t.Fatalf("got %+v", r)
	}
	for i, run := range r.Runs {
		if run.Round != i/2+1 || run.Half != (i%2 == 1) || run.Where != bench.NewNode {
			t.Errorf("run %d: %+v", i, run)
		}
		if run.Sent == 0 || run.Lost != 0 || run.PerSecond <= 0 || run.CPU <= 0 || run.ClientCPU <= 0 || run.PeakRSS <= 0 {
			t.Errorf("run %d: %+v", i, run)
		}
	}
	table := r.Table(0)
	for _, part := range []string{"events of 10 agents", bench.NewNode, "full", "half"} {
		if !strings.Contains(table, part) {
			t.Errorf("no %q in\n%s", part, table)
		}
	}
}
