package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchSearch_MeasuresARealNode(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	r, err := bench.Search(t.Context(), bench.SearchOptions{Alerts: []int{3000, 6000}, Time: 20 * time.Millisecond, Dir: shortdir.New(t)})
	check.Must(t, err)
	if r.AlertBytes < 700 || r.Alone.Median <= 0 || r.WithScans.Median <= 0 || len(r.Runs) != 2 {
		t.Fatalf("report: %+v", r)
	}
	for _, run := range r.Runs {
		if run.IndexBytes <= 0 || run.PeakRSS == 0 || run.MS["a rare word"].Median <= 0 || run.MS["the report"].Median <= 0 {
			t.Errorf("run: %+v", run)
		}
	}
	if table := r.Table(0); !strings.Contains(table, "top rules") || !strings.Contains(table, "6000") {
		t.Errorf("table:\n%s", table)
	}
}
