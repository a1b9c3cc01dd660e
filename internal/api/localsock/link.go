package localsock

import (
	"net"
	"sync"
	"time"

	"testudo/internal/cluster/session"
	"testudo/internal/cluster/wire"
)

// limits bound what the other end can make this one hold or wait for.
type limits struct {
	wire    wire.Limits
	strings session.Limits
	frame   time.Duration // from a frame's first byte to its last, either way
	reply   time.Duration // for the other end's reply to a request
}

// link is one end of a connection.
type link struct {
	conn   net.Conn
	limits *limits
	in     *input // of who reads, and for frames that are written; nil when the connection has ended

	writing sync.Mutex  // one at a time; guards in for those who do not read
	hurry   *time.Timer // sends what is held; nil before the first

	mu      sync.Mutex
	last    uint32                     // counter of the last request
	open    map[uint32]chan wire.Frame // of requests that wait for their reply; nil before the first
	strings *session.Strings           // nil before the first
	over    bool                       // nobody reads any more
}

// write sends frames, behind those that are held, with one call (docs/wire.md
// §2.1).
func (l *link) write(frames ...wire.Frame) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.append(frames); err != nil {
		return err
	}
	return l.flushLocked()
}

// writeLong writes a frame that is made already.
func (l *link) writeLong(frame []byte) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.in == nil {
		return net.ErrClosed
	}
	if err := l.flushLocked(); err != nil {
		return err
	}
	return l.send(frame)
}

// append puts frames behind those that are held; of none or all.
func (l *link) append(frames []wire.Frame) error {
	if l.in == nil {
		return net.ErrClosed
	}
	buf := l.in.out
	for i := range frames {
		var err error
		if buf, err = wire.AppendFrame(buf, nil, frames[i]); err != nil {
			return err
		}
	}
	l.in.out = buf
	return nil
}

func (l *link) flushLocked() error {
	buf := l.in.out
	if len(buf) == 0 {
		return nil
	}
	l.in.out = buf[:0]
	if l.hurry != nil {
		l.hurry.Stop()
	}
	return l.send(buf)
}

// send writes to the connection.
func (l *link) send(buf []byte) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(l.limits.frame)); err != nil {
		return err
	}
	_, err := l.conn.Write(buf)
	return err
}

// keep holds a frame until flush, which the same goroutine calls soon. A frame
// that cannot be is left out.
func (l *link) keep(f wire.Frame) {
	l.writing.Lock()
	defer l.writing.Unlock()
	_ = l.append([]wire.Frame{f})
}

const (
	// held is how long a frame waits at most for another one to travel with.
	held = 5 * time.Millisecond
	// mostHeld is how many bytes wait. The original's readers need headers in one
	// piece (docs/wire.md §2.1), and of a few pages they get all at once.
	mostHeld = 4 << 10
)

// hold sends a frame with the one that follows it soon, or after a moment.
func (l *link) hold(f wire.Frame) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.append([]wire.Frame{f}); err != nil {
		return err
	}
	switch {
	case len(l.in.out) > mostHeld:
		return l.flushLocked()
	case l.hurry == nil:
		l.hurry = time.AfterFunc(held, l.late)
	default:
		l.hurry.Reset(held)
	}
	return nil
}

// late sends what has been held long enough. Where that cannot be, reading ends.
func (l *link) late() {
	if err := l.flush(); err != nil {
		_ = l.conn.Close()
	}
}

// flush sends what is held.
func (l *link) flush() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.in == nil {
		return nil
	}
	return l.flushLocked()
}

// give ends the use of the connection's buffers.
func (l *link) give() {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.hurry != nil {
		l.hurry.Stop()
	}
	if l.in != nil {
		l.in.give()
		l.in = nil
	}
}

// reply answers a frame.
func (l *link) reply(f wire.Frame, r session.Reply) error {
	return l.write(wire.Frame{Counter: f.Counter, Command: r.Command, Payload: r.Payload})
}
