package enrolport

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/netip"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/retry"
)

const (
	// writeTime is the timeout for sending an answer.
	writeTime = 5 * time.Second
	// lingerTime is how long the server waits for an agent to close the connection.
	lingerTime = 2 * time.Second
	// lostTime is the timeout for undoing a registration.
	lostTime = 10 * time.Second
	// lingerBytes limits the data that is read and discarded after the request.
	lingerBytes = 256 << 10

	// recordHandshake is the first byte of a TLS handshake record.
	recordHandshake = 0x16
)

// errInterrupted is returned when the server has evicted a connection or is shutting
// down.
var errInterrupted = errors.New("the connection was evicted or the server is stopping")

// errReported is returned for a refused connection if the refusal has already been counted
// and logged.
var errReported = errors.New("the connection was refused")

// conn is an accepted connection.
type conn struct {
	net  *net.TCPConn
	peer netip.AddrPort // the client's address, even behind a load balancer

	heard atomic.Bool // the client has sent something

	accepted time.Time
	answered time.Time // when the answer was sent; zero until then

	mu          sync.Mutex
	interrupted bool
}

// interrupt makes pending and future reads and writes fail.
func (c *conn) interrupt() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.interrupted = true
	_ = c.net.SetDeadline(time.Unix(1, 0)) // fails only on a closed connection
}

// setDeadline sets the deadline for reads and writes. It returns errInterrupted once
// [conn.interrupt] has been called.
func (c *conn) setDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.interrupted {
		return errInterrupted
	}
	return c.net.SetDeadline(t)
}

func (c *conn) isInterrupted() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.interrupted
}

// peekedConn is a connection whose first byte has already been read. It also counts the
// bytes sent, so that the server can check whether the peer acknowledged the answer.
type peekedConn struct {
	*net.TCPConn
	first    []byte // data that Read returns before it reads from the connection
	sent     int
	answered int  // total bytes sent up to the end of the answer
	ended    bool // the peer had closed its side before the answer was written
	reset    bool // the peer reset the connection after the answer was written
	probed   bool // peerGone has sent the first byte of the answer
	ahead    int  // bytes that peerGone has sent, and the next Write must skip
}

// Write writes p and counts the bytes sent.
func (b *peekedConn) Write(p []byte) (int, error) {
	skipped := min(b.ahead, len(p))
	b.ahead -= skipped
	n, err := b.TCPConn.Write(p[skipped:])
	b.sent += n
	return skipped + n, err
}

// Read returns the peeked byte first, and then reads from the connection.
func (b *peekedConn) Read(p []byte) (int, error) {
	if len(b.first) > 0 && len(p) > 0 {
		n := copy(p, b.first)
		b.first = b.first[n:]
		return n, nil
	}
	return b.TCPConn.Read(p)
}

// serve handles one connection from the handshake until it is closed.
func (s *Server) serve(ctx context.Context, c *conn) {
	defer func() {
		if r := recover(); r != nil {
			s.report.panicked(r, debug.Stack())
		}
		s.conns.Remove(c)
		c.net.Close()
	}()
	c.accepted = time.Now()
	secured, err := s.handshake(c)
	if err != nil {
		s.noRequest(c, err)
		return
	}
	line, err := s.read(c, secured)
	if err != nil {
		s.noRequest(c, err)
		return
	}
	if !s.conns.markBusy(c) {
		return
	}
	s.stats.requests.Add(1)
	if len(line) == enrolment.MaxLine && extentOf(line) != complete {
		s.report.note(slog.LevelWarn, dropTooLong, c.peer, "A request for a new agent is too long, and was cut.")
	}
	result := s.answer(ctx, c, secured, line)
	if c.answered.IsZero() {
		c.answered = time.Now()
	}
	s.cfg.Metrics.Inc(requestsTotal, result)
	s.cfg.Metrics.Observe(requestSeconds, c.answered.Sub(c.accepted))
}

// handshake performs the TLS handshake. It waits for the first byte before it allocates
// any TLS state, which keeps silent connections cheap.
func (s *Server) handshake(c *conn) (*tls.Conn, error) {
	use := s.credentials.Load()
	if err := c.setDeadline(time.Now().Add(use.cfg.HandshakeTime)); err != nil {
		return nil, err
	}
	isProxied := s.cfg.Proxy.Trusts(c.peer.Addr())
	client, err := s.cfg.Proxy.Client(c.net)
	if errors.Is(err, realip.ErrRefused) {
		return nil, errReported
	} else if err != nil {
		return nil, errNothing
	}
	c.peer = withoutZone(client)
	first := make([]byte, 1)
	if _, err := io.ReadFull(c.net, first); err != nil {
		return nil, errNothing
	}
	if isProxied && !s.allow(c) {
		return nil, errReported
	}
	c.heard.Store(true)
	if first[0] != recordHandshake {
		return nil, errNoTLS
	}
	s.conns.markIdle(c)
	secured := tls.Server(&peekedConn{TCPConn: c.net, first: first}, use.tls)
	if err := secured.Handshake(); err != nil {
		return nil, err
	}
	if use.cfg.VerifyHost && use.cfg.ClientCA != "" {
		if err := checkPeer(secured.ConnectionState(), c.peer.Addr()); err != nil {
			return nil, err
		}
	}
	s.conns.markIdle(c)
	return secured, nil
}

// read reads the request line within Config.ReadTime.
func (s *Server) read(c *conn, secured *tls.Conn) ([]byte, error) {
	return readRequest(secured, time.Now().Add(s.credentials.Load().cfg.ReadTime), c.setDeadline, func() { s.conns.markIdle(c) })
}

// answer passes the request to the registrar and sends the key or the refusal. result
// is the label for the metrics.
func (s *Server) answer(ctx context.Context, c *conn, secured *tls.Conn, line []byte) (result string) {
	use := s.credentials.Load()
	options := use.cfg.Line
	options.Password = use.password
	request, err := enrolment.ParseLine(line, c.peer.Addr(), options)
	wire := secured.NetConn().(*peekedConn)
	var registration Registration
	if err == nil {
		request.IsAnonymous = !options.WantPassword && len(secured.ConnectionState().VerifiedChains) == 0
		request.Origin = enrolment.NewOrigin(c.accepted, func() bool {
			return c.setDeadline(time.Now().Add(writeTime)) == nil && wire.peerGone() // renew the deadline first: the read deadline may have passed, and peerGone writes
		})
		s.report.requested(c.peer, request.Name)
		registration, err = s.register(ctx, c, request)
	}
	if err != nil {
		return s.refuse(c, secured, line, request.Name, err)
	}
	s.cfg.Refusals.NoteEnrolled(c.peer.Addr())
	wire.ended = peerEnded(c.net)
	if err := s.write(c, secured, registration.Answer()); err != nil {
		s.stats.lost.Add(1)
		s.report.lost(c.peer, request.Name, err)
		undo, cancel := context.WithTimeout(context.WithoutCancel(ctx), lostTime)
		defer cancel()
		registration.Lost(undo)
		return "lost"
	}
	if s.arrived(c, wire) {
		s.stats.keys.Add(1)
		registration.Delivered()
		return "key"
	}
	s.stats.unknown.Add(1)
	s.report.unknown(c.peer, request.Name)
	return "unknown"
}

func (s *Server) register(ctx context.Context, c *conn, r enrolment.Request) (Registration, error) {
	s.stats.registering.Add(1)
	defer s.stats.registering.Add(-1)
	return s.cfg.Registrar.Register(ctx, r, c.peer.Addr().String())
}

// refuse sends a refusal: the reason, then a fixed text
// (docs/internals/enrolment-messages.md#the-reply).
func (s *Server) refuse(c *conn, secured *tls.Conn, line []byte, name string, err error) (result string) {
	refusal, isRefusal := errors.AsType[*enrolment.Refusal](err)
	if !isRefusal {
		s.report.failed(c.peer, name, err)
		refusal = enrolment.InternalError(name)
	} else {
		s.report.refused(c.peer, name, refusal)
	}
	s.stats.refused.Add(1)
	s.cfg.Refusals.NoteRequest(line, c.peer.Addr(), refusal)
	if err := s.write(c, secured, refusal.Messages(s.cfg.Line.Release.Get())...); err == nil {
		_ = s.linger(c) // ignore the error: we don't track whether a refusal arrives
	}
	if !isRefusal {
		return "error"
	}
	return "refused"
}

// write sends each text as a separate TLS record and then closes the sending side of
// the connection. If it returns an error, the peer hasn't received the last text.
func (s *Server) write(c *conn, secured *tls.Conn, texts ...[]byte) error {
	if err := c.setDeadline(time.Now().Add(writeTime)); err != nil {
		return err
	}
	for _, text := range texts {
		if _, err := secured.Write(text); err != nil {
			return err
		}
	}
	wire := secured.NetConn().(*peekedConn)
	wire.answered = wire.sent
	c.answered = time.Now()
	// The agent may already have read the answer and disconnected, so an error here is
	// not a failure.
	err := errors.Join(secured.CloseWrite(), c.net.CloseWrite())
	wire.reset = err != nil && !isTimeout(err)
	return nil
}

// linger discards input until the peer closes the connection. Closing with unread input
// would make the kernel reset the connection, and the answer could be lost. linger
// returns nil on a clean close.
func (s *Server) linger(c *conn) error {
	s.conns.markIdle(c)
	if err := c.setDeadline(time.Now().Add(lingerTime)); err != nil {
		return err
	}
	_, err := io.Copy(io.Discard, io.LimitReader(c.net, lingerBytes))
	return err
}

// arrived waits for the peer to close the connection and reports whether the peer's
// kernel received the answer.
//
// Normally the TCP acknowledgement shows that. But agents close as soon as they have
// read the key, leaving the TLS close alert unread, and their kernel then sends a reset
// instead of an acknowledgement. So a reset also counts as delivery, unless the peer
// had closed its side before the answer was sent.
func (s *Server) arrived(c *conn, wire *peekedConn) bool {
	err := s.linger(c)
	reset := wire.reset || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
	backoff := retry.Policy{First: time.Millisecond, Max: lingerTime}.Start()
	for {
		pause := backoff.Next()
		left, err := unacknowledged(c.net)
		switch {
		case err != nil:
			return false
		case left <= wire.sent-wire.answered:
			return true
		case reset:
			return !wire.ended
		case pause > lingerTime/2 || c.isInterrupted():
			return false
		}
		time.Sleep(pause) // poll, since the kernel has no event for a TCP acknowledgement
	}
}

// noRequest counts a connection that ended without a request, and logs TLS failures.
func (s *Server) noRequest(c *conn, err error) {
	switch {
	case c.isInterrupted(), errors.Is(err, errReported):
	case errors.Is(err, errNothing), errors.Is(err, errInterrupted), isTimeout(err), errors.Is(err, io.EOF),
		errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		s.stats.silent.Add(1)
		s.cfg.Metrics.Inc(refusedTotal, "silent")
		if c.heard.Load() { // log only if the peer sent data, so that port probes aren't logged
			s.report.note(slog.LevelInfo, dropIncomplete, c.peer, "A connection to the enrolment port ended without a request; an agent will try again.")
		}
	default: // a TLS failure; in TLS 1.3, an agent may reject our certificate after the handshake
		s.stats.noTLS.Add(1)
		s.cfg.Metrics.Inc(refusedTotal, "no tls")
		s.report.noTLS(c.peer, err)
		if isAboutClientCertificate(err) {
			s.cfg.Refusals.NoteCertificate(c.peer.Addr(), err)
		}
	}
}
