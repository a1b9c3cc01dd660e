// Package wdbhttp serves the agent database over HTTP on the Unix socket
// queue/sockets/wdb-http.sock. The cluster daemon and the API of Wazuh 4.13 and later use
// this socket (docs/internals/agentdb.md#the-http-socket).
package wdbhttp

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"path"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
	"testudo/internal/platform/wakeup"
)

// Socket is the path of the socket, relative to the home.
const Socket = "queue/sockets/wdb-http.sock"

const (
	listenPause = 5 * time.Second // wait between attempts to create the socket
	requestTime = time.Minute     // time limit for receiving, running and answering one request
	idleTime    = 5 * time.Second
	maxHeader   = 16 << 10
	maxRunning  = 4 // limit on concurrent requests, which hold their body and answer in memory
)

// condition means that the database's HTTP socket can't be created; the node retries
// (docs/internals/agentdb.md#the-http-socket).
var condition = status.Declaration{
	Name:     "database-http",
	Severity: status.Warning,
	Title:    "The agent database has no HTTP socket",
}

// Options configures a Server. A zero limit gets the default named in its comment.
type Options struct {
	Path    string
	Release *wazuhversion.Current // the socket is created only for a release that has it

	Connections int   // default 64
	BodyBytes   int64 // default 256 MiB, the largest upload of a Wazuh worker

	Log    *slog.Logger
	Health *status.Board

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

// Server serves the HTTP socket of one agent database.
type Server struct {
	o        Options
	store    *agentdb.Store
	listener atomic.Pointer[unixsock.Listener]
	conns    admit.Conns[net.Conn]
	share    *descriptors.Share // set by Run
	open     sync.WaitGroup     // counts the open connections
	running  chan struct{}      // semaphore for maxRunning
	failures logging.Refusals
}

// NewServer returns a Server for store.
func NewServer(store *agentdb.Store, o Options) *Server {
	o.Connections, o.BodyBytes = cmp.Or(o.Connections, 64), cmp.Or(o.BodyBytes, 256<<20)
	o.Log = logging.OrDiscard(o.Log)
	return &Server{o: o, store: store, running: make(chan struct{}, maxRunning)}
}

// Sockets returns the server's socket, or nil if Run hasn't created it yet.
func (s *Server) Sockets() []unixsock.Named {
	if ln := s.listener.Load(); ln != nil {
		return []unixsock.Named{ln}
	}
	return nil
}

// Run creates the socket once Options.Release is a release that uses it, and serves it
// until ctx ends.
func (s *Server) Run(ctx context.Context) error {
	ln := s.listen(ctx)
	if ln == nil {
		return nil
	}
	s.listener.Store(ln)
	s.share = s.o.Descriptors.Claim(path.Base(Socket), descriptors.Small, s.o.Connections)
	server := &http.Server{
		Handler: s.routes(), ConnState: s.track, BaseContext: func(net.Listener) context.Context { return ctx },
		ReadHeaderTimeout: idleTime, IdleTimeout: idleTime, ReadTimeout: requestTime, WriteTimeout: requestTime,
		MaxHeaderBytes: maxHeader, ErrorLog: slog.NewLogLogger(s.o.Log.Handler(), slog.LevelDebug),
	}
	stop := context.AfterFunc(ctx, func() { _ = ln.Close() }) // ends Serve
	defer stop()
	err := errors.Join(server.Serve(ln), server.Close())
	s.open.Wait()
	if ctx.Err() != nil {
		return nil
	}
	return fmt.Errorf("database's HTTP socket: %w", err)
}

// listen waits until Options.Release uses the socket and the socket can be created. It
// returns nil if ctx ends first. It never replaces the socket of another process.
func (s *Server) listen(ctx context.Context) *unixsock.Listener {
	var failed logging.Recurring
	for {
		var retry <-chan time.Time
		changed := s.o.Release.Changed()
		if s.o.Release.Get().HasDatabaseHTTP() {
			ln, err := unixsock.Listen(s.o.Path, 0o660)
			if err == nil {
				s.o.Health.Clear(condition)
				failed.Recovered(s.o.Log, "The agent database's HTTP socket has been created.")
				return ln
			}
			detail := fmt.Sprintf("Can't create the agent database's HTTP socket, which Wazuh's API and cluster daemon need: %v.", err)
			remedy := "Stop a wazuh-db that runs in this home, and check the permissions of queue/sockets."
			s.o.Health.Raise(condition, detail, remedy)
			failed.Fail(s.o.Log, slog.LevelWarn, detail+" "+remedy)
			retry = time.After(listenPause)
		}
		if !wakeup.WaitUntil(ctx, changed, retry) {
			return nil
		}
	}
}

// track enforces the limit on connections. At the limit, it closes the connection that has
// been idle longest. If all are busy, it closes the new connection instead.
func (s *Server) track(c net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		s.open.Add(1)
		for !s.conns.Add(c, s.share.Limit()) {
			s.share.Refused(descriptors.Local)
			idle, ok := s.conns.Evict(nil)
			if !ok {
				_ = c.Close()
				return
			}
			_ = idle.Close()
			s.conns.Remove(idle)
		}
	case http.StateActive:
		s.conns.MarkBusy(c)
	case http.StateIdle:
		s.conns.MarkIdle(c)
	case http.StateClosed, http.StateHijacked:
		s.conns.Remove(c)
		s.open.Done()
	}
}
