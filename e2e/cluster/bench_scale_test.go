package cluster

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/bench"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

// runScale runs the given rows on small clusters.
func runScale(t *testing.T, program string, agents []int, rows ...string) *bench.ScaleReport {
	t.Helper()
	dir := shortdir.New(t)
	r, err := bench.Scale(t.Context(), bench.ScaleOptions{
		Programs: []string{program}, Rows: rows, Agents: agents, Workers: []int{2}, Groups: 5, Kills: 1, Window: 200 * time.Millisecond, Dir: dir,
	})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := json.Marshal(r); err != nil {
		t.Error(err)
	}
	if left, err := filepath.Glob(dir + "/*"); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
	return r
}

func TestBenchScale_MeasuresRealClusters(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	t.Parallel()
	for name, tt := range map[string]struct {
		agents  []int
		rows    []string
		figures []string
	}{
		"changes": {[]int{100}, []string{"enrol", "remove", "group", "summary", "sync", "restart"}, []string{
			"one enrolment: sent to each worker", "one removal: sent to each worker", "one change of group: sent to each worker",
			"GET /agents/summary/status", "first sync of a new worker", "restart of a fixed master",
		}},
		"failover": {[]int{100}, []string{"memory", "failover"}, []string{
			"fixed master: memory", "elected master: memory", "failover: until an enrolment works", "failover: elections",
		}},
		"workers and groups": {[]int{100}, []string{"workers", "conf"}, []string{
			"many workers, one enrolment: sent to all", "one changed agent.conf: sent to each worker",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := runScale(t, "", tt.agents, tt.rows...)
			for _, name := range tt.figures {
				// In so short a window, the idle cost may exceed that of the changes.
				isValid := func(f bench.ScaleFigure) bool {
					return f.Name == name && (f.Value > 0 || f.Value == 0 && strings.Contains(name, "sent"))
				}
				if !r.OK() || !slices.ContainsFunc(r.Figures, isValid) {
					t.Fatalf("no figure %q:\n%s", name, r.Table(0))
				}
			}
		})
	}
}

func TestBenchScale_CountsEventsAndAgents(t *testing.T) {
	long.Only(t, "runs a benchmark, which keeps the processors busy")
	e2e.TakeTurns(t)
	r := runScale(t, "", nil, "kill", "disk", "return")
	got := map[string]float64{}
	for _, f := range r.Figures {
		got[f.Name] = f.Value
	}
	_, hasShare := got["outage, ctl rebalance: the node lacks of its share"]
	mayMount := len(r.Unmeasured) == 0
	read, lost, unread := got["kill -9: events that the node had read"], got["kill -9: of these, lost"], got["kill -9: events lost in socket buffers"]
	if !r.OK() || !hasShare || lost < 0 || lost > read || unread < 0 || mayMount && got["full disk: events"] == 0 {
		t.Errorf("table:\n%s", r.Table(0))
	}
}

func TestBenchScale_ReportsAProgramThatFails(t *testing.T) {
	r := runScale(t, "/nonexistent/testudo", []int{100}, "conf")
	if table := r.Table(0); r.OK() || len(r.Figures) > 0 || !strings.Contains(table, "Not measured: many groups, 5 groups, /nonexistent/testudo: start ") {
		t.Errorf("OK() = %t\n%s", r.OK(), table)
	}
}
