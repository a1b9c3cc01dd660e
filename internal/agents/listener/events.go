package listener

import (
	"bytes"
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"
)

// eventBuffers hold an event while the analysis takes it.
var eventBuffers = sync.Pool{New: func() any { return new([]byte) }}

// event puts the agent's name into an event, as the analysis wants it: "1:LOCATION:TEXT"
// becomes "1:[007] (web-01) any->LOCATION:TEXT". It returns nil for what is no event.
func (l *Listener) event(s *sender, from netip.AddrPort, text []byte) *[]byte {
	l.count.events.Add(1)
	if end := bytes.IndexByte(text, 0); end >= 0 {
		text = text[:end]
	}
	if len(text) < 2 || text[1] != ':' {
		l.lose(BadEvent, 1)
		l.refusals[Malformed].Error("(1106): String not correctly formatted.", slog.String("from", from.String()))
		return nil
	}
	if bytes.HasPrefix(text[2:], []byte("keepalive")) {
		return nil
	}
	s.agent.events.Add(1)
	b := eventBuffers.Get().(*[]byte)
	*b = append((*b)[:0], text[:2]...)
	*b = append(*b, s.registration.origin...)
	*b = append(*b, "->"...)
	*b = append(*b, text[2:]...)
	return b
}

// gatherTime is how long the events of a busy agent gather in its socket.
const gatherTime = 10 * time.Millisecond

// gather pauses after a read of this size if events come one by one in quick
// succession: waking for each costs as much as analysing it. It doesn't pause for an
// agent that fills the buffer, or that sends events rarely.
func (c *conn) gather(size int) {
	if !c.hasEvents {
		return
	}
	if size < readSize/4 && time.Since(c.lastEvents) < gatherTime {
		time.Sleep(gatherTime)
	}
	c.hasEvents, c.lastEvents = false, time.Now()
}

// turnTime is how long a connection waits for the analysis before it looks for control
// messages behind the event.
const turnTime = 250 * time.Millisecond

// turn is the time until connections that wait for the analysis look again. They share
// one context, which saves a timer for each event.
type turn struct {
	ctx context.Context
	end context.CancelFunc
}

// takeTurns ends the current turn each turnTime, until l.life is over.
func (l *Listener) takeTurns(ticks <-chan time.Time) {
	for {
		select {
		case <-l.life.Done():
			return
		case <-ticks:
		}
		l.turn.Swap(l.newTurn()).end()
	}
}

func (l *Listener) newTurn() *turn {
	ctx, end := context.WithCancel(l.life)
	return &turn{ctx, end}
}

// Events that wait with their connections while the analysis is behind. Beyond these
// bytes, the listener stops reading from the agent.
const (
	maxLate    = 64 << 10 // of one connection
	maxLateAll = 256 << 20
)

// isFull tells whether no more events may wait with the connection.
func (c *conn) isFull() bool {
	return c.late.Size() > min(maxLate, maxLateAll/int(max(c.l.count.connections.Load(), 1)))
}

// submit gives an event to the analysis. While the analysis is behind, the event waits
// with the connection, so that control messages get through.
func (c *conn) submit(event []byte) {
	for c.isFull() {
		if !c.catchUp() {
			c.l.lose(Stopped, 1)
			return
		}
	}
	if c.late.Size() > 0 || !c.isNext() || !c.l.submit(event) {
		c.late.Push(event)
	}
}

// isNext waits for the events of the agent's former connection. It returns false at the
// end of the turn.
func (c *conn) isNext() bool {
	if c.former == nil {
		return true
	}
	select {
	case <-c.former.done:
		c.former = nil
		return true
	case <-c.l.turn.Load().ctx.Done():
		return false
	}
}

// catchUp gives late events to the analysis, for one turn at most. It returns false if
// the listener's time is over; the events are lost then.
func (c *conn) catchUp() bool {
	for c.late.Size() > 0 {
		if c.l.life.Err() != nil {
			c.l.lose(Stopped, c.late.Clear())
			return false
		}
		if !c.isNext() || !c.l.submit(c.late.First()) {
			c.held.Store(true)
			c.reassure()
			return true
		}
		c.late.Pop()
	}
	c.held.Store(false)
	return true
}

// reassureAfter is well below the 60 s after which an agent that hears nothing
// reconnects.
const reassureAfter = 15 * time.Second

// reassure tells an agent whose events aren't read that the node is alive: its
// keep-alives may be stuck behind them. For the same reason the agent isn't silent.
func (c *conn) reassure() {
	if !c.isFull() || c.sender.agent == nil || time.Since(c.reassured) < reassureAfter || c.isClosedByPeer() {
		return
	}
	c.reassured = time.Now()
	c.sender.agent.heard.Store(c.reassured)
	_ = c.l.sendOn(c.sender.agent, c, []byte("#!-agent ack "))
}

// submit returns false if the analysis hasn't taken the event at the end of the turn.
func (l *Listener) submit(event []byte) bool {
	ctx := l.turn.Load().ctx
	err := l.events.Submit(ctx, event)
	if err != nil && ctx.Err() != nil {
		return false
	}
	if err != nil {
		l.lose(Rejected, 1)
		l.failing.Fail(l.log, slog.LevelError, "The analysis refuses events; they are lost", slog.Any("err", err))
	}
	return true
}

// lose counts events that are lost.
func (l *Listener) lose(why Loss, events int) { l.count.lost[why].Add(uint64(events)) }
