package listener

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	"testudo/internal/agents/envelope"
	"testudo/internal/platform/nonblock"
)

// pongFrame answers a ping over TCP.
var pongFrame = append([]byte{byte(len(envelope.Pong)), 0, 0, 0}, envelope.Pong...)

// sendBuffers hold a message while it is sealed.
var sendBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Send sends a message to an agent, over the connection of its latest control message.
// It doesn't wait for the agent. Messages of one caller arrive in order. The error is
// ErrUnknownAgent, ErrNotConnected, ErrQueueFull, or envelope.ErrSize for a message
// that is too long.
func (l *Listener) Send(id string, message []byte) error {
	a := l.keys.byID([]byte(id))
	if a == nil {
		return fmt.Errorf("%w: %s", ErrUnknownAgent, id)
	}
	k := a.link.Load()
	if k == nil || time.Since(a.lastHeard()) > l.c.DisconnectedAfter {
		return fmt.Errorf("%w: %s", ErrNotConnected, id)
	}
	return l.sendTo(a, k, message)
}

// Reply sends a message to an agent over the connection that a control message came on.
// The error is as of Send; it is ErrNotConnected if the agent has another connection.
func (l *Listener) Reply(to Peer, message []byte) error {
	a := l.keys.byID([]byte(to.ID))
	if a == nil {
		return fmt.Errorf("%w: %s", ErrUnknownAgent, to.ID)
	}
	k := a.link.Load()
	if k == nil || to.UDP != (k.conn == nil) || k.conn != nil && k.conn.number != to.Connection {
		return fmt.Errorf("%w: %s", ErrNotConnected, to.ID)
	}
	return l.sendTo(a, k, message)
}

func (l *Listener) sendTo(a *agentState, k *link, message []byte) error {
	if k.conn != nil {
		return l.sendOn(a, k.conn, message)
	}
	return l.sendUDP(a, k, message)
}

// sendOn sends a message over a TCP connection.
func (l *Listener) sendOn(a *agentState, c *conn, message []byte) error {
	b := sendBuffers.Get().(*[]byte)
	defer sendBuffers.Put(b)
	var err error
	if *b, err = l.seal(append((*b)[:0], make([]byte, frameHeader)...), a, message); err != nil {
		return err
	}
	binary.LittleEndian.PutUint32(*b, uint32(len(*b)-frameHeader))
	if err := c.write(*b); err != nil {
		return fmt.Errorf("%w: %s", err, a.id)
	}
	return nil
}

func (l *Listener) sendUDP(a *agentState, k *link, message []byte) error {
	b := sendBuffers.Get().(*[]byte)
	defer sendBuffers.Put(b)
	var err error
	if *b, err = l.seal((*b)[:0], a, message); err != nil {
		return err
	}
	return l.writeUDP(*b, k.remote)
}

// seal appends a message to dst, encrypted as the agent's latest one.
func (l *Listener) seal(dst []byte, a *agentState, message []byte) ([]byte, error) {
	r := a.registration.Load()
	if r == nil {
		return dst, fmt.Errorf("%w: %s", ErrUnknownAgent, a.id)
	}
	return r.key.Seal(dst, envelope.Cipher(a.cipher.Load()), l.counters.next(), message)
}

// outbox is what waits for an agent to read. Most messages are written at once; a
// goroutine writes the rest while the agent is slow.
type outbox struct {
	mu      sync.Mutex
	waiting []byte
	size    int  // bytes that aren't written yet, those of the goroutine included
	writing bool // the goroutine runs
	closed  bool

	now []byte // what tryWrite writes
	n   int
}

// write sends a frame without waiting for the agent. The error is ErrNotConnected or
// ErrQueueFull.
func (c *conn) write(frame []byte) error {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	if c.out.closed {
		return ErrNotConnected
	}
	if c.out.writing {
		if c.out.size+len(frame) > c.l.c.SendQueue {
			c.l.count.unsent.Add(1)
			return ErrQueueFull
		}
		c.out.waiting = append(c.out.waiting, frame...)
		c.out.size += len(frame)
		return nil
	}
	c.out.now, c.out.n = frame, 0
	err := c.raw.Write(c.writable)
	c.out.now = nil
	c.l.count.sentBytes.Add(uint64(c.out.n))
	if err != nil {
		return ErrNotConnected
	}
	if c.out.n < len(frame) {
		c.out.waiting = bytes.Clone(frame[c.out.n:])
		c.out.size = len(c.out.waiting)
		c.out.writing = true
		c.l.tasks.Go(c.flush)
	}
	return nil
}

// tryWrite writes as much as the system takes at once.
func (c *conn) tryWrite(fd uintptr) bool {
	c.out.n, _ = nonblock.Write(fd, c.out.now)
	return true // an error shows when the connection is read
}

// flush writes what waits until nothing does.
func (c *conn) flush() {
	written := 0
	for {
		c.out.mu.Lock()
		c.out.size -= written
		waiting := c.out.waiting
		c.out.waiting = nil
		if len(waiting) == 0 || c.out.closed {
			c.out.writing = false
			c.out.mu.Unlock()
			return
		}
		c.out.mu.Unlock()
		n, err := c.tcp.Write(waiting)
		c.l.count.sentBytes.Add(uint64(n))
		if err != nil {
			c.shut()
		}
		written = len(waiting)
	}
}

// isWriting tells whether messages wait for the peer to read.
func (c *conn) isWriting() bool {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return c.out.writing
}

// shut takes no further messages for the peer. What it has sent is still read.
func (c *conn) shut() {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.out.closed = true
}

// cut closes the connection at once.
func (c *conn) cut() {
	c.shut()
	_ = c.tcp.Close()
}
