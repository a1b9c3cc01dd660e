package localsock

import (
	"net"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
)

// limits bounds the memory and time that the other end of a connection can make us
// spend.
type limits struct {
	wire    wire.Limits
	strings session.Limits
	frame   time.Duration // timeout for reading or writing one frame
	reply   time.Duration // timeout for the reply to a request
}

// link is one end of a connection, for both server and client.
type link struct {
	conn   net.Conn
	limits *limits
	in     *input // decoder and write buffer; nil after release

	writing   sync.Mutex  // serialises writes and guards the field "in"; reading frames doesn't need it
	holdTimer *time.Timer // flushes frames delayed by the hold method; created on first use

	mu        sync.Mutex
	last      uint32                     // frame counter of the last request that we sent
	open      map[uint32]chan wire.Frame // pending requests by frame counter; created on first use
	strings   *session.Strings           // received chunked transfers; created on first use
	readEnded bool                       // no more replies can arrive, so new requests fail at once
}

// write sends the buffered frames, followed by the given ones, in a single write
// (docs/internals/wire.md#never-send-a-header-alone).
func (l *link) write(frames ...wire.Frame) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.append(frames); err != nil {
		return err
	}
	return l.flushLocked()
}

// writeLong flushes the buffer and writes an encoded frame without copying it.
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

// append encodes frames into the write buffer. On error it adds none of them.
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
	if l.holdTimer != nil {
		l.holdTimer.Stop()
	}
	return l.send(buf)
}

// send writes buf to the connection with a deadline.
func (l *link) send(buf []byte) error {
	if err := l.conn.SetWriteDeadline(time.Now().Add(l.limits.frame)); err != nil {
		return err
	}
	_, err := l.conn.Write(buf)
	return err
}

// buffer adds a frame to the write buffer; the caller must call flush soon. A frame
// that can't be encoded is dropped.
func (l *link) buffer(f wire.Frame) {
	l.writing.Lock()
	defer l.writing.Unlock()
	_ = l.append([]wire.Frame{f})
}

const (
	// holdTime is how long a frame may be delayed so that it can be sent in one write
	// with the next frame.
	holdTime = 5 * time.Millisecond
	// maxHeld limits the total size of the delayed frames. Wazuh's clients fail unless
	// each frame header arrives in a single read
	// (docs/internals/wire.md#never-send-a-header-alone). Keeping a write this small
	// ensures that it isn't split.
	maxHeld = 4 << 10
)

// hold buffers a frame until the next write, but no longer than holdTime.
func (l *link) hold(f wire.Frame) error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if err := l.append([]wire.Frame{f}); err != nil {
		return err
	}
	switch {
	case len(l.in.out) > maxHeld:
		return l.flushLocked()
	case l.holdTimer == nil:
		l.holdTimer = time.AfterFunc(holdTime, l.flushHeld)
	default:
		l.holdTimer.Reset(holdTime)
	}
	return nil
}

// flushHeld flushes the buffer when holdTime has passed, and closes the connection if
// that fails.
func (l *link) flushHeld() {
	if err := l.flush(); err != nil {
		_ = l.conn.Close()
	}
}

// flush sends the buffered frames.
func (l *link) flush() error {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.in == nil {
		return nil
	}
	return l.flushLocked()
}

// release returns the connection's buffers to the pool. Later writes fail.
func (l *link) release() {
	l.writing.Lock()
	defer l.writing.Unlock()
	if l.holdTimer != nil {
		l.holdTimer.Stop()
	}
	if l.in != nil {
		l.in.release()
		l.in = nil
	}
}

// reply sends r as the reply to f.
func (l *link) reply(f wire.Frame, r session.Reply) error {
	return l.write(wire.Frame{Counter: f.Counter, Command: r.Command, Payload: r.Payload})
}
