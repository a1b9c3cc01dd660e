package bench_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/bench"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/simulate"
)

// The tests that measure real nodes are in e2e/cluster.

func TestTree_IsTheSameForASeed(t *testing.T) {
	a, b := t.TempDir(), t.TempDir()
	tree := bench.Tree{Files: 3, Size: 100, Seed: 7}
	for _, dir := range []string{a, b} {
		if err := tree.Write(dir); err != nil {
			t.Fatal(err)
		}
	}
	for i := range tree.Files {
		one, _ := os.ReadFile(filepath.Join(a, tree.Path(i)))
		two, _ := os.ReadFile(filepath.Join(b, tree.Path(i)))
		if len(one) != 100 || string(one) != string(two) {
			t.Errorf("file %d: %d bytes, equal: %v", i, len(one), string(one) == string(two))
		}
	}
}

func TestSamples(t *testing.T) {
	var s bench.Samples
	if s.Median() != 0 || s.P99() != 0 {
		t.Error("empty samples give non-zero figures")
	}
	for i := 1; i <= 100; i++ {
		s.Add(time.Duration(i) * time.Second)
	}
	if s.Median() != 51 || s.P99() != 100 {
		t.Errorf("median %v, p99 %v", s.Median(), s.P99())
	}
}

func TestAgents_UnknownPart(t *testing.T) {
	if _, err := bench.Agents(t.Context(), bench.AgentOptions{Parts: []string{"everything"}}); !errors.Is(err, bench.ErrPart) {
		t.Errorf("got %v", err)
	}
}

func TestAPI_ReportsTheFailedCallsOfARemoteNodeAndGoesOn(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/cluster/healthcheck":
			http.Error(w, "overloaded", http.StatusInternalServerError)
		case "/agents/001/daemons/stats":
			fmt.Fprint(w, `{"error": 1, "data": {"affected_items": []}}`)
		default:
			fmt.Fprint(w, `{"error": 0, "data": {"affected_items": [{}]}}`)
		}
	}))
	defer node.Close()
	report, err := bench.API(t.Context(), bench.APIOptions{
		Remote:  client.Config{URL: node.URL},
		Clients: []int{1},
		Crowd:   3,
		Time:    time.Millisecond,
	})
	if err != nil {
		t.Fatal(err)
	}
	failures := map[string]string{"GET /cluster/healthcheck": "status 500: overloaded", "GET /agents/001/daemons/stats": "returns no items"}
	table := report.Table(0)
	for _, c := range report.Calls {
		if want := failures[c.Call]; (c.Error == "") != (want == "") || !strings.Contains(c.Error, want) || !strings.Contains(table, want) {
			t.Errorf("%+v", c)
		}
	}
	if len(report.Calls) != 6 || strings.Count(table, "failed") != 3 {
		t.Error(table)
	}
}

func TestEnrol_ServerUnreachable(t *testing.T) {
	_, err := bench.Enrol(t.Context(), bench.EnrolOptions{
		Clients: []int{1}, Time: 50 * time.Millisecond, Rounds: 1, Servers: []string{"127.0.0.1:1"},
	})
	if err == nil || !strings.Contains(err.Error(), "no agent gets a key from 127.0.0.1:1") {
		t.Errorf("got %v", err)
	}
}

func TestEvents_AnalysisNotRunning(t *testing.T) {
	home := t.TempDir()
	_, err := bench.Events(t.Context(), bench.EventOptions{
		Homes:  []string{home},
		Mix:    eventmix.Logs,
		Agents: 1,
		Time:   time.Second,
		Rounds: 1,
	})
	if err == nil || !strings.Contains(err.Error(), "is the analysis of "+home+" running?") {
		t.Errorf("got %v", err)
	}
}

func TestFailoverReport_OK(t *testing.T) {
	tests := []struct {
		name   string
		report bench.FailoverReport
		want   bool
	}{
		{"failed requests", bench.FailoverReport{Keys: bench.Changes{GaveUp: 1, Failures: map[string]int{"no master": 3}}}, true},
		{"a killed node's last second", bench.FailoverReport{Events: simulate.FleetReport{Excused: 5}}, true},
		{"a lost key", bench.FailoverReport{Keys: bench.Changes{Lost: 1}}, false},
		{"a lost rule", bench.FailoverReport{Rules: bench.Changes{Lost: 1}}, false},
		{"lost events", bench.FailoverReport{Events: simulate.FleetReport{Lost: 2, Problem: "2 events are lost"}}, false},
		{"no recovery", bench.FailoverReport{Problem: "kill 3: no agent has enrolled"}, false},
		{"different homes", bench.FailoverReport{Difference: "node2 differs from the master"}, false},
	}
	for _, tt := range tests {
		if got := tt.report.OK(); got != tt.want {
			t.Errorf("%s: OK() = %t\n%s", tt.name, got, tt.report.Table(0))
		}
	}
}
