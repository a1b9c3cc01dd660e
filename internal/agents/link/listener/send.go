package listener

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"sync"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/platform/rawsock"
)

// pongFrame is the reply to a ping over TCP.
var pongFrame = append([]byte{byte(len(envelope.Pong)), 0, 0, 0}, envelope.Pong...)

// sendBuffers pools the buffers in which outgoing messages are encrypted.
var sendBuffers = sync.Pool{New: func() any { return new([]byte) }}

// Send sends a message to an agent over the connection of its latest control message.
// It doesn't block. Messages from one goroutine arrive in order. The error is
// ErrUnknownAgent, ErrNotConnected, ErrQueueFull, or envelope.ErrSize if the message is
// too long.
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

// Reply is like Send, but only uses the connection that the given Peer describes. It
// returns ErrNotConnected if the agent has since moved to another connection.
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

func (l *Listener) sendNow(a *agentState, k *link, message []byte) error {
	if k.conn != nil {
		return l.sendOn(a, k.conn, message)
	}
	return l.sendUDP(a, k, message)
}

// sendOn sends a message over a TCP connection.
func (l *Listener) sendOn(a *agentState, c *conn, message []byte) error {
	return l.sendFrame(a, c, message, false)
}

func (l *Listener) sendFrame(a *agentState, c *conn, message []byte, isLast bool) error {
	b := sendBuffers.Get().(*[]byte)
	defer sendBuffers.Put(b)
	var err error
	if *b, err = l.seal(append((*b)[:0], make([]byte, frameHeader)...), a, message); err != nil {
		return err
	}
	binary.LittleEndian.PutUint32(*b, uint32(len(*b)-frameHeader))
	if err := c.write(*b, isLast); err != nil {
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

// seal encrypts message with the cipher that the agent last used and appends it to dst.
func (l *Listener) seal(dst []byte, a *agentState, message []byte) ([]byte, error) {
	r := a.registration.Load()
	if r == nil {
		return dst, fmt.Errorf("%w: %s", ErrUnknownAgent, a.id)
	}
	return r.key.Seal(dst, envelope.Cipher(a.cipher.Load()), l.counters.next(), message)
}

// outbox is a connection's send queue. Most messages are written directly; if the
// socket is full, a goroutine writes the remainder.
type outbox struct {
	mu      sync.Mutex
	waiting []byte
	size    int  // unwritten bytes, including those that flush is writing
	writing bool // flush is running
	closed  bool

	isAnswered bool // the peer has been sent a message

	current []byte // input of tryWrite, which stores the number of bytes written in n
	n       int
}

// write writes or queues a frame without blocking. The error is ErrNotConnected or
// ErrQueueFull. With isLast, all later frames are refused.
func (c *conn) write(frame []byte, isLast bool) error {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	if c.out.closed || c.sealed.Load() {
		return ErrNotConnected
	}
	c.out.isAnswered = true
	if isLast {
		c.sealed.Store(true)
		c.l.admission.sealed.Add(1)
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
	c.out.current, c.out.n = frame, 0
	err := c.raw.Write(c.writeFunc)
	c.out.current = nil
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

// tryWrite writes as much of c.out.current as the socket accepts without blocking.
func (c *conn) tryWrite(fd uintptr) bool {
	c.out.n, _ = rawsock.Write(fd, c.out.current)
	return true // ignore a write error: the reading goroutine will notice it too
}

// flush writes queued data until the outbox is empty.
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
			c.stopWriting()
		}
		written = len(waiting)
	}
}

// isWriting reports whether the outbox holds data that the peer hasn't accepted yet.
func (c *conn) isWriting() bool {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	return c.out.writing
}

// stopWriting makes further writes fail. Reading continues.
func (c *conn) stopWriting() {
	c.out.mu.Lock()
	defer c.out.mu.Unlock()
	c.out.closed = true
}

// closeNow closes the connection without flushing the outbox.
func (c *conn) closeNow() {
	c.stopWriting()
	_ = c.tcp.Close()
}
