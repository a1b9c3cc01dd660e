package page

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/api/functions/alertapi"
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
	rows := []alertapi.Row{{Time: time.Now().Add(time.Hour)}}
	for _, c := range []struct {
		result alertapi.Result
		rows   []alertapi.Row
		want   []string
	}{
		{alertapi.Result{Counts: alertapi.Counts{Medium: 900}}, rows, []string{"900 alerts", "faster than this list updates"}},
		{
			alertapi.Result{Counts: alertapi.Counts{High: 1}, Gaps: []alertapi.Gap{{Node: "a"}}}, rows,
			[]string{"At least 1 alert", "w1</span> has too many alerts", "Some alerts weren’t searched"},
		},
		{
			alertapi.Result{Gaps: []alertapi.Gap{{Node: "a"}}, Older: "20260514-0-0~w1"}, nil,
			[]string{"No alerts found", "among those that were searched", "Search older alerts"},
		},
		{alertapi.Result{Gaps: []alertapi.Gap{{Reason: "Why."}}}, nil, []string{"The alerts of the other nodes are missing. Why."}},
	} {
		var page strings.Builder
		data := alertsPage{alertList: &alertList{Result: &c.result, Filter: filter, Rows: c.rows}}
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
