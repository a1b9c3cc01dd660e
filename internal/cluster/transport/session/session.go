package session

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
	"testudo/internal/platform/runners"
	"testudo/internal/platform/status"
)

var (
	// ErrClosed is returned by every call on a session that has ended.
	ErrClosed = errors.New("session closed")
	// ErrNoHello is returned when the first frame of a connection is not a hello, or
	// does not arrive in time.
	ErrNoHello = errors.New("no hello")
	// ErrSlowPeer ends a session whose peer has stopped reading.
	ErrSlowPeer = errors.New("the peer has stopped reading")
	// ErrLate ends a session whose peer started a frame and did not finish it in time.
	ErrLate = errors.New("frame not finished in time")
)

// Config configures a Session.
type Config struct {
	Key       *wire.Key   // nil if the connection is encrypted already, with TLS
	OtherKeys []*wire.Key // AcceptHello takes one of these in place of Key, if the hello uses it
	// Identity is the peer's verified identity, or nil. A test may set it along with Key.
	Identity *identity.Peer
	Opened   time.Time // when the connection was made; zero means now

	Tokens         *wire.TokenPolicy // replay protection, shared by all connections; if nil, built from Limits.TokenAge
	Limits         Limits
	RequestTimeout time.Duration // default 20 s (docs/internals/wire.md#requests-and-replies)
	Home           confine.Dir   // installation directory, for uploads in queue/cluster; nil refuses uploads
	Log            *slog.Logger
	Metrics        *status.Registry

	Release *wazuhversion.Current // the release that a master announces in its capabilities; may be nil
}

// Session is one connection to a peer. Create it with New, call Establish, and then
// call Run, which reads the connection until it ends.
type Session struct {
	cfg   Config
	conn  net.Conn
	input *input
	dec   *wire.Decoder

	hello Hello // the worker's identity; set on both the master and the worker
	mux   *Mux
	log   *slog.Logger

	ctx    context.Context
	cancel context.CancelCauseFunc
	tasks  tasks

	calls       calls
	queuesOnce  sync.Once
	window      window
	outbox      outbox
	unsent      gauge
	inbox       chan request // received requests; inboxBudget limits their total size
	inboxBudget *semaphore.Weighted
	strings     *Strings
	uploads     uploadStore
	inbound     deliveries
	transfers   outgoingTransfers
	refusals    logging.Refusals
	sealing     sealing

	opened     time.Time
	lastHeard  monotime.Time // when the last complete frame arrived
	peer       atomic.Pointer[Capabilities]
	introduced chan struct{}          // closed when peer is set
	version    atomic.Pointer[string] // the worker's version, if it has changed since the hello
}

// New wraps a connection. Nothing is read before AcceptHello or Run.
func New(conn net.Conn, cfg Config) *Session {
	cfg.Limits = cfg.Limits.withDefaults()
	if cfg.RequestTimeout == 0 {
		cfg.RequestTimeout = 20 * time.Second
	}
	cfg.Log = logging.OrDiscard(cfg.Log)
	if cfg.Tokens == nil {
		cfg.Tokens = wire.NewTokenPolicy(cfg.Limits.TokenAge)
	}
	s := &Session{
		cfg:         cfg,
		conn:        conn,
		opened:      cmp.Or(cfg.Opened, time.Now()),
		log:         cfg.Log,
		introduced:  make(chan struct{}),
		inboxBudget: semaphore.NewWeighted(cfg.Limits.QueueBytes),
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	s.tasks.running = runners.New(s.ctx, maxIdle)
	s.input = &input{s: s}
	s.dec = wire.NewDecoder(s.input, cfg.Key, cfg.Limits.hello())
	s.dec.SetTokenPolicy(cfg.Tokens)
	s.dec.AcceptOtherKeys(cfg.OtherKeys)
	s.calls.init()
	s.sealing.init()
	s.sealing.ready.Store(s.isTLS())
	s.strings = NewStrings(cfg.Limits)
	s.uploads.limits, s.uploads.home = cfg.Limits, cfg.Home
	s.markHeard()
	return s
}

// Establish sets the worker's identity and the command handlers, and raises the limits
// that applied before the hello. Call it once, before Run. mux must not be shared with
// another session.
func (s *Session) Establish(h Hello, mux *Mux, log *slog.Logger) {
	s.hello, s.mux = h, mux
	if log != nil {
		s.log = log
	}
	s.makeQueues()
	s.uploads.dir = uploadDir(h.Name)
	s.unsent.open(s.cfg.Metrics, "unsent "+h.Name)
	s.addBuiltins(mux)
	s.dec.SetLimits(s.cfg.Limits.established())
}

// makeQueues allocates the queues at their first use, so that a connection without a
// hello costs little memory. Sending a request calls it too, because that may happen
// before Establish.
func (s *Session) makeQueues() {
	s.queuesOnce.Do(func() {
		s.window.init(s.cfg.Limits)
		s.outbox, s.inbox = newOutbox(s.cfg.Limits), make(chan request, s.cfg.Limits.Requests)
	})
}

// Name returns the worker's name.
func (s *Session) Name() string { return s.hello.Name }

// Identity returns the peer's verified identity, at either end. ok is false if the peer uses
// the shared key.
func (s *Session) Identity() (peer identity.Peer, ok bool) {
	if s.cfg.Identity == nil {
		return peer, false
	}
	return *s.cfg.Identity, true
}

// PeerIsRestricted reports whether the peer has joined as a plain worker. Its master lets it do
// only a worker's work.
func (s *Session) PeerIsRestricted() bool {
	return s.cfg.Identity != nil && !s.cfg.Identity.Role.Votes()
}

// SetIdentity corrects the peer's identity. Call it before the session is shared.
func (s *Session) SetIdentity(peer *identity.Peer) { s.cfg.Identity = peer }

// Key returns the shared key that the session uses, or nil if it uses TLS.
func (s *Session) Key() *wire.Key { return s.cfg.Key }

func (s *Session) isTLS() bool { return s.cfg.Key == nil && s.cfg.Identity != nil }

// Worker returns the worker's hello, with the version that the worker presents.
func (s *Session) Worker() Hello {
	h := s.hello
	h.Version = cmp.Or(s.ChangedVersion(), h.Version)
	return h
}

// ChangedVersion returns the version from the last SetWorkerVersion, or "". Unlike Worker, it
// may be called before Establish.
func (s *Session) ChangedVersion() string {
	if version := s.version.Load(); version != nil {
		return *version
	}
	return ""
}

// SetWorkerVersion records that a Testudo worker has changed its version since its hello.
func (s *Session) SetWorkerVersion(r wazuhversion.Release) { s.version.Store(new(r.String())) }

// Release returns the release in the worker's hello. It is also the release of a Wazuh
// master, because such a master accepts only workers of its own release.
func (s *Session) Release() wazuhversion.Release {
	r, _ := wazuhversion.Parse(s.hello.Version) // on an error r is zero, which behaves like 4.7.5
	return r
}

// Log returns the session's logger, which tags its lines with the worker's name.
func (s *Session) Log() *slog.Logger { return s.log }

// RemoteAddr returns the peer's address.
func (s *Session) RemoteAddr() net.Addr { return s.conn.RemoteAddr() }

// LocalAddr returns the host part of our own address.
func (s *Session) LocalAddr() string {
	host, _, err := net.SplitHostPort(s.conn.LocalAddr().String())
	if err != nil {
		return s.conn.LocalAddr().String()
	}
	return host
}

// Opened returns when the connection was made.
func (s *Session) Opened() time.Time { return s.opened }

// LastHeard returns when the last complete frame arrived.
func (s *Session) LastHeard() time.Time { return s.lastHeard.Load() }

func (s *Session) markHeard() { s.lastHeard.Store(time.Now()) }

// TokenLead returns how far the peer's clock is ahead of ours, judging by the Fernet
// timestamp of its last frame. It returns 0 if that frame had no timestamp, as with TLS.
func (s *Session) TokenLead() time.Duration { return s.dec.TokenLead() }

// Done returns a channel that is closed when the session starts to shut down.
func (s *Session) Done() <-chan struct{} { return s.ctx.Done() }

// Cause returns why the session ended, or nil if it is still open.
func (s *Session) Cause() error { return context.Cause(s.ctx) }

// Close ends the session, and Run returns soon after. Only the first cause is kept.
func (s *Session) Close(cause error) {
	if cause == nil {
		cause = ErrClosed
	}
	s.cancel(cause)
	// Shut the socket down explicitly: Close alone wouldn't reach the peer if a child
	// process has inherited the socket
	// (docs/internals/wire.md#disconnecting-and-reconnecting).
	if c, ok := s.conn.(interface{ CloseWrite() error }); ok {
		_ = c.CloseWrite()
	}
	_ = s.conn.Close()
}

// Go runs task in a goroutine that the session owns: its context ends with the session,
// and Run waits for it. Go returns false, without running task, once the session has
// shut down.
func (s *Session) Go(task func(ctx context.Context)) bool {
	return s.tasks.begin(func() { task(s.ctx) })
}

// maxIdle is how many idle goroutines a session keeps for later tasks.
const maxIdle = 16

// tasks tracks the goroutines of a session.
type tasks struct {
	mu      sync.Mutex
	over    bool
	running *runners.Pool
}

func (t *tasks) begin(task func()) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.over {
		t.running.Go(task)
	}
	return !t.over
}

// wait refuses new tasks and waits for the running ones. The session's context must
// have ended.
func (t *tasks) wait() {
	t.mu.Lock()
	t.over = true
	t.mu.Unlock()
	t.running.Wait()
}

// Run serves the connection until either end closes it, a frame is invalid or ctx ends.
// It returns the cause, which is io.EOF if the peer closed cleanly. By then all tasks
// have returned and all uploads are deleted.
func (s *Session) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { s.Close(context.Cause(ctx)) })
	defer stop()
	s.cfg.Metrics.Adjust(sessionsOpen, 1)
	defer s.cfg.Metrics.Adjust(sessionsOpen, -1)
	if err := s.uploads.prepare(); err != nil {
		s.log.Error("Error preparing the directory of received files: " + err.Error())
	}
	s.Go(s.write)
	s.Go(s.serve)
	s.Go(s.expire)
	s.Close(s.read())
	s.tasks.wait()
	s.calls.close()
	s.uploads.close()
	s.unsent.close()
	return s.Cause()
}
