package spool

import (
	"slices"
	"time"
)

// This file lets a worker set a slow event aside. It changes only the queues in memory, so a crash
// finds the events like any other unfinished ones.

// PutBack undoes the taking of the last events of a batch, at least one. Their senders have the next turns.
func (s *Spool) PutBack(events []Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.putBack(events)
}

// putBack returns the sender of the first event, which then has the next turn.
func (s *Spool) putBack(events []Event) *sender {
	var senders []*sender
	var message []byte
	entries := map[*sender][]entry{}
	for _, e := range events {
		at := entry{
			segment: e.Ticket.segment,
			offset:  e.Ticket.offset,
			size:    uint32(recordHeader + len(e.Message)),
			second:  uint32(e.Received / int64(time.Second)),
		}
		message = append(message[:0], e.Message...)
		from := s.senderNamed(s.o.Sender(message))
		if entries[from] == nil {
			senders = append(senders, from)
			if from.isIdle() {
				from.since = at.second
			}
		}
		entries[from] = append(entries[from], at)
		from.bytes += int(at.size)
	}
	for from, earlier := range entries {
		from.prepend(earlier)
	}
	q := senders[0].queue
	others := slices.DeleteFunc(q.turns, func(from *sender) bool { return entries[from] != nil })
	q.turns = slices.Insert(others, 0, senders...)
	q.waiting += len(events)
	return senders[0]
}

// prepend puts entries before the waiting ones. It reuses their former place if it can, because
// the backlog may have millions.
func (from *sender) prepend(earlier []entry) {
	start := cap(from.storage) - cap(from.entries) - len(earlier)
	if start < 0 {
		from.entries = slices.Concat(earlier, from.entries)
		from.storage = from.entries
		return
	}
	from.entries = from.storage[start : start+len(earlier)+len(from.entries)]
	copy(from.entries, earlier)
}

// Hold is like PutBack, but the worker goes on analysing the first event. Take skips that event's
// sender until release is called, which removes the event from the queue. Until then, the event
// counts as a part of the sender's backlog.
func (s *Spool) Hold(events []Event) (release func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from := s.putBack(events)
	from.isHeld = true
	q := from.queue
	q.turns = q.turns[1:]
	q.waiting -= len(from.entries)
	q.held += len(from.entries)
	return func() { s.release(from) }
}

func (s *Spool) release(from *sender) {
	s.mu.Lock()
	defer s.mu.Unlock()
	from.isHeld = false
	from.queue.held -= len(from.entries)
	from.queue.waiting += len(from.entries)
	from.pop()
	s.endTurn(from)
}
