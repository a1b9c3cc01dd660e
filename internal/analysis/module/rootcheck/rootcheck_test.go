package rootcheck

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
)

// database gives a fixed answer and keeps the last request.
type database struct {
	module.Database
	answer, request string
}

func (d *database) Query(_ context.Context, request string) (string, error) {
	d.request = request
	if d.answer == "" {
		return "", errors.New("no connection")
	}
	return d.answer, nil
}

func TestDecode(t *testing.T) {
	for _, test := range []struct {
		finding, answer, fields string
		firstSeen, fails        bool
	}{
		{"System Audit: SSH - Root login {PCI_DSS: 2.2}. File: /etc/ssh/sshd_config. Reference: x .", "ok 2", "[{title SSH - Root login} {file /etc/ssh/sshd_config}]", true, false},
		{"File '/dev/.x' is owned by root. Check it.", "ok 1", "[{title File is owned by root.} {file /dev/.x}]", false, false},
		{"Trojaned version of file '/bin/ls'", "ok 1", "[{title Trojaned version of file '/bin/ls'} {file /bin/ls}]", false, false},
		{"A - System Audit: b", "err Agent not found", "[{title A - System Audit: b}]", false, true},
		{" {CIS: 1}", "", "[]", true, true},
	} {
		db := &database{answer: test.answer}
		e := &event.Event{AgentID: "007", Log: test.finding, Received: time.Unix(1700000000, 0)}
		toRules, err := New(module.Env{Database: db}).Decode(t.Context(), e)
		if got := fmt.Sprint(e.Dynamic); !toRules || got != test.fields || e.FirstSeen != test.firstSeen || (err != nil) != test.fails {
			t.Errorf("%q: got %s, first seen %t, to the rules %t, %v", test.finding, got, e.FirstSeen, toRules, err)
		}
		if want := "agent 007 rootcheck save 1700000000 " + test.finding; db.request != want {
			t.Errorf("got the request %q, want %q", db.request, want)
		}
	}
}
