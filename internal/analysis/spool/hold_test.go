package spool

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestHold_KeepsOnlyItsSenderWaiting(t *testing.T) {
	r := newRig(t, 1<<20)
	expect := func(want ...string) {
		t.Helper()
		if got, _ := r.take(99); !slices.Equal(got, want) || r.Waiting(0) != 0 {
			t.Fatalf("took %q, want %q; %d wait", got, want, r.Waiting(0))
		}
	}
	r.add("a 1", "b 1", "a 2")
	var b Batch
	r.Take(0, 99, &b)
	r.add("a 3")
	release := r.Hold(b.Events)
	r.add("a 4", "b 2")
	expect("b 1", "b 2")
	late := r.Overdue(time.Time{}, time.Time{}, time.Now().Add(time.Hour))
	if len(late) != 1 || r.Statistics().Waiting != 4 {
		t.Errorf("overdue: %q; %+v", late, r.Statistics())
	}
	release()
	expect("a 2", "a 3", "a 4")
	r.restart(nil)
	expect("a 1", "b 1", "a 2", "a 3", "a 4", "b 2")
}

func TestPutBack_KeepsTheOrderOfAGrowingBacklog(t *testing.T) {
	r := newRig(t, 1<<20)
	r.add("a 0", "a 1")
	var b Batch
	for i := range 100 {
		r.Take(0, 2+i%7, &b)
		if got := b.Events[0].Message; got != fmt.Sprint("a ", i) {
			t.Fatalf("event %d is %q", i, got)
		}
		r.add(fmt.Sprint("a ", 2*i+2), fmt.Sprint("a ", 2*i+3))
		r.PutBack(b.Events[1:])
	}
}
