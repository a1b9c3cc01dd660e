package cli

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
)

func TestJoinQuery(t *testing.T) {
	for args, want := range map[string]string{
		`failed password`:         `failed password`,
		`203.0.113.7|root`:        `203.0.113.7 root`,
		`a|or|not|b`:              `a or not b`,
		`Failed password|root`:    `"Failed password" root`,
		`rule:1 or rule:2|root`:   `(rule:1 or rule:2) root`,
		`not|rule:1 level:2`:      `not (rule:1 level:2)`,
		`user:"John Doe"|root`:    `(user:"John Doe") root`,
		`user not found|sshd`:     `can be a phrase or several conditions`,
		`user:John Doe|rule:5710`: `can be a phrase or several conditions`,
		`root|`:                   `argument 2 of the query is empty`,
	} {
		got, err := joinQuery(strings.Split(args, "|"))
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %s, %v; want %s", args, got, err, want)
		}
	}
}

func TestMarkMistake(t *testing.T) {
	for query, want := range map[string]string{
		"ä\tor":                        "  ä or\n    ^^\n",
		"user:":                        "  user:\n       ^\n",
		strings.Repeat("a", 99) + " )": "  …" + strings.Repeat("a", 59) + " )\n  " + strings.Repeat(" ", 61) + "^\n",
	} {
		_, err := alertquery.Parse(query)
		if mistake, ok := errors.AsType[*alertquery.Error](err); !ok {
			t.Errorf("%q: got %v", query, err)
		} else if got := markMistake(mistake); got != want {
			t.Errorf("got\n%swant\n%s", got, want)
		}
	}
}

func TestAlertSearch_ContinuesThroughProgressAndRateLimit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var said strings.Builder
		var nows []string
		e, start := &env{ctx: t.Context(), err: &said}, time.Now()
		source := withinRateLimit(e, func(_ context.Context, r alertsearch.Request) (*alertsearch.Answer, error) {
			if nows = append(nows, r.Now); len(nows) == 2 {
				return nil, &client.Error{Status: http.StatusTooManyRequests, RetryAfter: 40 * time.Second}
			}
			return &alertsearch.Answer{Search: &alertsearch.Search{Now: "T", Done: len(nows) == 3}}, nil
		})
		a, err := newAlertSearch(e, source, alertsearch.Request{}).finish()
		if err != nil || !a.Done || strings.Join(nows, ",") != ",T,T" || time.Since(start) != 40*time.Second || !strings.Contains(said.String(), "continuing in 40s") {
			t.Errorf("got %v after %v, the requests %q and the output %q", err, time.Since(start), nows, &said)
		}
	})
}
