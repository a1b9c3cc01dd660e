package listener

import (
	"bytes"
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"testudo/internal/platform/logging"
)

// eventBuffers pools the buffers in which events are passed to the analysis engine.
var eventBuffers = sync.Pool{New: func() any { return new([]byte) }}

// formatEvent inserts the agent's id, name and address into an event: "1:LOCATION:TEXT"
// becomes "1:[007] (web-01) any->LOCATION:TEXT". It returns nil for a malformed event, and
// for the empty heartbeat that old agents send from the location "keepalive".
func (l *Listener) formatEvent(s *sender, from netip.AddrPort, text []byte) *[]byte {
	l.count.events.Add(1)
	text, lost, _ := bytes.Cut(text, []byte{0})
	if len(lost) > 0 && len(bytes.Trim(lost, "\x00\r\n")) > 0 {
		l.dropped.Note(slog.LevelWarn, dropZeroByte, "agent "+s.agent.id,
			"An event has a zero byte; the text after it is lost. If the log is in UTF-16, convert it.", slog.String("message", logging.Cut(string(text))))
	}
	if len(text) < 2 || text[1] != ':' {
		l.countLost(BadEvent, 1)
		l.dropped.NoteEach(slog.LevelError, dropMalformedEvent, "agent "+s.agent.id, "(1106): String not correctly formatted.", slog.String("from", from.String()))
		return nil
	}
	if bytes.HasPrefix(text[2:], []byte("keepalive:")) {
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

// coalesceDelay is how long a busy agent's events may accumulate in its socket.
const coalesceDelay = 10 * time.Millisecond

// coalesce sleeps briefly if events are arriving one by one in quick succession, so
// that the next read gets several at once. Waking up for an event costs as much as
// analysing it. size is the number of bytes just read. There is no sleep after large
// reads, or for agents that rarely send events.
func (c *conn) coalesce(size int) {
	if !c.hasEvents {
		return
	}
	if size < readSize/4 && time.Since(c.lastEvents) < coalesceDelay {
		c.lastBurst.Store(c.lastEvents)
		time.Sleep(coalesceDelay)
	}
	c.hasEvents, c.lastEvents = false, time.Now()
}

// maxLeaving is how many bytes a connection may read beyond its agent's share of the spool. It
// covers the largest send buffer that Linux grants by default, and our receive buffer.
const maxLeaving = 4<<20 + 2*socketBuffer

// pace waits before a read while the agent has used up its share of the spool. It doesn't wait
// for an agent that leaves, because the events in its socket must not be lost.
func (c *conn) pace() {
	if c.l.spool == nil || c.origin == nil {
		return
	}
	for (!c.isLeaving || c.leavingBytes > maxLeaving) && c.l.serving.Load() {
		ctx := c.l.window.Load()
		if err := c.l.spool.Pace(ctx, c.origin); err == nil || ctx.Err() == nil {
			break
		}
		c.isLeaving = c.replaced.Load() || c.sealed.Load() || c.l.admission.isClosed() || c.isClosedByPeer()
		c.throttled.Store(true)
		c.ackIfStalled()
	}
	c.throttled.Store(false)
}

// submitTimeout is the longest that a connection waits for the analysis engine to
// accept an event. After that it buffers the event and continues reading, so that later
// control messages are still handled.
const submitTimeout = 250 * time.Millisecond

// submitWindow is a context that all Submit calls share, which avoids a timer for each event. It
// ends submitTimeout after the first call has begun to wait, so no call waits longer than that.
type submitWindow struct {
	context.Context
	startTimer func()
}

// Done implements context.Context.
func (w *submitWindow) Done() <-chan struct{} {
	w.startTimer()
	return w.Context.Done()
}

// openWindow replaces the submitWindow.
func (l *Listener) openWindow() {
	ctx, end := context.WithCancel(l.life)
	expire := func() {
		l.openWindow()
		end()
	}
	startTimer := sync.OnceFunc(func() { time.AfterFunc(submitTimeout, expire) })
	l.window.Store(&submitWindow{Context: ctx, startTimer: startTimer})
}

// Limits in bytes on the events that connections buffer while the analysis engine can't
// keep up. A connection that exceeds its limit stops reading from the agent.
const (
	maxBacklog      = 64 << 10 // limit per connection, unless its share of maxBacklogTotal is smaller
	maxBacklogTotal = 16 << 20 // limit for all connections together; their buffers may use about twice this much memory
)

// isFull reports whether the connection's backlog has reached its limit. With a spool the
// limit is one event, because events don't wait in memory.
func (c *conn) isFull() bool {
	if c.l.spool != nil {
		return c.backlog.Size() > 0
	}
	return c.backlog.Size() > min(maxBacklog, maxBacklogTotal/int(max(c.l.count.connections.Load(), 1)))
}

// submit passes an event to the analysis engine. If the engine doesn't accept it in
// time, submit adds the event to the connection's backlog so that later control
// messages aren't blocked.
func (c *conn) submit(event []byte) {
	for c.isFull() {
		if !c.drainBacklog() {
			c.l.noteStopped(event, 1)
			return
		}
	}
	if c.backlog.Size() > 0 || !c.awaitPrevious() || !c.l.submit(event) {
		c.backlog.Push(event)
	}
}

// awaitPrevious waits until the agent's previous connection has delivered its events.
// It gives up and returns false after at most submitTimeout.
func (c *conn) awaitPrevious() bool {
	if c.previous == nil {
		return true
	}
	select {
	case <-c.previous.done:
		c.previous = nil
		return true
	case <-c.l.window.Load().Done():
		return false
	}
}

// drainBacklog submits backlogged events until none are left or a submit times out. It
// returns false, and drops the backlog, if the listener's StopTimeout has expired.
func (c *conn) drainBacklog() bool {
	for c.backlog.Size() > 0 {
		if c.l.life.Err() != nil {
			c.l.noteStopped(bytes.Clone(c.backlog.First()), c.backlog.Clear())
			return false
		}
		if !c.awaitPrevious() || !c.l.submit(c.backlog.First()) {
			c.throttled.Store(true)
			if c.isFull() {
				c.ackIfStalled()
			}
			return true
		}
		c.backlog.Pop()
	}
	c.throttled.Store(false)
	return true
}

// stallAckInterval is the time between the acks that ackIfStalled sends to keep an
// agent connected. It is well below the 60 s of silence after which an agent
// reconnects.
const stallAckInterval = 15 * time.Second

// ackIfStalled keeps an agent connected while we have stopped reading from it. Its
// keep-alives may be stuck behind unread events, so we send an
// ack without waiting for one. We also refresh the time of the agent's latest message,
// so that it doesn't count as disconnected.
func (c *conn) ackIfStalled() {
	if c.sender.agent == nil || time.Since(c.lastStallAck) < stallAckInterval || c.isClosedByPeer() {
		return
	}
	c.lastStallAck = time.Now()
	c.sender.agent.heard.Store(c.lastStallAck)
	_ = c.l.sendOn(c.sender.agent, c, ackMark)
}

// submit passes an event to the analysis engine. It gives up and returns false after at
// most submitTimeout; the caller must then retry.
func (l *Listener) submit(event []byte) bool {
	ctx := l.window.Load()
	err := l.events.Submit(ctx, event)
	if err != nil && ctx.Err() != nil {
		return false
	}
	if err != nil {
		l.countLost(Rejected, 1)
		l.dropped.Note(slog.LevelError, dropRejected, senderOf(event), "The analysis is rejecting events; they are lost", slog.Any("err", err))
	}
	return true
}

// senderOf returns the agent that sent an event built by formatEvent.
func senderOf(event []byte) string {
	id, _, _ := bytes.Cut(event[len("1:["):], []byte("]"))
	return "agent " + string(id)
}

// noteStopped counts and logs events that are lost because the node stops. It takes the
// sender's name from first, one of those events.
func (l *Listener) noteStopped(first []byte, events int) {
	l.countLost(Stopped, events)
	l.dropped.Note(slog.LevelWarn, dropStopping, senderOf(first), "The node is stopping while the analysis is behind; events are lost.", slog.Int("events", events))
}

// countLost adds events to the loss counter for the given reason.
func (l *Listener) countLost(why Loss, events int) { l.count.lost[why].Add(uint64(events)) }
