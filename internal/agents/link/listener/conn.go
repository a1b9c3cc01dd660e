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
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/agents/link/eventqueue"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/rawsock"
)

const (
	// frameHeader is the size of the length prefix of a message over TCP.
	frameHeader = 4
	// readSize is the size of one read in bytes, enough for a few hundred events. It is
	// also the maximum frame size before a connection is authenticated, which is enough
	// because an agent's first message is short.
	readSize = 16 << 10
	maxFrame = frameHeader + envelope.MaxSize
)

// smallSize is a buffer size that fits most reads.
const smallSize = 1 << 10

// A connection takes a buffer from these pools only when data has arrived. Short reads
// are copied to a small buffer to save memory, because a busy node has thousands of
// messages in flight.
var (
	readBuffers  = sync.Pool{New: func() any { return new([readSize]byte) }}
	smallBuffers = sync.Pool{New: func() any { return new([smallSize]byte) }}
)

// conn is a TCP connection from an agent. A single goroutine reads and handles its
// messages.
type conn struct {
	l      *Listener
	tcp    *net.TCPConn
	raw    syscall.RawConn
	number uint64
	remote netip.AddrPort // the agent's real address, even behind a load balancer; doesn't change once heard is true

	// The fields in this group belong to the reading goroutine.
	sender       sender
	partial      []byte        // incomplete frame left from the previous read
	greeting     []byte        // the latest start-up message or keep-alive, still encrypted; see begin
	isResuming   bool          // the greeting is being handled again
	resumedAge   time.Duration // the age of the link at the restart
	received     readResult
	backlog      eventqueue.Buffer // events that the analysis engine hasn't accepted yet
	previous     *conn             // the agent's previous connection, whose events must be delivered first
	hasEvents    bool              // the last read contained events
	origin       []byte            // the start of the agent's events, which names it; see pace
	isLeaving    bool              // see pace
	leavingBytes int               // read while isLeaving
	lastEvents   time.Time         // when events were last read; see coalesce
	lastStallAck time.Time         // when ackIfStalled last sent an ack

	reading sync.Mutex // held while the socket is read; guards rescued
	rescued []byte     // taken from the socket, but not handled yet; see rescue

	agent        atomic.Pointer[agentState] // set by the first authenticated message
	peeked       atomic.Int32               // bytes that receive has returned, but that are still in the socket
	heard        atomic.Bool                // the peer has sent something
	throttled    atomic.Bool                // reading lags because the analysis engine can't keep up
	replaced     atomic.Bool                // the agent has a newer connection; remaining events are still delivered
	sealed       atomic.Bool                // the agent is leaving, and gets no more messages; see sendLast
	paused       atomic.Bool                // the next listener takes over; see pause
	lastBurst    monotime.Time              // when events last came in quick succession
	pendingEntry *list.Element              // element of pendingConns.list, guarded by its mutex
	out          outbox
	done         chan struct{} // closed once all received messages are handled

	readFunc, writeFunc func(fd uintptr) bool // the methods read and tryWrite, stored once to avoid allocations
}

// readResult is the state and result of one read system call.
type readResult struct {
	buffer *[readSize]byte // pooled storage of data; nil if data is in small or in conn.partial
	small  *[smallSize]byte
	data   []byte
	wait   bool // block until data arrives
	closed bool // the agent closed the connection
	err    error
}

// errWouldBlock is returned by a non-blocking receive if no data is available.
var errWouldBlock = errors.New("nothing to read")

// receive reads from the connection and returns c.partial followed by the new data. If
// wait is false and no data is available, it returns errWouldBlock. The new data stays in
// the socket until consume is called.
func (c *conn) receive(wait bool) ([]byte, error) {
	c.reading.Lock()
	defer c.reading.Unlock()
	c.received = readResult{wait: wait}
	if c.rescued != nil {
		return c.takeRescued(), nil
	}
	if err := c.raw.Read(c.readFunc); err != nil {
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

// read is the callback for syscall.RawConn.Read. It returns its buffer to the pool
// before waiting, so that idle connections hold no buffer (see BenchmarkIdle).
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
	n, err := rawsock.Peek(fd, space[kept:])
	if errors.Is(err, unix.EAGAIN) {
		c.release()
		if r.wait {
			return false
		}
		err = errWouldBlock
	}
	r.err = err
	if err == nil {
		r.data, r.closed = space[:kept+n], n == 0
		c.peeked.Store(int32(n))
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

// consume takes the data of the last receive from the socket. With a spool, it first waits
// until the events in that data are stored.
func (c *conn) consume() {
	for c.l.spool != nil && c.backlog.Size() > 0 && c.drainBacklog() {
	}
	c.reading.Lock()
	size := int(c.peeked.Swap(0))
	rawsock.Discard(c.raw, size)
	c.reading.Unlock()
	if c.isLeaving {
		c.leavingBytes += size
	}
}

// keepPartial saves an incomplete frame until the rest arrives.
func (c *conn) keepPartial(data []byte) {
	switch {
	case len(data) == 0:
		c.partial = nil
	case c.received.buffer == nil && c.received.small == nil:
		c.partial = data
	default:
		c.partial = append(c.partial[:0], data...)
	}
}

// frameSize returns the size of the first frame in b, including its header, or 0 if the
// header is incomplete.
func frameSize(b []byte) int {
	if len(b) < frameHeader {
		return 0
	}
	return frameHeader + int(binary.LittleEndian.Uint32(b))
}

// serve reads and handles messages until the connection ends. It returns once all
// received events are delivered, or when the listener's StopTimeout expires.
func (c *conn) serve(state *connState) {
	defer close(c.done)
	defer c.closeNow()
	if !c.begin(state) {
		return
	}
	c.heard.Store(true)
	if c.paused.Load() { // pause has come before heard was set
		_ = c.tcp.SetReadDeadline(time.Now())
	}
	for c.backlog.Size() == 0 || c.drainBacklog() {
		c.pace()
		if c.replaced.Load() && c.l.serving.Load() {
			c.replace() // extend the read deadline, so that the remaining messages are read
		}
		data, err := c.receive(c.backlog.Size() == 0)
		if errors.Is(err, errWouldBlock) {
			continue
		}
		if err != nil && c.paused.Load() && errors.Is(err, os.ErrDeadlineExceeded) {
			c.handOver()
			break
		}
		if err != nil || c.received.closed {
			c.release()
			c.noteUnfinished()
			break
		}
		ok := c.handleFrames(data)
		c.release()
		c.consume()
		if !ok {
			break
		}
		c.coalesce(len(data))
	}
	c.countUnread()
	c.closeNow()
	c.dropRescued()
	for c.backlog.Size() > 0 && c.drainBacklog() {
	}
}

// noteUnfinished reports the data that is lost when the connection ends.
func (c *conn) noteUnfinished() {
	if lost := len(c.partial) + c.unread(); lost > 0 {
		sender := c.remote.Addr().String()
		if a := c.agent.Load(); a != nil {
			sender = "agent " + a.id
		}
		c.l.dropped.Note(slog.LevelWarn, dropIncomplete, sender, "A connection ended within a message, which is lost.", slog.Int("bytes", lost))
	}
}

// countUnread records, during shutdown, how many bytes that an agent has sent were never handled.
func (c *conn) countUnread() {
	if c.l.serving.Load() || c.agent.Load() == nil {
		return
	}
	unread := c.unread()
	if !c.received.closed { // otherwise the agent has given up the message itself
		unread += len(c.partial)
	}
	c.l.count.unread.Add(uint64(unread))
}

// unread returns the number of bytes in the socket that receive hasn't returned yet.
func (c *conn) unread() int { return max(0, rawsock.Unread(c.raw)-int(c.peeked.Load())) }

// handleFrames handles the complete frames in data and saves the rest. It returns false
// if the connection must be closed.
func (c *conn) handleFrames(data []byte) bool {
	for {
		size := frameSize(data)
		if size == frameHeader || size > maxFrame || size > readSize && c.agent.Load() == nil {
			c.l.refuse(refusal{level: slog.LevelWarn, text: fmt.Sprintf("Too big message size from socket [%d].", c.number)}, c.remote, 0)
			return false
		}
		if size == 0 || size > len(data) {
			c.keepPartial(data)
			return true
		}
		// Read the clock for each message, because the previous one may have had to
		// wait for the analysis engine.
		if !c.handleMessage(time.Now(), data[frameHeader:size]) {
			return false
		}
		data = data[size:]
	}
}

// handleMessage handles one message. It returns false if the message is refused and the
// connection must be closed.
func (c *conn) handleMessage(now time.Time, wire []byte) (ok bool) {
	defer c.l.recoverPanic(c.remote)
	if bytes.HasPrefix(wire, []byte(envelope.Ping)) {
		c.l.count.pings.Add(1)
		if !c.isWriting() { // don't queue pongs for a peer that isn't reading
			_ = c.write(pongFrame, false)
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
		c.l.noteAttempt(err, wire, c.remote.Addr(), false)
	}
	return err == nil
}

// mayGetKey reports whether a message refused with err should wait for the agent's key
// to appear in client.keys. Only a connection's first message waits, because the agent
// may have just enrolled at another node.
func (c *conn) mayGetKey(err error) bool {
	r, isRefusal := errors.AsType[refusal](err)
	return isRefusal && r.isKeyProblem() && c.agent.Load() == nil && c.l.serving.Load()
}

// handle processes an encrypted message and submits its event, if any. Errors are of
// type refusal.
func (c *conn) handle(now time.Time, wire []byte) error {
	event, err := c.decode(now, wire)
	if event != nil {
		c.hasEvents = true
		if c.origin == nil {
			c.origin = []byte("1:[" + c.sender.agent.id + "]")
		}
		c.submit(*event)
		eventBuffers.Put(event)
	}
	return err
}

// decode decrypts a message. For an event, it returns the text formatted for the
// analysis engine. For a control message, it calls the Handler and returns nil.
func (c *conn) decode(now time.Time, wire []byte) (event *[]byte, err error) {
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
		c.l.admission.authenticated.Add(1)
		c.l.pending.leave(c)
	}
	if text, ok := m.IsControl(); ok {
		c.noteGreeting(text, wire)
		c.l.control(&c.sender, c, c.remote, text)
		return nil, nil
	}
	return c.l.formatEvent(&c.sender, c.remote, m.Text), nil
}
