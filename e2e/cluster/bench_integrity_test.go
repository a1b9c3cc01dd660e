package cluster

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
)

func TestBenchIntegrity_MeasuresARealCluster(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel()
	var steps []string
	parts := 0
	o := bench.Options{
		Tree: bench.Tree{Files: 40, Size: 2048, Compressible: true}, Workers: 2, Interval: time.Second,
		Changes: 2, Rounds: 1, Runs: 1, Progress: func(s string) { steps = append(steps, s) },
		Done: func(n int) { parts = n },
	}
	r, err := bench.Integrity(t.Context(), o)
	if err != nil {
		t.Fatal(err)
	}
	hasSamples := r.FirstSync.Samples == 1 && r.Change.Samples == 4 && r.AllHave.Samples == 2
	if !hasSamples || r.Limit.Median <= 0 || r.FirstSync.Median <= 0 {
		t.Errorf("figures are missing: %+v", r)
	}
	if parts != o.Parts() || parts != 5 {
		t.Errorf("%d of %d parts done", parts, o.Parts())
	}
	if r.Master.PeakRSS == 0 || r.Worker.PeakRSS == 0 {
		t.Error("no memory was measured")
	}
	if len(steps) < 4 {
		t.Errorf("steps reported: %q", steps)
	}
	if table := r.Table(0); !strings.Contains(table, "40 files of 2.0 KiB, 2 workers") {
		t.Errorf("table:\n%s", table)
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
}
