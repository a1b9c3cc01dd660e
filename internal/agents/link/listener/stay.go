package listener

import (
	"bytes"
	"time"

	"testudo/internal/agents/link/envelope"
)

// datagramStay is how long an agent counts as connected after a datagram: three keep-alives.
const datagramStay = 30 * time.Second

// Stay describes an agent's messages since the listener's start. It leaves out refused or late
// messages that follow a gap in the agent's numbers.
type Stay struct {
	Last      uint64    // envelope.Counter.Number of the last message
	Heard     time.Time // when the last message came; zero before the first
	Connected bool      // further messages may come, or wait to be passed on
}

// Stay returns the stay of an agent.
func (l *Listener) Stay(id string) Stay {
	l.keys.mu.RLock()
	a := l.keys.agents[id] // byID would keep a state for each agent of the cluster
	l.keys.mu.RUnlock()
	if a == nil {
		return Stay{}
	}
	return a.stay()
}

func (a *agentState) stay() (s Stay) {
	k := a.link.Load()
	s.Connected = k != nil && k.conn != nil && !k.conn.hasEnded() // read first: if it is false, the other fields are final
	if heard := a.stayHeard.Load(); heard != 0 {
		s.Last = a.stayLast.Load()
		s.Heard = time.UnixMilli(heard)
	}
	if k != nil && k.conn == nil {
		s.Connected = time.Since(s.Heard) < datagramStay
	}
	return s
}

// noteMessage adds a message to the agent's stay. A start-up message counts only once it is
// accepted; see Listener.control.
func (l *Listener) noteMessage(s *sender, c *conn, now time.Time, m envelope.Message) {
	a := s.agent
	number := m.Counter.Number()
	s.counter = m.Counter
	text, isControl := m.IsControl()
	switch {
	case isControl && bytes.HasPrefix(text, startupMark):
	case c != nil && c.replaced.Load():
		s.extendStay()
	case a.stayHeard.Load() == 0: // over UDP, an agent doesn't notice a restart
		l.arrive(s)
	default:
		a.stayLast.Store(number)
		a.stayHeard.Store(now.UnixMilli())
	}
}

// extendStay counts a refused or late message if it directly follows the stay, so that it leaves no gap.
func (s *sender) extendStay() {
	number := s.counter.Number()
	s.agent.stayLast.CompareAndSwap(number-1, number)
}

// arrive begins a stay with the sender's current message.
func (l *Listener) arrive(s *sender) {
	a := s.agent
	if l.c.Arrived != nil {
		l.c.Arrived(a.id, s.counter, a.stay())
	}
	a.stayLast.Store(s.counter.Number())
	a.stayHeard.Store(time.Now().UnixMilli())
}
