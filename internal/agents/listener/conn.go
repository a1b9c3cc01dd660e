package listener

import (
	"bytes"
	"container/list"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/envelope"
	"testudo/internal/agents/eventqueue"
	"testudo/internal/platform/nonblock"
)

const (
	// frameHeader is the length before each message over TCP.
	frameHeader = 4
	// readSize is how much one system call reads: some hundred events. It is also the
	// longest message of a stranger; agents begin with a short one.
	readSize = 16 << 10
	maxFrame = frameHeader + envelope.MaxSize
)

// smallSize is enough for what most agents send at a time.
const smallSize = 1 << 10

// readBuffers are for connections from which something has arrived. What is small moves
// to a small buffer: on a busy machine thousands of messages are under way.
var (
	readBuffers  = sync.Pool{New: func() any { return new([readSize]byte) }}
	smallBuffers = sync.Pool{New: func() any { return new([smallSize]byte) }}
)

// conn is a TCP connection. One goroutine reads and handles what comes.
type conn struct {
	l      *Listener
	tcp    *net.TCPConn
	raw    syscall.RawConn
	number uint64
	remote netip.AddrPort

	// These are for the goroutine that reads.
	sender     sender
	partial    []byte // start of a frame whose rest hasn't arrived
	received   received
	late       eventqueue.Buffer // events that the analysis hasn't taken yet
	former     *conn             // its events come before ours
	hasEvents  bool              // the last read had events
	lastEvents time.Time         // see gather
	reassured  time.Time         // see reassure

	agent    atomic.Pointer[agentState] // set by the first authenticated message
	held     atomic.Bool                // hardly read because the analysis is behind
	replaced atomic.Bool                // the agent has another connection; what came on this one still counts
	place    *list.Element              // guarded by strangers
	out      outbox
	done     chan struct{} // closed when everything that came is handled

	reading, writable func(fd uintptr) bool // read and tryWrite, as values that are made once
}

// received is the result of one system call.
type received struct {
	buffer *[readSize]byte // has data, unless small does or the frame is larger
	small  *[smallSize]byte
	data   []byte
	wait   bool // for data, if there is none
	closed bool // by the agent
	err    error
}

// errWouldBlock is returned if nothing has arrived.
var errWouldBlock = errors.New("nothing to read")

// receive returns what has arrived, after the partial frame of last time. Without wait
// the error is errWouldBlock if there is nothing.
func (c *conn) receive(wait bool) ([]byte, error) {
	c.received = received{wait: wait}
	if err := c.raw.Read(c.reading); err != nil {
		return nil, err
	}
	if r := &c.received; r.buffer != nil && len(r.data) <= smallSize {
		small := smallBuffers.Get().(*[smallSize]byte)
		data := small[:copy(small[:], r.data)]
		c.release()
		r.small, r.data = small, data
	}
	return c.received.data, c.received.err
}

// read is called when the connection may have data. It takes a buffer only then, so
// that a connection that waits holds none.
func (c *conn) read(fd uintptr) bool {
	r := &c.received
	var space []byte
	if need := frameSize(c.partial); need > readSize {
		c.partial = slices.Grow(c.partial, need-len(c.partial))
		space = c.partial[:need]
	} else {
		r.buffer = readBuffers.Get().(*[readSize]byte)
		space = r.buffer[:]
		copy(space, c.partial)
	}
	kept := len(c.partial)
	n, err := nonblock.Read(fd, space[kept:])
	if errors.Is(err, unix.EAGAIN) {
		c.release()
		if r.wait {
			return false
		}
		err = errWouldBlock
	}
	if r.err = err; err == nil {
		r.data, r.closed = space[:kept+n], n == 0
		c.l.count.receivedBytes.Add(uint64(n))
	}
	return true
}

func (c *conn) release() {
	if c.received.buffer != nil {
		readBuffers.Put(c.received.buffer)
		c.received.buffer = nil
	}
	if c.received.small != nil {
		smallBuffers.Put(c.received.small)
		c.received.small = nil
	}
}

// keep keeps the start of a frame until the rest arrives.
func (c *conn) keep(data []byte) {
	switch {
	case len(data) == 0:
		c.partial = nil
	case c.received.buffer == nil && c.received.small == nil:
		c.partial = data
	default:
		c.partial = append(c.partial[:0], data...)
	}
}

// frameSize returns the size of the frame at the start of b with its header; 0 if b
// is shorter than the header.
func frameSize(b []byte) int {
	if len(b) < frameHeader {
		return 0
	}
	return frameHeader + int(binary.LittleEndian.Uint32(b))
}

// serve handles what comes until the connection ends. Everything that arrived is
// handed over then, unless the listener's StopTimeout is over.
func (c *conn) serve() {
	defer close(c.done)
	defer c.cut()
	for c.late.Size() == 0 || c.catchUp() {
		if c.replaced.Load() && c.l.serving.Load() {
			c.replace() // gives it the same time again
		}
		data, err := c.receive(c.late.Size() == 0)
		if errors.Is(err, errWouldBlock) {
			continue
		}
		if err != nil || c.received.closed {
			c.release()
			break
		}
		ok := c.frames(data)
		c.release()
		if !ok {
			break
		}
		c.gather(len(data))
	}
	c.countUnread()
	c.cut()
	for c.late.Size() > 0 && c.catchUp() {
	}
}

// countUnread counts what the agent has sent and the listener hasn't read before its
// StopTimeout.
func (c *conn) countUnread() {
	if !c.l.serving.Load() {
		c.l.count.unread.Add(uint64(c.unread()))
	}
}

// unread returns how many bytes have arrived and aren't read yet.
func (c *conn) unread() (bytes int) {
	_ = c.raw.Control(func(fd uintptr) {
		if n, err := unix.IoctlGetInt(int(fd), unix.TIOCINQ); err == nil {
			bytes = n
		}
	})
	return bytes
}

// frames handles the frames in data. It returns false if the connection is to be
// closed.
func (c *conn) frames(data []byte) bool {
	for {
		size := frameSize(data)
		if size == frameHeader || size > maxFrame || size > readSize && c.agent.Load() == nil {
			c.l.refuse(refusal{level: slog.LevelWarn, text: fmt.Sprintf("Too big message size from socket [%d].", c.number)}, c.remote, 0)
			return false
		}
		if size == 0 || size > len(data) {
			c.keep(data)
			return true
		}
		// The message before may have waited long for the analysis.
		if !c.message(time.Now(), data[frameHeader:size]) {
			return false
		}
		data = data[size:]
	}
}

// message handles one message. It returns false if it is refused, which closes the
// connection.
func (c *conn) message(now time.Time, wire []byte) (ok bool) {
	defer c.l.survive(c.remote)
	if bytes.HasPrefix(wire, []byte(envelope.Ping)) {
		c.l.count.pings.Add(1)
		if !c.isWriting() { // else it doesn't read the answers
			_ = c.write(pongFrame)
		}
		return true
	}
	version := c.l.keys.version.Load()
	err := c.handle(now, wire)
	if err != nil {
		c.l.requestKey(err)
		for until := now.Add(c.l.c.KeyWait); c.mayGetKey(err) && c.l.keys.awaitNewer(&version, until); {
			if err = c.handle(now, wire); err == nil {
				return true
			}
		}
		c.l.refuse(err, c.remote, c.number)
	}
	return err == nil
}

// mayGetKey tells whether a refused message is the first one of an agent that may have
// enrolled at another node just now, so that its key is on the way.
func (c *conn) mayGetKey(err error) bool {
	r, isRefusal := errors.AsType[refusal](err)
	return isRefusal && r.isForKey() && c.agent.Load() == nil && c.l.serving.Load()
}

// handle takes an encrypted message. The error is a refusal.
func (c *conn) handle(now time.Time, wire []byte) error {
	event, err := c.take(now, wire)
	if event != nil {
		c.hasEvents = true
		c.submit(*event)
		eventBuffers.Put(event)
	}
	return err
}

// take decrypts a message and handles it if it is a control message. Of an event it
// returns what the analysis is to get.
func (c *conn) take(now time.Time, wire []byte) (event *[]byte, err error) {
	text := textBuffers.Get().(*[]byte)
	defer textBuffers.Put(text)
	m, err := c.l.authenticate(text, &c.sender, c.remote.Addr(), wire)
	if err == nil {
		err = c.l.admit(&c.sender, c, c.remote, now, m)
	}
	if err != nil {
		return nil, err
	}
	if c.agent.Load() == nil {
		c.agent.Store(c.sender.agent)
		c.l.strangers.leave(c)
	}
	if text, ok := m.IsControl(); ok {
		c.l.control(&c.sender, c, c.remote, text)
		return nil, nil
	}
	return c.l.event(&c.sender, c.remote, m.Text), nil
}
