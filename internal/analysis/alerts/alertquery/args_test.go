package alertquery

import (
	"errors"
	"strings"
	"testing"
)

func TestJoin(t *testing.T) {
	for args, want := range map[string]string{
		`failed password`:         `failed password`,
		`203.0.113.7|root`:        `203.0.113.7 root`,
		`a|or|not|b`:              `a or not b`,
		`Failed password|root`:    `"Failed password" root`,
		`rule:1 or rule:2|root`:   `(rule:1 or rule:2) root`,
		`not|rule:1 level:2`:      `not (rule:1 level:2)`,
		`user:"John Doe"|root`:    `user:"John Doe" root`,
		`user not found|sshd`:     `can be a phrase or several conditions`,
		`user:John Doe|rule:5710`: `can be a phrase or several conditions`,
		`root|`:                   `argument 2 of the query is empty`,
	} {
		got, err := Join(strings.Split(args, "|"))
		if err == nil && got != want || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %s, %v; want %s", args, got, err, want)
		}
	}
}

func TestError_Mark(t *testing.T) {
	for query, want := range map[string]string{
		"ä\tor":                        "ä or\n  ^^",
		"user:":                        "user:\n     ^",
		strings.Repeat("a", 99) + " )": "…" + strings.Repeat("a", 59) + " )\n" + strings.Repeat(" ", 61) + "^",
	} {
		_, err := Parse(query)
		if mistake, ok := errors.AsType[*Error](err); !ok {
			t.Errorf("%q: got %v", query, err)
		} else if line, carets := mistake.Mark(); line+"\n"+carets != want {
			t.Errorf("got\n%s\n%s\nwant\n%s", line, carets, want)
		}
	}
}
