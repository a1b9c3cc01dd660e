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

func TestBenchVulnerabilities_MeasuresRealNodes(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	r, err := bench.Vulnerabilities(t.Context(), bench.ScanOptions{
		Agents: 4, Records: 100, Turns: 1, Time: 20 * time.Millisecond, SkipsAlerts: true, Dir: shortdir.New(t),
	})
	check.Must(t, err)
	hasTimes := r.NewFeed.CPU.Worker > 0 && r.WithImport.Median > 0 && r.WithFeed.Median > 0
	if !hasTimes || r.Findings.Fixable == 0 || r.LargeImport.Unpacked < 9*r.Import.Unpacked {
		t.Errorf("report: %+v", r)
	}
	if table := r.Table(0); !strings.Contains(table, "4 agents of 700 packages") {
		t.Errorf("table:\n%s", table)
	}
}
