package fakeagent

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
)

// link is one connection of an agent to a node.
type link struct {
	a     *Agent
	conn  net.Conn
	udp   bool
	tasks sync.WaitGroup // tracks the sending goroutine
	push  *push          // the file being received; owned by the reading goroutine

	keepaliveAt atomic.Int64 // when the last keep-alive was sent, in Unix nanoseconds; 0 once acknowledged

	mu      sync.Mutex
	leaving bool        // the final read deadline is set and must not be extended
	timer   *time.Timer // fires the next keep-alive; nil while keep-alives are stopped
	due     time.Time   // when the next keep-alive is due
}

const (
	frameHeader = 4
	// batchSize is how many bytes of events are collected for one write to the
	// connection.
	batchSize = 32 << 10
)

// scratch holds the reusable buffers for one write or read.
type scratch struct {
	wire   []byte
	ends   []sentEvent
	opener envelope.Opener
}

// sentEvent records where one event of a batch ends: wire is its end offset in the
// write buffer, and record is its end offset in the queue of unsent events.
type sentEvent struct{ wire, record int }

var (
	writeBuffers = sync.Pool{New: func() any { return new(scratch) }}
	readBuffers  = sync.Pool{New: func() any { return &scratch{wire: make([]byte, envelope.MaxSize)} }}
)

// appendFrame appends the wire form of a message to dst. If sealed is true, the message
// is already encrypted.
func (l *link) appendFrame(dst, message []byte, sealed bool) ([]byte, error) {
	start := len(dst)
	if !l.udp {
		dst = append(dst, 0, 0, 0, 0)
	}
	id := l.a.c.Key.Text
	if sealed {
		dst = append(dst, '!')
		dst = append(dst, id...)
		dst = append(dst, '!')
		dst = append(dst, message...)
	} else {
		l.a.counter = l.a.counter.Next()
		var err error
		if dst, err = l.a.key.SealAs(dst, id, l.a.c.Cipher, l.a.counter, message); err != nil {
			return dst[:start], err
		}
	}
	if !l.udp {
		binary.LittleEndian.PutUint32(dst[start:], uint32(len(dst)-start-frameHeader))
	}
	return dst, nil
}

// write sends one message.
func (l *link) write(message []byte) error {
	r := writeBuffers.Get().(*scratch)
	defer writeBuffers.Put(r)
	var err error
	if r.wire, err = l.appendFrame(r.wire[:0], message, false); err != nil {
		return err
	}
	_, err = l.conn.Write(r.wire)
	return err
}

// send writes messages from the outbox until it is empty. On an error it closes the
// connection, which the reading goroutine notices.
func (l *link) send() {
	for {
		w, ok := l.a.out.next(l)
		if !ok {
			return
		}
		var err error
		switch {
		case w.control != nil:
			err = l.write(w.control)
		case w.events != nil:
			err = l.writeEvents(w.events)
		default:
			l.disconnect(w.closeMode)
			return
		}
		if err != nil {
			_ = l.conn.Close()
			return
		}
	}
}

// writeEvents sends the first events in records, about batchSize bytes of them, in one
// write. Completely written events count as sent, even if the write then fails.
func (l *link) writeEvents(records []byte) error {
	r := writeBuffers.Get().(*scratch)
	defer writeBuffers.Put(r)
	r.wire, r.ends = r.wire[:0], r.ends[:0]
	for rest := records; len(rest) > 0 && len(r.wire) < batchSize; {
		var event []byte
		var sealed bool
		event, sealed, rest = record(rest)
		var err error
		if r.wire, err = l.appendFrame(r.wire, event, sealed); err != nil {
			return err
		}
		r.ends = append(r.ends, sentEvent{len(r.wire), len(records) - len(rest)})
		if l.udp {
			break // one message per datagram
		}
	}
	n, err := l.conn.Write(r.wire)
	count := 0
	for count < len(r.ends) && r.ends[count].wire <= n {
		count++
	}
	if count > 0 {
		l.a.out.markSent(count, r.ends[count-1].record)
		l.a.c.Watcher.Sent(count)
	}
	return err
}

// disconnect closes the agent's side of the connection. Over TCP, the node closes its
// side once it has read everything.
func (l *link) disconnect(how closeMode) {
	if how != reconnect {
		_ = l.write([]byte("#!-agent shutdown ")) // an error means that the node is already gone
	}
	l.limitReading()
	if tcp, ok := l.conn.(*net.TCPConn); !ok || tcp.CloseWrite() != nil {
		_ = l.conn.Close()
	}
}

// limitReading sets a final read deadline that gives the node Config.LeaveTime to close
// the connection.
func (l *link) limitReading() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.leaving {
		l.leaving = true
		_ = l.conn.SetReadDeadline(time.Now().Add(l.a.c.LeaveTime))
	}
}

// extendDeadline sets the read deadline to Config.Silence from now, unless the agent is
// disconnecting.
func (l *link) extendDeadline() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.leaving {
		_ = l.conn.SetReadDeadline(time.Now().Add(l.a.c.Silence))
	}
}

// ErrClosed is passed to a Watcher if the node closed the connection.
var ErrClosed = errors.New("the node closed the connection")

// read handles messages from the node until the connection ends.
func (l *link) read() error {
	for {
		l.extendDeadline()
		if err := l.receive(l.handle); err != nil {
			return err
		}
	}
}

// receive reads and decrypts one message and passes it to handle.
func (l *link) receive(handle func(envelope.Message) error) error {
	var header [frameHeader]byte
	if !l.udp {
		if _, err := io.ReadFull(l.conn, header[:]); err != nil {
			return mapEOF(err)
		}
	}
	r := readBuffers.Get().(*scratch)
	defer readBuffers.Put(r)
	size := int(binary.LittleEndian.Uint32(header[:]))
	var err error
	switch {
	case l.udp:
		size, err = l.conn.Read(r.wire)
	case size < 1 || size > len(r.wire):
		return fmt.Errorf("the node sent a message with an invalid size of %d bytes", size)
	default:
		_, err = io.ReadFull(l.conn, r.wire[:size])
	}
	if err != nil {
		return mapEOF(err)
	}
	m, err := r.opener.Open(l.a.key, r.wire[:size])
	if err != nil {
		return fmt.Errorf("read a message from the node: %w", err)
	}
	return handle(m)
}

func mapEOF(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return ErrClosed
	}
	return err
}
