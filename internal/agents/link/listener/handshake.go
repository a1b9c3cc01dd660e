package listener

import (
	"bytes"
	"fmt"
	"net/netip"
	"sync"
)

// Ack is the answer to an agent's start-up message or keep-alive.
const Ack = "#!-agent ack "

// The starts of the answers to a start-up message.
var (
	ackMark   = []byte(Ack)
	errorMark = []byte("#!-err ")
)

// handshake holds back the messages for a new link until its first control message is handled.
// An agent gives up its attempt if anything precedes the answer to its start-up message.
type handshake struct {
	mu     sync.Mutex
	isOver bool
	held   [][]byte
	size   int // size of held, in bytes
}

// sendTo sends a message over k, or holds it back until the end of the handshake.
func (l *Listener) sendTo(a *agentState, k *link, message []byte) error {
	h := &k.handshake
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.isOver, bytes.HasPrefix(message, ackMark), bytes.HasPrefix(message, errorMark):
		return l.sendNow(a, k, message)
	case h.size+len(message) > l.c.SendQueue:
		l.count.unsent.Add(1)
		return fmt.Errorf("%w: %s", ErrQueueFull, a.id)
	}
	if _, err := l.seal(nil, a, message); err != nil { // only now can the caller learn that it is too long
		return err
	}
	h.held = append(h.held, bytes.Clone(message))
	h.size += len(message)
	return nil
}

// endHandshake sends the messages that wait for the link on which a control message has come.
func (l *Listener) endHandshake(a *agentState, c *conn, from netip.AddrPort) {
	k := a.link.Load()
	if k == nil || !k.isFrom(c, from) {
		return
	}
	h := &k.handshake
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, message := range h.held {
		_ = l.sendNow(a, k, message) // if the agent has left, it is lost like a message in the socket
	}
	h.held = nil
	h.isOver = true
}
