package spool

import (
	"slices"
	"time"

	"testudo/internal/platform/wakeup"
)

// This file decides when the workers wake up. A wake-up and the commit that follows it cost as
// much as the analysis of dozens of events, so a busy node lets events gather. A quiet node analyses an event at
// once, and no worker waits while a sender waits for room.
//
// Gathering more saves little: at 200 events a second, waking once in 50 ms saves a tenth of the CPU time. Letting
// events gather in their sockets saves nothing, and a crash would lose them.

const (
	// The workers are woken at most once per wakeInterval on average, and an event waits at most that
	// long. After a quiet time, spareWakeUps may follow each other at once.
	wakeInterval = 30 * time.Millisecond
	spareWakeUps = 10

	// A worker doesn't wait once it has enoughWork. An event counts as its size plus eventWork.
	enoughWork, eventWork = 256 << 10, 2 << 10
)

// waker is the state of the wake-ups. Spool.mu guards it.
type waker struct {
	due     int64       // Unix nanoseconds from which the next wake-up is allowed
	timer   *time.Timer // calls endGathering; nil until it is needed
	isArmed bool
	stored  uint64 // Spool.stored when the timer was armed
}

// Arrived returns a channel that is signalled at most wakeInterval after a worker had no waiting
// events and got one.
func (s *Spool) Arrived(worker int) <-chan struct{} { return s.queues[worker].arrived }

// Rest notes that a worker is about to wait for Arrived. It reports whether all workers now wait,
// so that no more output is about to come.
func (s *Spool) Rest(worker int) (isLast bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queues[worker].isAwake = false
	return !slices.ContainsFunc(s.queues, func(q queue) bool { return q.isAwake })
}

func (q *queue) wake() {
	q.isAwake = true
	wakeup.Notify(q.arrived)
}

// announce wakes the worker of q for the event that it has just got, now or later. The caller
// holds s.mu.
func (s *Spool) announce(q *queue, size int, now int64) {
	if q.waiting == 1 {
		q.work = 0
	}
	if q.work < enoughWork {
		if q.work += size + eventWork; q.work >= enoughWork {
			q.wake()
		}
	}
	w := &s.waker
	if q.waiting > 1 || w.isArmed {
		return
	}
	early := max(time.Duration(w.due-now), -spareWakeUps*wakeInterval)
	w.isArmed = early > 0
	if w.isArmed { // the event has to wait anyway, so let it gather as many others as it may
		early = wakeInterval
		w.stored = s.stored
	}
	w.due = now + int64(early+wakeInterval)
	switch {
	case !w.isArmed:
		q.wake()
	case w.timer == nil:
		w.timer = time.AfterFunc(wakeInterval, s.endGathering)
	default:
		w.timer.Reset(wakeInterval)
	}
}

func (s *Spool) endGathering() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waker.isArmed = false
	if s.stored == s.waker.stored { // waiting has gathered nothing, so the next event needn't wait
		s.waker.due -= int64(wakeInterval)
	}
	s.wakeWorkers()
}

// wakeWorkers wakes the workers that have waiting events. The caller holds s.mu.
func (s *Spool) wakeWorkers() {
	for i := range s.queues {
		if q := &s.queues[i]; q.waiting > 0 {
			q.wake()
		}
	}
}
