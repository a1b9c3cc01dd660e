package spool

import (
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// Long records are copied without the lock. The small spool has fewer segments than writers.
func TestAdd_WritersMeet(t *testing.T) {
	const writers, each, left = 3 * headsPerLane, 200, 5
	message := func(writer, n int) string {
		return fmt.Sprint(writer, " ", n, " ", strings.Repeat("x", n%3*8*longCopy))
	}
	for _, limit := range []int64{2 * minSegment, 64 << 20} {
		r := newRig(t, limit)
		var adding sync.WaitGroup
		for writer := range writers {
			adding.Go(func() {
				for n := range each {
					if err := r.Add(t.Context(), []byte(message(writer, n))); err != nil {
						t.Error(err)
					}
				}
			})
		}
		var next [writers]int
		finish := func(count int) {
			for count > 0 {
				messages, tickets := r.take(count)
				for _, m := range messages {
					var writer int
					fmt.Sscan(m, &writer)
					if m != message(writer, next[writer]) {
						t.Errorf("got %.20q, want number %d", m, next[writer])
					}
					next[writer]++
				}
				check.Must(t, r.Commit(tickets, nil, nil))
				count -= len(messages)
				runtime.Gosched()
			}
		}
		finish(writers * each)
		adding.Wait()
		for writer := range left {
			r.add(message(writer, each))
		}
		r.restart(nil)
		if st := r.Statistics(); st.Waiting != left || st.Damaged != 0 {
			t.Fatalf("after a restart: %+v", st)
		}
		finish(left)
	}
}

func TestAdd_PassesAHeadThatIsBeingWritten(t *testing.T) {
	r := newRig(t, 4<<20)
	r.add("a 1")
	r.heads[0].isWriting = true
	r.add("a 2")
	r.heads[0].isWriting = false
	r.add("a 3")
	if r.heads[0].live != 2 || r.heads[1].live != 1 {
		t.Errorf("the heads have %d and %d records", r.heads[0].live, r.heads[1].live)
	}
	r.restart(nil)
	r.expect(9, "a 1", "a 2", "a 3")
}

func TestIdleSenders_AreBounded(t *testing.T) {
	r := newRig(t, 4<<20)
	for i := range maxIdleSenders + 10 {
		r.add(fmt.Sprint(i, " x"))
		r.take(1)
	}
	later := time.Now().Add(time.Hour)
	floods, _ := r.Backlogs(later)
	if len(r.senders) != maxIdleSenders || floods != nil || r.Overdue(time.Time{}, time.Time{}, later) != nil {
		t.Errorf("%d senders, floods: %v", len(r.senders), floods)
	}
	r.Maintain()
	r.add(strings.Repeat("n", maxIdleName+1) + " x")
	r.take(1)
	if len(r.senders) != 0 {
		t.Errorf("%d senders are left", len(r.senders))
	}
}

func TestAdd_ReusesFewPagesWithoutABacklog(t *testing.T) {
	r := newRig(t, 4<<20)
	message := "a " + strings.Repeat("x", 300)
	r.add(message)
	var furthest uint32
	for i := range 2000 {
		r.add(message) // one event always waits, so no head becomes empty
		_, tickets := r.take(1)
		check.Must(t, r.Commit(tickets, nil, nil))
		if i >= 1000 {
			furthest = max(furthest, tickets[0].offset)
		}
	}
	if furthest > shortRun || len(r.segments) > 2 {
		t.Errorf("the events reach offset %d in %d segments", furthest, len(r.segments))
	}
}
