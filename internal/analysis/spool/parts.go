package spool

import (
	"slices"
	"strconv"
	"time"
)

// This file serves messages that aren't one event each.
//
// The records of an array may be committed in several batches. Before a record's commit, the worker stores a marker
// with the next record's index. The commit finishes the record's own marker, so after a crash the lowest remaining
// index is the first record to analyse. The last record's commit finishes the message.

// partKey is the key of an answer that marks a part of its message as unfinished. The value is the
// part's index.
const partKey = "part"

// marker is an answer with partKey.
type marker struct {
	ticket Ticket
	part   int
}

// Include adds the tickets of another event, which is finished together with the current one.
func (m *Memo) Include(event Ticket) {
	m.tickets = append(m.tickets, event)
	for _, n := range m.spool.answers[event.sequence] {
		m.tickets = append(m.tickets, n.ticket)
	}
}

// BeginParts prepares for a message that holds several events. It returns the index of the first
// part that wasn't committed before a crash.
func (m *Memo) BeginParts() int {
	m.markers = m.markers[:0]
	for _, n := range m.earlier {
		if part, err := strconv.Atoi(n.value); n.key == partKey && err == nil {
			m.markers = append(m.markers, marker{n.ticket, part})
		}
	}
	slices.SortFunc(m.markers, func(a, b marker) int { return a.part - b.part })
	if len(m.markers) > 0 {
		m.part = m.markers[0].part
	} else {
		m.mark()
	}
	return m.part
}

// EndPart returns the tickets to commit with the current part, and begins the next. For the last
// part, call Tickets instead. If the spool is full, a crash repeats some parts.
func (m *Memo) EndPart() []Ticket {
	m.part++
	isMarked := len(m.markers) > 1 && m.markers[1].part == m.part
	if !isMarked && len(m.markers) == 1 {
		isMarked = m.mark()
	}
	if !isMarked {
		return nil
	}
	finished := m.markers[0].ticket
	m.markers = m.markers[1:]
	m.tickets = slices.DeleteFunc(m.tickets, func(t Ticket) bool { return t == finished })
	return []Ticket{finished}
}

// mark stores a marker for the current part, and reports whether the spool had room.
func (m *Memo) mark() bool {
	if !m.store(partKey, strconv.Itoa(m.part)) {
		return false
	}
	m.markers = append(m.markers, marker{m.tickets[len(m.tickets)-1], m.part})
	m.spool.mu.Lock()
	defer m.spool.mu.Unlock()
	m.spool.noteProgress()
	return true
}

// IsBehind reports whether the sender of a message has a slow event, or a waiting event that arrived
// until the given time.
func (s *Spool) IsBehind(message string, until time.Time) bool {
	name := s.o.Sender([]byte(message))
	s.mu.Lock()
	defer s.mu.Unlock()
	from := s.senders[string(name)]
	if from == nil || from.isIdle() {
		return false
	}
	return from.isHeld || int64(from.entries[0].second) <= until.Unix()
}
