package listener

import (
	"sync/atomic"
	"time"
)

// counts holds the atomic counters that Statistics reads.
type counts struct {
	receivedBytes, sentBytes, events, control, orphaned, pings, unsent, unread, acceptFailures atomic.Uint64

	connections atomic.Int64

	refused [reasons]atomic.Uint64
	lost    [losses]atomic.Uint64
}

// Loss says why events were lost.
type Loss uint8

// Reasons for losing an event. They are the indexes of Statistics.Lost.
const (
	QueueFull Loss = iota // UDP events arrived faster than the analysis engine accepted them
	Rejected              // the analysis engine returned an error
	Stopped               // at shutdown, the engine didn't accept the events within StopTimeout
	BadEvent              // the events were malformed
	losses
)

// String returns the reason in lower case.
func (l Loss) String() string {
	return [...]string{"queue full", "rejected", "stopped", "malformed"}[l]
}

// Statistics returns the current counters.
func (l *Listener) Statistics() Statistics {
	s := Statistics{
		ReceivedBytes: l.count.receivedBytes.Load(), SentBytes: l.count.sentBytes.Load(),
		Events: l.count.events.Load(), Control: l.count.control.Load(), Orphaned: l.count.orphaned.Load(), Pings: l.count.pings.Load(),
		Unsent: l.count.unsent.Load(), AcceptFailures: l.count.acceptFailures.Load(),
		KeyReloads: l.keys.reloads.Load(), QueueSize: l.c.QueueSize, Connections: int(l.count.connections.Load()),
	}
	for i := range s.Refused {
		s.Refused[i] = l.count.refused[i].Load()
		s.Unknown += s.Refused[i]
	}
	for i := range s.Lost {
		s.Lost[i] = l.count.lost[i].Load()
		s.Discarded += s.Lost[i]
	}
	s.Discarded -= s.Lost[BadEvent]
	if l.udp != nil {
		s.QueueUsed = l.udp.waiting.Len()
		s.Drops = l.udp.conn.Drops()
	}
	return s
}

// Agent returns the counters of one agent. ok is false if it hasn't sent a valid
// message.
func (l *Listener) Agent(id string) (s AgentStatistics, ok bool) {
	a := l.keys.byID([]byte(id))
	if a == nil || a.firstHeard.Load() == 0 {
		return s, false
	}
	return AgentStatistics{Since: time.Unix(0, a.firstHeard.Load()), Events: a.events.Load()}, true
}

// Connected calls yield for each connected agent, in no particular order, until yield
// returns false.
func (l *Listener) Connected(yield func(Peer) bool) {
	now, more := time.Now(), true
	l.keys.each(func(a *agentState, r *registration) {
		k := a.link.Load()
		if !more || k == nil || now.Sub(a.lastHeard()) > l.c.DisconnectedAfter || k.conn != nil && k.conn.hasEnded() {
			return
		}
		more = yield(k.peer(r))
	})
}

// Activity says how busy a connected agent is.
type Activity struct {
	Peer
	Events uint64 // since the listener started
	Rate   int64  // events a second, on average during its stay at this node
}

// Activities is like Connected, but holds no lock while it calls yield.
func (l *Listener) Activities(yield func(Activity) bool) {
	var all []*agentState
	l.keys.each(func(a *agentState, _ *registration) { all = append(all, a) })
	now := time.Now()
	for _, a := range all {
		p, isConnected := l.peerOf(a, now)
		if !isConnected {
			continue
		}
		if !yield(Activity{Peer: p, Events: a.events.Load(), Rate: a.eventRate(now)}) {
			return
		}
	}
}
