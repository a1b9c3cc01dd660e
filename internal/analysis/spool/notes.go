package spool

import (
	"slices"
	"strconv"
	"strings"
)

// note is a log's read position (see AddAt) or a stored answer (see Memo).
// Its record's text is the key, a NUL byte and the value.
type note struct {
	ticket     Ticket
	key, value string
}

func noteText(key string, value []byte) []byte {
	return append(append(append(make([]byte, 0, len(key)+1+len(value)), key...), 0), value...)
}

func (r *record) note() note {
	key, value, _ := strings.Cut(string(r.text), "\x00")
	return note{r.ticket, key, value}
}

// setPosition replaces the position of a source. The caller holds s.mu.
func (s *Spool) setPosition(n note) {
	if old, ok := s.positions[n.key]; ok {
		s.finish(old.ticket)
	}
	s.positions[n.key] = n
}

// Positions returns the last position that AddAt has stored for each source.
func (s *Spool) Positions() map[string]string {
	s.mu.Lock()
	defer s.mu.Unlock()
	all := make(map[string]string, len(s.positions))
	for source, n := range s.positions {
		all[source] = n.value
	}
	return all
}

// ForgetPosition deletes the position of a source, unless AddAt has stored another since.
func (s *Spool) ForgetPosition(source, position string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if n, ok := s.positions[source]; ok && n.value == position && !s.isClosed {
		s.finish(n.ticket)
		delete(s.positions, source)
	}
}

// Memo implements event.Memo for the events of one worker. It keeps answers in the spool
// until their event is finished.
type Memo struct {
	spool   *Spool
	event   uint64
	earlier []note // the answers that the event got before a crash
	tickets []Ticket

	part    int      // see BeginParts
	markers []marker // in the order of their parts
}

// Memo returns a new Memo.
func (s *Spool) Memo() Memo {
	return Memo{spool: s, tickets: make([]Ticket, 0, 8)} // large enough not to share a cache line with another worker
}

// Begin makes an event the current one.
func (m *Memo) Begin(event Ticket) {
	m.event = event.sequence
	m.part = 0
	m.earlier = m.spool.answers[event.sequence]
	m.tickets = append(m.tickets[:0], event)
	for _, n := range m.earlier {
		m.tickets = append(m.tickets, n.ticket)
	}
}

// Tickets returns the tickets of the current event and its answers, which must be committed
// together. It returns each ticket only once. The result is valid until the next use of m.
func (m *Memo) Tickets() (tickets []Ticket) {
	tickets, m.tickets = m.tickets, m.tickets[:0]
	return tickets
}

// Settle implements event.Memo. It stores nothing if the spool is full: waiting for room
// would stop the worker that makes room.
func (m *Memo) Settle(question, answer string) string {
	if m.part > 0 {
		question += " " + strconv.Itoa(m.part)
	}
	if at := slices.IndexFunc(m.earlier, func(n note) bool { return n.key == question }); at >= 0 {
		answer, m.earlier = m.earlier[at].value, m.earlier[at+1:]
		return answer
	}
	m.store(question, answer)
	return answer
}

// store adds an answer to the spool and to m.tickets, and reports whether there was room.
func (m *Memo) store(question, answer string) bool {
	s := m.spool
	records := []record{newRecord(answerRecord, m.event, noteText(question, []byte(answer)))}
	s.mu.Lock()
	defer s.mu.Unlock()
	if sizeOf(records) > maxRecord || !s.store(&origin{}, mainLane, records) {
		return false
	}
	m.tickets = append(m.tickets, records[0].ticket)
	return true
}
