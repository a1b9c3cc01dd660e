package inbox

import (
	"testing"
	"time"
)

func TestClose_OfOlderAlertsKeepsTheOwner(t *testing.T) {
	d := openDesk(t, t.TempDir())
	newer := sightOf(1, 0)
	outdated := d.look(sightOf(1, 1)).Ticket
	d.do("a", Take, "", d.look(newer).Ticket)
	for _, step := range []struct{ ticket, owner string }{{outdated, "a"}, {d.look(newer).Ticket, ""}} {
		d.do("b", Close, "done", step.ticket)
		d = openDesk(t, d.dir)
		owner := d.look(newer).TakenBy
		isTaken := d.log.states.get(newer.Key).IsTaken()
		if owner != step.owner || isTaken != (owner != "") {
			t.Errorf("the owner is %q, want %q; taken in searches: %t", owner, step.owner, isTaken)
		}
	}
}

func TestStanding_OlderAlertOfAnotherNodeReopens(t *testing.T) {
	d := openDesk(t, t.TempDir())
	seen := sightOf(1, 0)
	d.do("a", Close, "done", d.look(seen).Ticket)
	for _, c := range []struct {
		node string
		age  time.Duration
		want bool
	}{{"", time.Hour, false}, {"returned", time.Hour, true}, {"earlier", 100 * time.Hour, false}} {
		seen.Spans = []Span{SpanOf(&Alert{Node: c.node, Time: time.Now().Add(-c.age).UnixMilli()})}
		if got := d.look(seen).Reopened; got != c.want {
			t.Errorf("%+v: reopened is %t", c, got)
		}
	}
}

func TestStanding_NewHolderOfAnIDInheritsNothing(t *testing.T) {
	d := openDesk(t, t.TempDir())
	former := sightOf(1, 1)
	former.AgentName = "former"
	d.do("a", Take, "secret", d.look(former).Ticket)
	s := d.look(sightOf(1, 0))
	out, err := d.act(t.Context(), d.with(ofAgent1), Request{Action: Take, Tickets: []string{s.Ticket}, KeepsOwner: true})
	if s.TakenBy != "" || s.Notes > 0 || err != nil || len(out.Skipped) > 0 {
		t.Errorf("got %+v, then %+v, %v", s, out, err)
	}
}
