package alertcmd

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cli/command"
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

func TestAlertSearch_ContinuesThroughProgress(t *testing.T) {
	var nows []string
	source := func(_ context.Context, r alertsearch.Request) (*alertsearch.Answer, error) {
		nows = append(nows, r.Now)
		return &alertsearch.Answer{Search: &alertsearch.Search{Now: "T", Done: len(nows) == 3}}, nil
	}
	a, err := newAlertSearch(&command.Env{Ctx: t.Context(), Err: io.Discard}, source, alertsearch.Request{}).finish()
	if err != nil || !a.Done || strings.Join(nows, ",") != ",T,T" {
		t.Errorf("got %v and the requests %q", err, nows)
	}
}
