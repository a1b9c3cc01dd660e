package cluster

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchEnrol_MeasuresRealNodes(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	e2e.TakeTurns(t)
	dir := shortdir.New(t)
	var steps []string
	clusters := long.Pick(1, 2)
	r, err := bench.Enrol(t.Context(), bench.EnrolOptions{
		Many: long.Pick(0, 200), Clients: []int{2}, Rate: 20, Time: 300 * time.Millisecond,
		Rounds: long.Pick(1, 2), Dir: dir, Progress: func(s string) { steps = append(steps, s) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(r.Runs) != 4*clusters || len(r.Bare) != 1 || r.Sync.Samples == 0 {
		t.Fatalf("got %+v", r)
	}
	want := []string{
		"master 0 2 0", "master 0 512 20", "worker 0 2 0", "worker 0 512 20",
		"master 200 2 0", "master 200 512 20", "worker 200 2 0", "worker 200 512 20",
	}
	for i, run := range r.Runs {
		if got := fmt.Sprint(run.Where, " ", run.Agents, " ", run.Clients, " ", run.Rate); got != want[i] {
			t.Errorf("run %d is %s, want %s", i, got, want[i])
		}
		if run.Count == 0 || run.PerSecond <= 0 || run.MS.Median <= 0 || run.CPU.Master <= 0 || run.CPU.Client <= 0 || len(run.Failures) > 0 {
			t.Errorf("%s: %+v", want[i], run)
		}
		if run.Where == "worker" && run.CPU.Worker <= 0 {
			t.Errorf("%s: the worker costs nothing: %+v", want[i], run.CPU)
		}
	}
	table := r.Table(0)
	for _, part := range []string{"TLS alone", " master ", " worker ", "20/s", "Appending and syncing a line takes"} {
		if !strings.Contains(table, part) {
			t.Errorf("no %q in\n%s", part, table)
		}
	}
	if len(steps) < long.Pick(5, 18) {
		t.Errorf("steps reported: %q", steps)
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
	if left, err := filepath.Glob(dir + "/*"); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}
