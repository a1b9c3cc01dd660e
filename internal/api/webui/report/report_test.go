package report

import (
	"context"
	"errors"
	"testing"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
)

func TestLacksMembers_NeedsACompleteSearch(t *testing.T) {
	for name, test := range map[string]struct {
		gaps []alertsearch.Gap
		err  error
		want bool
	}{
		"complete":   {want: true},
		"incomplete": {gaps: []alertsearch.Gap{{Node: "w1", Reason: "It isn’t connected."}}},
		"failed":     {err: errors.New("no answer")},
	} {
		c := collector{Report: &Report{Scope: Scope{Group: "ci"}}, members: map[string]bool{}, ask: Cluster{
			Alerts: func(_ context.Context, r searchapi.Request) (*searchapi.Answer, error) {
				a := &searchapi.Answer{Search: &searchapi.Search{Done: true}}
				a.Totals = new(searchapi.Totals)
				a.Fields = make([]alertsearch.Top, len(r.Fields))
				a.Gaps = test.gaps
				return a, test.err
			},
			Explain:  error.Error,
			Progress: func(float64) {},
		}}
		c.addAlerts(t.Context())
		if got := c.lacksMembers(); got != test.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
