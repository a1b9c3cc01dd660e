package service

import (
	"sync"
	"time"
)

// This file lets idle workers help a worker that is behind; spread.go has the steps.
//
// A syslog relay, an HTTP sender or an agent can carry the logs of many hosts. Rules count across these hosts, so
// their results depend on the order of all the sender's events. A sender therefore keeps one queue, one share of the
// spool and one worker, whatever host names it sends. If it has another batch waiting, its worker borrows the idle
// workers. A helper's own events wait for one step at most.

// A helper must get at least minShare of work, which takes several times as long as waking it. An
// event counts as its size plus eventWork.
const minShare, eventWork = 32 << 10, 1 << 10

// team is a worker, followed by the idle workers that it has borrowed. It holds each member's busy lock.
type team []*worker

// recruit returns a team for an amount of work. The caller holds w.busy, and must call dismiss.
func (w *worker) recruit(work int) team {
	t := team{w}
	for _, other := range w.service.workers {
		if len(t) >= work/minShare {
			break
		}
		if other.isResting.Load() && other.busy.TryLock() {
			t = append(t, other)
		}
	}
	return t
}

// divide gives each member a consecutive part of n items, in the team's order, and waits for all.
func (t team) divide(n int, do func(member *worker, from, to int)) {
	var helpers sync.WaitGroup
	for i := 1; i < len(t); i++ {
		helpers.Go(func() {
			start := time.Now()
			do(t[i], n*i/len(t), n*(i+1)/len(t))
			t[i].service.worked.Add(int64(time.Since(start)))
		})
	}
	do(t[0], 0, n/len(t))
	helpers.Wait()
}

// dismiss returns the helpers to their own senders.
func (t team) dismiss() {
	for _, helper := range t[1:] {
		helper.busy.Unlock()
	}
}
