package cluster

import (
	"strings"
	"testing"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

func TestBenchModules_MeasuresARealNode(t *testing.T) {
	t.Parallel()
	const agents = 3
	for i, tt := range []struct {
		mix    string
		phases int
		rows   int // rows per agent
	}{
		{"fim", 2, 450},
		{"inventory", 2, 450},
		{"sca", 2, 180},
		{"windows", 1, 0},
	} {
		t.Run(tt.mix, func(t *testing.T) {
			if i > 0 {
				long.Only(t, "a variant of the mix fim")
			}
			t.Parallel()
			r, err := bench.Modules(t.Context(), bench.ModuleOptions{
				Mix: tt.mix, Agents: agents, Rows: 450, Count: 500, Rounds: 1, Dir: shortdir.New(t),
			})
			if err != nil {
				t.Fatal(err)
			}
			if len(r.Runs) != tt.phases || !r.OK() {
				t.Fatalf("got %+v", r)
			}
			for _, run := range r.Runs {
				if run.Sent < 500 || run.Rows != agents*tt.rows || run.PerSecond <= 0 || run.CPU <= 0 || run.PeakRSS <= 0 {
					t.Errorf("got %+v", run)
				}
			}
			if table := r.Table(0); !strings.Contains(table, tt.mix+" of 3 agents") || !strings.Contains(table, "changes") {
				t.Errorf("table:\n%s", table)
			}
		})
	}
}

func TestBenchInventory_MeasuresARealNode(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel()
	r, err := bench.Inventory(t.Context(), bench.InventoryOptions{Agents: 5, Rows: 200, Dir: shortdir.New(t)})
	if err != nil {
		t.Fatal(err)
	}
	const checks = 2 * 9
	if !r.OK() || r.Rows != 5*200 || r.Sent != 5*(200+checks) || r.PerSecond <= 0 || r.CPU <= 0 || r.PeakRSS <= 0 {
		t.Errorf("got %+v", r)
	}
	if table := r.Table(0); !strings.Contains(table, "inventories of 5 agents") {
		t.Errorf("table:\n%s", table)
	}
}
