package listener

import (
	"errors"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/rawsock"
	"testudo/internal/platform/wakeup"
)

// This file looks after the connections while their goroutines are stuck behind a disk that hangs.

// maxRescued limits the bytes that all connections together hold in conn.rescued.
const maxRescued = 64 << 20

// SetHung sets whether the node's disk hangs. The listener then keeps its agents connected. If it
// turns them away, it reads their last events into memory, because an agent's kernel drops the
// unsent part of a closed connection after a few minutes. SetHung doesn't block.
func (l *Listener) SetHung(isHung bool) {
	l.admission.isHung.Store(isHung)
	wakeup.Notify(l.admission.changed)
}

// serveStuckConns stands in for the connections' stuck goroutines. It sends acks while the port is open, and
// otherwise rescues the agents' last events. It returns the time until the next call. Only runAdmission calls it.
func (l *Listener) serveStuckConns(isOpen bool) time.Duration {
	conns := slices.DeleteFunc(l.connections(), func(c *conn) bool { return c.agent.Load() == nil })
	if isOpen {
		l.ackAll(conns)
		return time.Second
	}
	pause := time.Second
	for _, c := range conns {
		if c.rescue() {
			pause = dismissInterval
		}
	}
	return pause
}

// ackAll is like conn.ackIfStalled for all connections.
func (l *Listener) ackAll(conns []*conn) {
	if time.Since(l.admission.lastAck) < stallAckInterval {
		return
	}
	now := time.Now()
	l.admission.lastAck = now
	for _, c := range conns {
		if !c.isClosedByPeer() && !c.replaced.Load() {
			a := c.agent.Load()
			a.heard.Store(now)
			_ = l.sendOn(a, c, ackMark) // if it fails, the agent connects again
		}
	}
}

// rescue moves the data in the socket to c.rescued, and reports whether there was any.
func (c *conn) rescue() bool {
	if !c.reading.TryLock() { // the connection's goroutine waits for data, so it isn't stuck
		return false
	}
	defer c.reading.Unlock()
	rawsock.Discard(c.raw, int(c.peeked.Swap(0)))

	total := &c.l.admission.rescued
	before := len(c.rescued)
	buffer := readBuffers.Get().(*[readSize]byte)
	defer readBuffers.Put(buffer)
	_ = c.raw.Control(func(fd uintptr) { // it fails only for a closed connection
		for len(c.rescued) < maxLeaving && total.Load() < maxRescued {
			n, err := unix.Read(int(fd), buffer[:])
			if errors.Is(err, unix.EINTR) {
				continue
			}
			if n <= 0 {
				return
			}
			c.rescued = append(c.rescued, buffer[:n]...)
			total.Add(int64(n))
		}
	})

	if len(c.rescued) == before {
		return false
	}
	c.lastBurst.Store(time.Now())
	return true
}

// takeRescued returns c.partial followed by the next part of c.rescued. The caller holds c.reading.
func (c *conn) takeRescued() []byte {
	n := min(len(c.rescued), readSize)
	c.partial = append(c.partial, c.rescued[:n]...)
	c.rescued = c.rescued[n:]
	if len(c.rescued) == 0 {
		c.rescued = nil // frees the array
	}
	c.l.admission.rescued.Add(-int64(n))
	c.l.count.receivedBytes.Add(uint64(n))
	return c.partial
}

// dropRescued empties c.rescued when the connection ends. During shutdown, its bytes count as unread.
func (c *conn) dropRescued() {
	c.reading.Lock()
	defer c.reading.Unlock()
	if !c.l.serving.Load() {
		c.l.count.unread.Add(uint64(len(c.rescued)))
	}
	c.l.admission.rescued.Add(-int64(len(c.rescued)))
	c.rescued = nil
}
