// Package logtest is the socket at which people try rules: it shows what the
// ruleset makes of log lines, without alerts and without a trace in the files.
//
// Each session has the ruleset as it is in the files when the session begins, and
// a memory of its own, so that frequency rules can be tried too.
package logtest

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"runtime"
	"time"

	"testudo/internal/analysis/alert"
	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/ruleset"
	"testudo/internal/platform/unixsock"
)

// Config is what a Server needs.
type Config struct {
	Home        string
	Threads     int // requests answered at a time; 0 is one for each processor
	MaxSessions int
	Timeout     time.Duration // silence after which a session ends

	// Settings reads ossec.conf for a new session.
	Settings func() (Settings, error)
	// Position returns the position of the last alert, with which ids end.
	Position func() int64

	Alert  alert.Options  // of the node; sessions have a LogLevel of their own
	Engine engine.Options // of the node; sessions keep nothing in files
	Host   string         // short name of this machine
	Log    *slog.Logger
}

// Settings are what a session takes from ossec.conf.
type Settings struct {
	Ruleset  ruleset.Settings
	LogLevel int // log_alert_level
}

// Server answers at the test socket.
type Server struct {
	c        Config
	free     chan struct{} // holds one element for each request that may run
	sessions sessions
	rulesets rulesets
}

// New returns a server.
func New(c Config) *Server {
	s := &Server{c: c, free: make(chan struct{}, cmp.Or(c.Threads, runtime.GOMAXPROCS(0)))}
	s.sessions.byToken = make(map[string]*session)
	return s
}

// maxReply bounds an answer; the steps of rules_debug and explain are the most of it.
const maxReply = 16 << 20

// Serve answers at the socket until ctx ends, and closes it.
func (s *Server) Serve(ctx context.Context, listener *unixsock.Listener) error {
	ending, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		s.endIdle(ending)
	}()
	defer func() {
		stop()
		<-ended
		s.sessions.endAll()
	}()
	limits := unixsock.DefaultLimits()
	limits.Reply = maxReply
	limits.Message = 16 * maxRequest // so that somebody hears that a request is too long
	server := unixsock.NewServer(unixsock.LengthPrefix(), limits, s.c.Log)
	return server.Serve(ctx, listener, func(ctx context.Context, conn *unixsock.Conn, request []byte) []byte {
		conn.Hangup() // one request a connection
		select {
		case s.free <- struct{}{}:
		case <-ctx.Done():
			return nil
		}
		defer func() { <-s.free }()
		reply, err := s.answer(request)
		if err != nil {
			s.c.Log.Error(fmt.Sprintf("Can't answer at the test socket: %v", err))
		}
		return reply
	})
}

// endIdle ends idle sessions until ctx ends.
func (s *Server) endIdle(ctx context.Context) {
	ticker := time.NewTicker(s.c.Timeout)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case now := <-ticker.C:
			s.sessions.endIdle(now.Add(-s.c.Timeout))
		}
	}
}
