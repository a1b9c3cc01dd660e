package cluster

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func measureIndexer(t *testing.T, o bench.IndexerOptions) {
	t.Helper()
	o.Time, o.Alerts, o.Backlog, o.Dir = 300*time.Millisecond, 2000, 6000, shortdir.New(t)
	r, err := bench.Indexer(t.Context(), o)
	check.Must(t, err)
	if r.AlertBytes < 700 || r.AlertBytes > 1200 || r.MS.Samples == 0 || r.MS.P99 <= 0 || len(r.Runs) != 2 {
		t.Fatalf("report: %+v", r)
	}
	for i, run := range r.Runs {
		if run.Compressed != (i == 1) || run.PerSecond <= 0 || run.CPU <= 0 || run.PeakRSS == 0 {
			t.Errorf("run %d: %+v", i, run)
		}
	}
	if table := r.Table(0); !strings.Contains(table, "CPU an alert") || !strings.Contains(table, "6000") {
		t.Errorf("table:\n%s", table)
	}
}

func TestBenchIndexer_MeasuresARealNode(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	measureIndexer(t, bench.IndexerOptions{})
}

func TestBenchIndexer_SendsToAnEmptyOpenSearch(t *testing.T) {
	server := indexertest.Start(t)
	proxy := indexertest.NewProxy(t, server.URL)
	proxy.RequirePassword("bench", "secret")
	t.Setenv("INDEXER_USERNAME", "bench")
	t.Setenv("INDEXER_PASSWORD", "secret")
	o := bench.IndexerOptions{URL: proxy.URL, CAFile: proxy.CAFile}
	measureIndexer(t, o)
	if n := server.Count(t, "wazuh-alerts-*"); n <= 8000 {
		t.Errorf("%d alerts, want 8000 and those of the steady load", n)
	}
	if _, err := bench.Indexer(t.Context(), o); err == nil || !strings.Contains(err.Error(), "use an indexer without") {
		t.Errorf("with alerts in the indexer, got %v", err)
	}
}
