package status

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestTracker_CountsConsecutiveFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tracker Tracker
		start, full := time.Now(), errors.New("disk full")
		at := func(seconds time.Duration) time.Time { return start.Add(seconds * time.Second) }
		for i, step := range []struct {
			do   func()
			want Problem
		}{
			{func() {}, Problem{}},
			{func() { tracker.Record(full) }, Problem{at(1), at(1), 1, "disk full", "", full}},
			{func() { tracker.Fail("no route", "Check the network.", nil) }, Problem{at(1), at(2), 2, "no route", "Check the network.", nil}},
			{func() { tracker.Record(nil) }, Problem{}},
			{func() { tracker.Record(full) }, Problem{at(4), at(4), 1, "disk full", "", full}},
			{tracker.Clear, Problem{}},
		} {
			step.do()
			if got := tracker.Problem(); got != step.want || got.Exists() != (step.want.Failures > 0) {
				t.Errorf("step %d: got %+v, want %+v", i, got, step.want)
			}
			time.Sleep(time.Second)
		}
	})
}
