package wdb

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"runtime/debug"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/ledger"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// Options configures a Server. A field that is zero gets its default.
type Options struct {
	Path string      // path of the socket: HOME/queue/db/wdb
	Mode fs.FileMode // mode of the socket file; default 0660

	Connections  int           // maximum number of open connections; default 1024
	MessageBytes int           // maximum size of a request; raised to at least 65536
	MessageTime  time.Duration // timeout for reading or writing one message; default 10 s
	QueryTime    time.Duration // request timeout; default 30 s; backup and vacuum get 20 times that
	Requests     int           // maximum number of concurrent requests; default 256
	Queries      int           // limit on concurrent "global sql" and "mitre sql" requests; default 3
	AgentQueries int           // limit on concurrent "agent ID sql" requests; default 8
	SQLWrites    bool          // allow "sql" to modify the database
	Mitre        func() string // returns the path of the MITRE database, or "" for none; may be nil
	Tasks        string        // path of the task database, HOME/queue/tasks/tasks.db; "" for none

	// Release decides the replies that differ between Wazuh's releases. It may be nil.
	Release *wazuhversion.Current

	// The settings that the JSON command getconfig reports.
	Backup   config.Backup
	Internal config.DatabaseOptions

	Log     *slog.Logger
	Metrics *status.Registry

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

func (o Options) withDefaults() Options {
	o.Mode = cmp.Or(o.Mode, 0o660)
	o.Connections = cmp.Or(o.Connections, 1024)
	o.MessageBytes = max(o.MessageBytes, requestBytes)
	o.MessageTime = cmp.Or(o.MessageTime, 10*time.Second)
	o.QueryTime = cmp.Or(o.QueryTime, 30*time.Second)
	o.Requests = cmp.Or(o.Requests, 256)
	o.Queries = cmp.Or(o.Queries, 3)
	o.AgentQueries = cmp.Or(o.AgentQueries, 8)
	o.Log = logging.OrDiscard(o.Log)
	return o
}

// Server answers the requests of the database socket.
type Server struct {
	o       Options
	store   *agentdb.Store
	inv     *inventory.Store
	tasks   *taskdb.DB
	actors  map[string]*actor
	agents  *actor // actors["agent"]
	started time.Time
	socket  *unixsock.Server

	requests     *limiter
	queries      *limiter // an additional limit for "global sql" and "mitre sql"
	agentQueries *limiter // an additional limit for "agent ID sql"

	groupsCut    logging.Recurring
	taskFailures logging.Recurring
	dropped      *droppedinput.Log
}

// NewServer returns a server for a node's databases. If inv is nil, requests for the
// database of a single agent fail.
func NewServer(store *agentdb.Store, inv *inventory.Store, o Options) *Server {
	o = o.withDefaults()
	s := &Server{
		o: o, store: store, inv: inv, tasks: taskdb.New(o.Tasks), started: time.Now(), dropped: droppedinput.New(o.Log, o.Metrics),
		requests: newLimiter(o.Requests, o.QueryTime), queries: newLimiter(o.Queries, 0), agentQueries: newLimiter(o.AgentQueries, 0),
	}
	s.socket = unixsock.NewServer(unixsock.LengthPrefix(), unixsock.Limits{
		Message: o.MessageBytes, Reply: replyBytes, Connections: o.Connections,
		Read: o.MessageTime, Write: o.MessageTime, Descriptors: o.Descriptors, Share: descriptors.Medium, Metrics: o.Metrics,
	}, o.Log)
	s.socket.Watch(func(open int) { s.o.Metrics.Set(connectionsOpen, float64(open)) })
	s.actors = s.table()
	s.agents = s.actors["agent"]
	return s
}

// Run creates the socket and serves it until ctx ends and all connections are closed.
func (s *Server) Run(ctx context.Context) error {
	ln, err := s.Listen()
	if err != nil {
		return err
	}
	return s.Serve(ctx, ln)
}

// Listen creates the socket. It returns unixsock.ErrInUse if another process serves it.
func (s *Server) Listen() (*unixsock.Listener, error) {
	ln, err := unixsock.Listen(s.o.Path, s.o.Mode)
	if err != nil {
		return nil, fmt.Errorf("database socket: %w", err)
	}
	return ln, nil
}

// Serve serves a socket from Listen until ctx ends and all connections are closed.
func (s *Server) Serve(ctx context.Context, ln *unixsock.Listener) error {
	if err := s.socket.Serve(ctx, ln, s.handle); err != nil {
		return fmt.Errorf("database socket: %w", err)
	}
	return nil
}

// handle answers one message.
func (s *Server) handle(ctx context.Context, conn *unixsock.Conn, message []byte) []byte {
	if len(message) == 0 {
		conn.Hangup()
		return nil
	}
	started := time.Now()
	text, line := cleanRequest(message)
	r, actorName := s.execute(ctx, text)
	if bytes.HasPrefix(r, []byte("due {")) { // the reply consists of one message per row
		if r = sendLeading(conn, string(r)); r == nil {
			conn.Hangup()
			return nil
		}
	}
	if line && len(r) < replyBytes-1 {
		r = append(r, '\n')
	}
	s.o.Metrics.Inc(requestsTotal, actorName)
	if r.failed() {
		s.o.Metrics.Inc(errorsTotal, actorName)
	}
	s.o.Metrics.Observe(requestSeconds, time.Since(started))
	return r[:min(len(r), replyBytes)]
}

// execute waits until the limit on concurrent requests allows another one, and then
// answers the request.
func (s *Server) execute(ctx context.Context, text string) (r reply, actorName string) {
	leave, err := s.requests.acquire(ctx)
	if err != nil {
		return fail("Too many requests are under way"), "none"
	}
	defer func() {
		leave()
		// Recover, so that a bug fails only this request and not the whole node.
		if v := recover(); v != nil {
			s.o.Log.Error("Internal error while answering a request on the database socket.", "panic", v, "stack", string(debug.Stack()))
			r, actorName = fail("Internal error"), "none"
		}
	}()
	return s.answer(ctx, text)
}

// errorReply returns the reply for an error of the agent database.
func (s *Server) errorReply(err error) reply {
	const what = "Cannot execute Global database query; "
	if q, is := errors.AsType[*agentdb.QueryError](err); is {
		return fail(what + q.Text)
	}
	switch {
	case errors.Is(err, agentdb.ErrClosed):
		return fail("Couldn't open DB global")
	case errors.Is(err, agentdb.ErrWriteRefused):
		return fail(what + "statements that write are refused here (setting agentdb.sql_writes)")
	case errors.Is(err, context.DeadlineExceeded):
		return fail(what + "interrupted after " + s.o.QueryTime.String() + " (setting agentdb.query_time)")
	case errors.Is(err, context.Canceled):
		return fail(what + "interrupted, the node is stopping")
	}
	return fail(what + err.Error())
}

// done returns "ok", or the reply for err.
func (s *Server) done(err error) reply {
	if err != nil {
		return s.errorReply(err)
	}
	return ok()
}

// rows returns the reply with a page of rows, or the reply for err.
func (s *Server) rows(p agentdb.Page, err error) reply {
	if err != nil {
		return s.errorReply(err)
	}
	return page(p)
}

// okOrFail returns "ok" if err is nil. Otherwise it logs err and returns text as the
// error reply.
func (s *Server) okOrFail(err error, text string) reply {
	if errors.Is(err, ledger.ErrDeposed) {
		text = ledger.ErrDeposed.Error() // don't claim a failure: the change may have been committed
	}
	if err != nil {
		s.o.Log.Debug("A request on the database socket failed.", "reply", text, "err", err)
		return fail(text)
	}
	return ok()
}
