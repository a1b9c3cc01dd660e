package spool

import (
	"slices"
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
