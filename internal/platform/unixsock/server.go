package unixsock

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/admit"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
)

// Handler returns the reply to one request, or nil to send none. request is valid only
// during the call. ctx ends when the grace period at shutdown is over.
type Handler func(ctx context.Context, conn *Conn, request []byte) (reply []byte)

// Server answers the requests of many clients, each client's in order. Every client has
// its own goroutine, so a slow client delays no other.
type Server struct {
	framing Framing
	limits  Limits
	log     *slog.Logger
	stats   counters
	full    logging.Recurring
	dropped *droppedinput.Log
	socket  string             // the file's name; set by Serve
	conns   admit.Conns[*Conn] // open connections; they count as idle between two messages
}

// Stats holds a server's counters since NewServer.
type Stats struct {
	Open     int64 // connections open now
	Accepted int64 // connections accepted
	Refused  int64 // connections closed at once because too many were open
	Requests int64 // complete messages received
	TooLong  int64 // connections closed for a message longer than the limit
	Cut      int64 // connections that ended within a message
	Slow     int64 // connections closed because reading or writing a message timed out
	Idle     int64 // connections closed by the idle timeout
	Evicted  int64 // idle connections closed to make room for new ones
}

type counters struct {
	accepted, refused, requests, tooLong, cut, slow, idle, evicted atomic.Int64
}

// NewServer returns a server; log may be nil.
func NewServer(framing Framing, limits Limits, log *slog.Logger) *Server {
	log = logging.OrDiscard(log)
	return &Server{framing: framing, limits: limits.withDefaults(), log: log, dropped: droppedinput.New(log, limits.Metrics)}
}

// Watch registers f to receive the number of open connections whenever it changes. Call
// it before Serve. f must not call the server's methods.
func (s *Server) Watch(f func(open int)) { s.conns.OnLen = f }

// Stats returns the current counters.
func (s *Server) Stats() Stats {
	return Stats{
		Open: int64(s.conns.Len()), Accepted: s.stats.accepted.Load(), Refused: s.stats.refused.Load(),
		Requests: s.stats.requests.Load(), TooLong: s.stats.tooLong.Load(), Cut: s.stats.cut.Load(),
		Slow: s.stats.slow.Load(), Idle: s.stats.idle.Load(), Evicted: s.stats.evicted.Load(),
	}
}

// Serve accepts connections from ln until ctx ends or ln fails, and then closes ln.
// Running requests get Limits.Grace to finish. Serve returns when all connections are
// closed. The end of ctx is not an error.
func (s *Server) Serve(ctx context.Context, ln *Listener, handler Handler) error {
	inner, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	stop := context.AfterFunc(ctx, func() { ln.Close() })
	defer stop()
	var clients sync.WaitGroup
	err := s.accept(ctx, ln, func(conn *Conn) {
		clients.Go(func() { s.serve(inner, conn, handler) })
	})
	if ctx.Err() != nil {
		err = nil // the listener was closed on purpose
	}
	closed := ln.Close()
	for _, c := range s.conns.All() {
		c.stop()
	}
	// Close the connections that are still busy after the grace period.
	grace := time.AfterFunc(s.limits.Grace, func() {
		cancel()
		for _, c := range s.conns.All() {
			c.net.Close()
		}
	})
	clients.Wait()
	grace.Stop()
	return errors.Join(err, closed)
}

// accept passes each new connection to the function each, until ctx ends or ln fails.
// It closes connections for which there is no room.
func (s *Server) accept(ctx context.Context, ln *Listener, each func(*Conn)) error {
	var number uint64
	s.socket = filepath.Base(ln.Path())
	share := s.limits.Descriptors.Claim(s.socket, s.limits.Share, s.limits.Connections)
	limit := share.Limit()
	return ln.Each(ctx, s.log, func(nc *net.UnixConn) {
		c := newConn(nc, number+1)
		added := s.conns.Add(c, limit) || s.makeRoom(ln.Path(), share) && s.conns.Add(c, limit)
		if !added {
			nc.Close()
			return
		}
		if s.conns.Len() <= limit/2 { // log recovery only at half the limit, so that warnings and recoveries don't alternate
			s.full.Recovered(s.log, "Accepting connections again.", slog.String("socket", ln.Path()))
		}
		number++
		s.stats.accepted.Add(1)
		each(c)
	})
}

// serve answers one client's requests until the connection ends.
func (s *Server) serve(ctx context.Context, c *Conn, handler Handler) {
	defer func() {
		c.net.Close()
		s.conns.Remove(c)
		close(c.gone)
	}()
	ctx = context.WithValue(ctx, connKey{}, c)
	r := &reader{src: c.net, framing: s.framing, limit: s.limits.Message, keep: s.limits.Keep}
	out, err := newSender(c.net, s.framing, s.limits.Write)
	if err != nil {
		s.count(c, err)
		return
	}
	c.send = func(message []byte) error { return s.send(out, message) }
	for !c.hangup {
		request, err := s.receive(c, r)
		if err != nil {
			s.count(c, err)
			return
		}
		s.stats.requests.Add(1)
		reply := handler(ctx, c, request)
		if reply == nil {
			continue
		}
		if err := s.send(out, reply); err != nil {
			s.count(c, err)
			return
		}
	}
}

// errIdle reports that the idle timeout expired between two messages.
var errIdle = errors.New("idle timeout")

func (s *Server) receive(c *Conn, r *reader) ([]byte, error) {
	began := false
	s.conns.MarkIdle(c)
	defer s.conns.MarkBusy(c)
	if err := c.readWithin(s.limits.Idle); err != nil {
		return nil, err
	}
	request, err := r.next(func() {
		began = true
		s.conns.MarkBusy(c)
		_ = c.readWithin(s.limits.Read) // ignore the error: the next read will fail too
	})
	if err != nil && !began && errors.Is(err, os.ErrDeadlineExceeded) {
		return nil, errIdle
	}
	return request, err
}

func (s *Server) send(out *sender, reply []byte) error {
	if len(reply) > s.limits.Reply {
		return fmt.Errorf("reply: %w: %d bytes, limit %d", ErrTooLong, len(reply), s.limits.Reply)
	}
	return out.send(reply)
}

// count records why a connection ended, in the statistics and the log.
func (s *Server) count(c *Conn, err error) {
	c.mu.Lock()
	stopping := c.stopping
	c.mu.Unlock()
	if stopping {
		return
	}
	var reason droppedinput.Reason
	var what string
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, ErrClosed), errors.Is(err, net.ErrClosed),
		errors.Is(err, syscall.EPIPE), errors.Is(err, syscall.ECONNRESET):
		return
	case errors.Is(err, errIdle):
		s.stats.idle.Add(1)
		return
	case errors.Is(err, ErrTooLong):
		s.stats.tooLong.Add(1)
		reason, what = dropTooLong, "Closed a local connection: message too long."
	case errors.Is(err, ErrCut):
		s.stats.cut.Add(1)
		reason, what = dropIncomplete, "A local connection ended within a message."
	case errors.Is(err, os.ErrDeadlineExceeded):
		s.stats.slow.Add(1)
		reason, what = dropTooSlow, "Closed a local connection: too slow."
	default:
		reason, what = dropFailed, "A local connection failed."
	}
	who, _ := c.Peer() // zero if the system doesn't report credentials
	s.dropped.Note(slog.LevelWarn, reason, fmt.Sprintf("user %d at %s", who.UID, s.socket), what, slog.Int("pid", int(who.PID)), slog.Any("err", err))
}
