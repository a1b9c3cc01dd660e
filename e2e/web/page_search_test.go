package web

import (
	"context"
	"encoding/json"
	"html"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/testkit/check"
)

// slowNode is a cluster of one node without alerts. Each of its searches takes three requests,
// and it takes a request with another time for a new search.
type slowNode struct {
	t        *testing.T
	mu       sync.Mutex
	requests map[time.Time]int
}

func (n *slowNode) Call(_ context.Context, r *dapi.Request) dapi.Answer {
	var data any = []alertsearch.Node{{Name: "mgr-02", Connected: true, Testudo: true}}
	if request := r.Args.Get("request"); request != nil {
		var q alertsearch.Query
		check.Must(n.t, json.Unmarshal(request, &q))
		n.mu.Lock()
		defer n.mu.Unlock()
		n.requests[q.Now]++
		data = map[string]any{"withholds": true, "done": n.requests[q.Now] >= 3, "progress": float64(n.requests[q.Now]) / 4, "took": time.Minute}
	}
	answer, err := result.NewPlain(map[string]any{"data": data})
	check.Must(n.t, err)
	return dapi.Answer{Result: answer}
}

func withSlowNode(t *testing.T) *visitor {
	w := newWorld()
	w.alerts = alertsearch.NewCluster(alertsearch.ClusterConfig{Node: "mgr-02", Calls: &slowNode{t: t, requests: map[time.Time]int{}}})
	return w.loggedIn(t)
}

// find returns the text that the first group of a pattern matches in the page's HTML.
func (s shown) find(pattern string) string {
	s.t.Helper()
	m := regexp.MustCompile(pattern).FindStringSubmatch(s.html)
	if m == nil {
		s.t.Fatalf("no %s in:\n%s", pattern, s.html)
	}
	return html.UnescapeString(m[1])
}

func TestSlowSearch_CancelAndContinue(t *testing.T) {
	t.Parallel()
	v := withSlowNode(t)
	first := v.get("/page/alerts?query=a+b").expect(200, "Searching: 25 %", "Searching for alerts", "!No alert", "!0 alerts")
	cancelled := v.get(first.find(`href="([^"]*)">Cancel`)).expect(200, "cancelled at 50 %", "Stopped searching", "!No alert")
	resume := cancelled.find(`href="([^"]*)">Continue`)
	if refresh := first.find(`<noscript><meta http-equiv="refresh" content="1; url=([^"]*)"`); refresh != resume {
		t.Errorf("without the script, the search continues at %s, not at %s", refresh, resume)
	}
	done := v.get(resume).expect(200, "0 alerts", "No alert matches", "took 1 min, so it isn’t repeated", "!Searching")
	for _, page := range []shown{cancelled, done} {
		if strings.Contains(page.html, "data-next") || strings.Contains(page.html, "http-equiv") {
			t.Errorf("the page repeats its search: %s", page.text())
		}
	}
}

func TestSlowSearch_OverviewContinuesItAndThenWaits(t *testing.T) {
	t.Parallel()
	v := withSlowNode(t)
	page := v.get("/").expect(200, "The alerts are still being searched.", "Open alerts None found", "The search goes on.", "!No high alert")
	for range 5 {
		if strings.Contains(page.html, "data-searching") {
			page = v.get("/")
		}
	}
	page.expect(200, "!The search goes on.")
	if wait := page.find(`data-wait="(\d+)"`); wait != "60000" {
		t.Errorf("after a search of a minute, the next one follows in %s ms", wait)
	}
}
