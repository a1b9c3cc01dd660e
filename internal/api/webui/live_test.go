package webui

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/functions/alertsearch"
)

func TestRequestLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var limit requestLimit
		expect := func(user string, update bool, want int) {
			t.Helper()
			admitted := 0
			for range 2 * maxUpdates {
				if limit.admit(user, update) == nil {
					admitted++
				}
			}
			if admitted != want {
				t.Errorf("%s has got %d requests through, want %d", user, admitted, want)
			}
		}
		for i, want := range []int{400, 400, 200, 0} {
			expect(fmt.Sprint("user ", i), true, want)
		}
		expect("user 0", false, maxVisitsPerUser) // live updates don't use up the limit on other requests
		time.Sleep(updateInterval)
		expect("user 3", true, 400)
	})
}

func TestListSaysWhatItLeavesOut(t *testing.T) {
	filter, err := parseAlertFilter(nil)
	if err != nil {
		t.Fatal(err)
	}
	rows := []alertsearch.Row{{Time: time.Now().Add(time.Hour)}}
	for _, c := range []struct {
		result alertsearch.Result
		rows   []alertsearch.Row
		want   []string
	}{
		{alertsearch.Result{Counts: alertsearch.Counts{Medium: 900}}, rows, []string{"900 alerts", "faster than this list updates"}},
		{
			alertsearch.Result{Counts: alertsearch.Counts{High: 1}, Gaps: []alertsearch.Gap{{Node: "a", Partial: true}}, Notes: []string{"A note."}}, rows,
			[]string{"At least 1 alert", "Some alerts of a are missing", "Some weren’t searched", "A note."},
		},
		{
			alertsearch.Result{Gaps: []alertsearch.Gap{{Node: "a"}}}, nil,
			[]string{"No alerts found", "among those that were searched"},
		},
		{alertsearch.Result{Counts: alertsearch.Counts{High: 1}, Top: []alertsearch.Top{{Field: "user", Uncertain: 7}}}, nil, []string{"may be too low by 7"}},
		{alertsearch.Result{Gaps: []alertsearch.Gap{{Node: "a", Reason: "X."}, {Node: "b"}, {Node: "c", Reason: "X."}}}, nil, []string{"of a, c are missing. For each node: X.", "of b are"}},
		{alertsearch.Result{Gaps: []alertsearch.Gap{{Reason: "Why."}}}, nil, []string{"The alerts of the other nodes are missing. Why."}},
	} {
		var page strings.Builder
		c.result.Done, c.result.Rows, c.result.Bars = true, c.rows, []alertsearch.Bar{{All: len(c.rows)}}
		data := &alertsPage{Filter: filter, List: &alertList{Result: &c.result, Filter: filter}}
		if err := templates()["alerts"].ExecuteTemplate(&page, "main", frame{Data: data}); err != nil {
			t.Fatal(err)
		}
		for _, want := range c.want {
			if !strings.Contains(page.String(), want) {
				t.Errorf("the list for %+v doesn't say %q", c.result, want)
			}
		}
	}
}
