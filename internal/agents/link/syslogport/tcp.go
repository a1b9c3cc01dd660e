package syslogport

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/rawsock"
	"testudo/internal/platform/realip"
)

// peekTime is how long Port.refuse waits for a PROXY header before it closes the
// connection.
const peekTime = 500 * time.Millisecond

// maxClosing is the number of extra connections allowed above the limit while evicted ones
// are still closing.
const maxClosing = 16

const (
	// backlogSize is the amount of unread data from which a device may hold more in its own socket.
	backlogSize = 16 << 10
	// backlogPatience is how long a stopping port waits for more of such a backlog.
	backlogPatience = 500 * time.Millisecond
)

// errDrained is the read error for a connection that the port itself has closed. Unlike
// io.EOF, it doesn't mean that the last message is complete.
var errDrained = errors.New("closed by this node")

// connection is an accepted TCP connection.
type connection struct {
	net.Conn
	tcp         *net.TCPConn
	raw         syscall.RawConn
	peer        netip.Addr // the device, or its load balancer
	peeked      int        // bytes that Read has returned, but that are still in the socket
	pace        func()     // waits until the device may be read from; may be nil
	drained     atomic.Bool
	hasEnded    atomic.Bool
	lastBacklog monotime.Time              // when a Read last found a backlog
	device      atomic.Pointer[netip.Addr] // nil until the address behind a load balancer is known
}

// Read implements io.Reader. It leaves the data in the socket until the next Read. The framer
// and TLS read on only when they have no complete message left, so a message is stored before
// its last byte is taken from the socket.
func (c *connection) Read(b []byte) (n int, err error) {
	c.consume()
	if c.pace != nil {
		c.pace()
	}
	c.peeked, err = c.peek(b)
	if c.peeked >= min(len(b), backlogSize) {
		c.lastBacklog.Store(time.Now())
	}
	return c.peeked, err
}

// hasBacklog reports whether the device may have sent more than our socket has taken yet.
func (c *connection) hasBacklog() bool {
	return rawsock.Unread(c.raw) >= backlogSize || time.Since(c.lastBacklog.Load()) < backlogPatience
}

// consume takes the data of the last Read from the socket.
func (c *connection) consume() {
	rawsock.Discard(c.raw, c.peeked)
	c.peeked = 0
}

// peek waits for data, and copies it to b without taking it from the socket.
func (c *connection) peek(b []byte) (int, error) {
	n, err := rawsock.AwaitPeek(c.raw, b)
	if errors.Is(err, io.EOF) && c.drained.Load() {
		return 0, errDrained
	}
	return n, err
}

func (p *Port) accept(ctx context.Context) {
	_ = admit.Accept(ctx, p.tcp.Accept, func(err error) { // it ends only when the port is closed on purpose
		p.failing.Fail(p.log, slog.LevelError, "Can't accept syslog connections", slog.Any("err", err))
	}, func(accepted net.Conn) {
		conn := &connection{Conn: accepted, tcp: accepted.(*net.TCPConn)}
		conn.raw, _ = conn.tcp.SyscallConn() // it fails only for a nil connection
		conn.peer = source(realip.Peer(conn.tcp))
		switch {
		case !p.c.Proxy.Trusts(conn.peer) && !p.isAllowed(conn.peer):
			p.refuse(conn)
		case !p.enter(conn):
			_ = conn.Close()
		default:
			p.tasks.Go(func() {
				defer p.leave(conn)
				p.serve(ctx, conn)
			})
		}
	})
}

// refuse closes the connection of a peer that isn't allowed. It first waits briefly for a
// PROXY header, so that the log can point out a load balancer that the operator forgot to
// list.
func (p *Port) refuse(conn *connection) {
	if !p.peeking.TryLock() {
		_ = conn.Close()
		return
	}
	p.tasks.Go(func() {
		defer p.peeking.Unlock()
		defer conn.Close()
		_ = conn.SetReadDeadline(time.Now().Add(peekTime))
		_, _ = p.c.Proxy.Client(conn.tcp) // called only for its log line
	})
}

// enter registers a connection. At the limit it evicts the oldest connection that
// hasn't sent anything, and returns false if there is none.
func (p *Port) enter(conn *connection) bool {
	limit := p.share.Limit()
	if p.conns.Add(conn, limit) {
		return true
	}
	closed := conn
	if p.conns.Len() < limit+maxClosing {
		if silent, ok := p.conns.Evict(nil); ok {
			silent.drain(p.c.StopTimeout + drainTime) // don't just close it: its first line may have arrived a moment ago
			closed = silent
		}
	}
	p.lose(TooMany, closed.peer, slog.Int("limit", limit))
	p.share.Refused(closed.peer.String())
	return closed != conn && p.conns.Add(conn, limit+maxClosing)
}

func (p *Port) leave(conn *connection) {
	conn.hasEnded.Store(true)
	conn.consume() // closing a socket with unread data would reset the connection
	if from := conn.device.Load(); from != nil && conn.drained.Load() && rawsock.Unread(conn.raw) > 0 {
		p.lose(Unfinished, *from)
	}
	_ = conn.Close()
	p.conns.Remove(conn)
}

// closeConns stops accepting and ends all connections. It first lets each device send its backlog, until
// Config.StopTimeout expires.
func (p *Port) closeConns() {
	p.stopAccepting()
	deadline := time.Now().Add(p.c.StopTimeout)
	for open := p.conns.All(); len(open) > 0; {
		time.Sleep(drainTime) // a device that has just connected sends its first message
		left := max(time.Until(deadline), 0)
		var busy []*connection
		for _, conn := range open {
			hasBacklog := conn.hasBacklog() && !conn.hasEnded.Load()
			if hasBacklog && left > 0 {
				busy = append(busy, conn)
				continue
			}
			if hasBacklog {
				p.lose(Unfinished, conn.peer)
			}
			conn.drain(left + drainTime)
		}
		open = busy
	}
}

// drain shuts down the read side of the connection. On Linux, reads then return the data already received,
// followed by EOF, and no longer invite the device to send more. The timeout stops devices that keep sending.
func (c *connection) drain(timeout time.Duration) {
	c.drained.Store(true)
	_ = c.SetReadDeadline(time.Now().Add(timeout))
	_ = c.tcp.CloseRead()
}

// serve submits each message of a connection.
func (p *Port) serve(ctx context.Context, conn *connection) {
	client, err := p.c.Proxy.Client(conn.tcp)
	if err != nil {
		return
	}
	first := make([]byte, 1)
	if _, err := conn.peek(first); err != nil {
		return // don't count a loss: health checks connect and send nothing
	}
	from := source(client)
	conn.device.Store(&from)
	if !p.isAllowed(from) {
		return
	}
	var stream io.Reader = conn
	switch speaksTLS := first[0] == tlsHello; {
	case speaksTLS && p.c.TLS == nil:
		p.lose(WantsTLS, from)
		return
	case !speaksTLS && p.c.TLS != nil:
		p.lose(LacksTLS, from)
		return
	case speaksTLS:
		if stream, err = p.handshake(conn); err != nil {
			p.lose(Handshake, from, slog.String("err", logging.Cut(err.Error())))
			return
		}
	}
	p.conns.MarkBusy(conn)
	out := appendOrigin(nil, from)
	origin := len(out)
	conn.pace = func() {
		p.suspension.wait(ctx)
		if p.spool != nil {
			// Pace fails only if the port stops or the spool is closed. The rest is then read without
			// waiting, and submit counts each message that the spool rejects.
			_ = p.spool.Pace(ctx, out)
		}
	}
	newFramer(stream, func(why Loss) { p.lose(why, from) }).run(func(message []byte) {
		out = appendEvent(out[:origin], message)
		p.submit(out)
	})
}
