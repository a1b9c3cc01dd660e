package bench_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/bench"
	"testudo/internal/testkit/long"
)

func TestAPI_MeasuresARealCluster(t *testing.T) {
	long.Only(t)
	takeTurns(t)
	report, err := bench.API(t.Context(), bench.APIOptions{Agents: 600, Clients: []int{2}, Crowd: 20, Pagers: 3, Time: 20 * time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	rows := map[string]int{}
	for _, c := range report.Calls {
		rows[c.Where]++
		if c.PerSecond <= 0 || c.MS.Median <= 0 {
			t.Errorf("%+v", c)
		}
	}
	if rows["master"] != 6 || rows["worker"] != 6 { // four requests, the login and the test with many connections
		t.Errorf("%v", rows)
	}
	if p := report.Paging; p.Pages != 6 || p.MasterPeak < p.MasterBase {
		t.Errorf("%+v", p)
	}
	if table := report.Table(0); !strings.Contains(table, "GET /agents?limit=500") || !strings.Contains(table, "3 clients page") {
		t.Error(table)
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
	report, err := bench.API(t.Context(), bench.APIOptions{Remote: client.Config{URL: node.URL}, Clients: []int{1}, Crowd: 3, Time: time.Millisecond})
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
