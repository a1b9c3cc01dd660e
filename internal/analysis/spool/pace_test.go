package spool

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
)

// A flood is read only as fast as its worker analyses it, unless the worker is held up.
func TestPace_Throttles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, 64<<20)
		expect := func(when, message string, isThrottled bool) {
			t.Helper()
			if err := r.Pace(expired(), []byte(message)); (err != nil) != isThrottled {
				t.Fatalf("%s: Pace(%q) = %v", when, message, err)
			}
		}
		r.add(slices.Repeat([]string{"a 1"}, 2*workerAhead)...)
		r.add(slices.Repeat([]string{"b 1"}, senderAhead)...)
		expect("before the worker runs", "a 1", false)
		r.take(1)
		expect("while it runs", "a 1", true)
		expect("while it runs", "b 1", false)
		if floods, _ := r.Backlogs(time.Now()); len(floods) != 1 || floods[0].Sender != "a" {
			t.Errorf("backlogs: %+v", floods)
		}
		r.Unthrottle(0)
		expect("while it waits for <eps>", "a 1", false)
		r.take(1)
		r.Maintain()
		expect("when it runs again", "a 1", true)
		r.Maintain()
		expect("while it hangs", "a 1", false)

		r.take(1)
		resumed := make(chan error)
		go func() { resumed <- r.Pace(t.Context(), []byte("a 1")) }()
		synctest.Wait()
		r.take(workerAhead + senderAhead)
		check.Must(t, <-resumed)

		ticks := time.NewTicker(time.Second / 500)
		defer ticks.Stop()
		for range 1000 {
			r.add("c 1")
			<-ticks.C
			expect("at an agent's default rate", "c 1", false)
		}
	})
}

// A flood is held back at its share, and its backlog doesn't keep the events of others on disk.
func TestPace_Flood(t *testing.T) {
	const limit = 4 << 20
	r := newRig(t, limit)
	flood, quiet := "a "+strings.Repeat("x", 1000), "b "+strings.Repeat("y", 1000)
	for r.Pace(expired(), []byte(flood)) == nil {
		r.add(flood, quiet)
		var tickets []Ticket
		for r.HasEventsOf("b") {
			_, more := r.take(1)
			tickets = append(tickets, more...)
		}
		r.add(flood, flood)
		check.Must(t, r.Commit(tickets, nil, nil))
	}
	floods, _ := r.Backlogs(time.Now())
	if len(floods) != 1 || floods[0].Sender != "a" || floods[0].Events*len(flood) < limit/3 || !r.IsOverShare([]byte(flood)) {
		t.Fatalf("backlogs %+v in %+v", floods, r.Statistics())
	}
	if err := r.Pace(expired(), []byte(quiet)); err != nil || r.IsOverShare([]byte(quiet)) {
		t.Fatalf("the quiet sender has to wait: %v", err)
	}
	for r.Add(expired(), []byte(flood)) == nil {
	}
	if r.total > limit || r.total < limit-minSegment {
		t.Errorf("the full spool has %d bytes", r.total)
	}
	resumed := make(chan error)
	go func() { resumed <- r.Pace(t.Context(), []byte(flood)) }()
	for r.Waiting(0) > 0 {
		_, tickets := r.take(100)
		check.Must(t, r.Commit(tickets, nil, nil))
	}
	check.Must(t, <-resumed)
	r.Maintain()
	if r.total > limit/4+2*minSegment || r.used != 0 {
		t.Errorf("the empty spool has %d bytes, and uses %d", r.total, r.used)
	}
}
