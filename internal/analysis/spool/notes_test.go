package spool

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

func TestNotes_SurviveRestarts(t *testing.T) {
	r := newRig(t, 4<<20)
	for i := range 2 {
		check.Must(t, r.AddAt(t.Context(), fmt.Appendf(nil, "a %d", i), "log", []byte{byte('0' + i)}))
	}
	settle := func(answers ...string) (got []string, all []Ticket) {
		_, tickets := r.take(2)
		m := r.Memo()
		for _, ticket := range tickets {
			m.Begin(ticket)
			got = append(got, m.Settle("q", answers[len(got)]), m.Settle("q", answers[len(got)+1]))
			all = append(all, m.Tickets()...)
		}
		return got, all
	}
	settle("1", "2", "3", "4")
	r.restart(nil)
	got, tickets := settle("x", "x", "x", "x")
	check.Must(t, r.Commit(tickets, nil, nil))
	r.ForgetPosition("log", "0")
	r.restart(nil)
	if strings.Join(got, "") != "1234" || r.Positions()["log"] != "1" {
		t.Errorf("answers %q, positions %q", got, r.Positions())
	}
	r.ForgetPosition("log", "1")
	if r.used != 0 {
		t.Errorf("%d bytes stay in use", r.used)
	}
}
