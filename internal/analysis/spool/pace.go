package spool

import (
	"context"
	"time"
)

// This file decides when a sender has to wait.

const (
	// allowance is the backlog in bytes above which a sender counts as flooding.
	allowance = 256 << 10

	// Reading an event costs half as much as analysing it, and readers outnumber workers. If they
	// read floods at full speed, the analysis would get a tenth of the processors. So a worker
	// with more than workerAhead events throttles its senders with more than senderAhead.
	workerAhead, senderAhead = 4096, 128
	// A throttled sender may still add one event per throttleInterval. That is the default
	// <events_per_second> of agents, so the spool takes their bursts, and their buffers don't fill.
	throttleInterval = 2 * time.Millisecond
)

// Pace blocks while the sender of message has used up its share of the spool, or is throttled.
// A reader of a stream calls it before each read. Add then has room for everything that was read.
//
// Flooding senders may fill half of the spool together, and the others seven eighths.
func (s *Spool) Pace(ctx context.Context, message []byte) error {
	name := s.o.Sender(message)
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.isClosed {
		var resumed <-chan struct{}
		if from := s.senders[string(name)]; from != nil && s.mustWait(from) {
			from.hasWaited = true
			resumed = from.resumed.Next()
		} else if s.used < s.limit-s.limit/8 {
			return nil
		}
		if err := s.wait(ctx, resumed); err != nil {
			return err
		}
	}
	return ErrClosed
}

// IsOverShare reports whether the sender of message floods, and floods have used up their
// share of the spool.
func (s *Spool) IsOverShare(message []byte) bool {
	name := s.o.Sender(message)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.isOverShare(s.senders[string(name)])
}

func (s *Spool) isOverShare(from *sender) bool { return from.isFlooding() && s.used >= s.limit/2 }

func (s *Spool) mustWait(from *sender) bool {
	return s.isOverShare(from) || from.isAhead() && time.Now().UnixNano() < from.due
}

func (from *sender) isFlooding() bool { return from != nil && from.bytes > allowance }

// isAhead reports whether the sender's worker is running, and has enough of its events.
func (from *sender) isAhead() bool {
	return from.queue.isRunning && from.queue.waiting > workerAhead && len(from.entries) > senderAhead
}

// charge accounts for an event that the sender has added at the time now. It advances from.due by
// throttleInterval, but keeps it within maxSkew of now.
func (from *sender) charge(now int64) {
	const maxSkew = int64(250 * time.Millisecond)
	from.due = min(max(from.due, now-maxSkew)+int64(throttleInterval), now+maxSkew)
}

// Unthrottle lets a worker's senders fill the spool until its next Take. Call it when the worker
// is about to wait for something other than events.
func (s *Spool) Unthrottle(worker int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.queues[worker].isRunning = false
	s.room.Notify()
}

// unthrottleStalled is like Unthrottle for the workers that have taken nothing since its last
// call. The caller holds s.mu, and notifies s.room.
func (s *Spool) unthrottleStalled() {
	for i := range s.queues {
		q := &s.queues[i]
		q.isRunning = q.isRunning && q.hasTaken
		q.hasTaken = false
	}
}

// wait releases s.mu until there may be more room, resumed is closed, or ctx ends.
func (s *Spool) wait(ctx context.Context, resumed <-chan struct{}) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if s.isClosed {
		return ErrClosed
	}
	s.wakeWorkers()
	room := s.room.Next()
	s.mu.Unlock()
	defer s.mu.Lock()
	s.o.Blocked.Start()
	defer s.o.Blocked.Stop()
	select {
	case <-room:
	case <-resumed:
	case <-ctx.Done():
		return ctx.Err()
	}
	return nil
}
