package spool

import (
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// After a crash, the log names the latest responses of finished events. The other events get
// their responses when they are analysed again.
func TestNoteResponse(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1", "a 2")
	_, tickets := r.take(2)
	for range 2 * maxResponses {
		check.Must(t, r.NoteResponse(Ticket{}, strings.Repeat("x", markSize)))
	}
	check.Must(t, r.NoteResponse(tickets[0], "committed"), r.NoteResponse(tickets[1], "replayed"), r.Commit(tickets[:1], nil, nil))
	r.restart(nil)
	r.restart(nil)
	check.Must(t, r.NoteResponse(Ticket{}, "expired"))
	r.mark.forget(time.Now().Add(time.Second))
	r.restart(nil)
	check.Must(t, r.NoteResponse(Ticket{}, "stopped"))
	r.NoteStop()
	r.restart(nil)
	if r.log.Count("triggered active responses") != 1 || r.log.Count("x; committed") != 1 || r.log.Count("replayed") > 0 || r.log.Count("stop cleanly") != 3 {
		t.Errorf("the log is:\n%s", r.log)
	}
}
