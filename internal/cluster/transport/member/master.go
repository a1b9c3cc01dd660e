package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"os"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// MasterConfig configures a Master.
type MasterConfig struct {
	NodeName string
	Cluster  string
	Release  *wazuhversion.Current // the master's own release; workers may have any supported release
	Session  session.Config
	Limits   AdmissionLimits

	Identities Identities // nil admits only workers with the shared key
	// Keys, if set, replaces Session.Key. It returns the shared keys that workers may use at
	// the moment, which may be none.
	Keys       func() []*wire.Key
	RefusesKey func() bool // reports whether workers with a shared key get ErrKeyRefused; may be nil

	CheckEvery   time.Duration // period of the keep-alive check; 0 means a minute
	MaxSilence   time.Duration // a worker that is silent for longer is disconnected; 0 means two minutes
	ProbeTimeout time.Duration // when a worker reconnects, how long its old connection has to answer; 0 means 5 s

	// Chooser, if set, replaces Release with a version that can change. Workers may then
	// adopt the master's version, and the master adapts to its workers' versions unless its
	// own is fixed.
	Chooser *wazuhversion.Chooser
	Settle  time.Duration // how long a new master waits for workers before it raises its version; 0 means 30 s
	// Commit, if set, must succeed before the master presents a new version.
	Commit func(context.Context, wazuhversion.Release) error

	Log     *slog.Logger
	Metrics *status.Registry

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

// Master admits workers and keeps the registry of those connected.
type Master struct {
	cfg       MasterConfig
	exchanges []Exchange
	admission admission
	share     *descriptors.Share
	strangers logging.Refusals
	untested  sync.Once // makes warnOfUntested log only once
	members   registry
	history   history
	rise      rise
}

// NewMaster returns a master that runs the given protocols (see [Exchange]) with each
// worker that connects.
func NewMaster(cfg MasterConfig, exchanges ...Exchange) *Master {
	cfg.CheckEvery = orDefault(cfg.CheckEvery, time.Minute)
	cfg.MaxSilence = orDefault(cfg.MaxSilence, 2*time.Minute)
	cfg.ProbeTimeout = orDefault(cfg.ProbeTimeout, 5*time.Second)
	cfg.Log = logging.OrDiscard(cfg.Log)
	shareTokens(&cfg.Session)
	cfg.Settle = orDefault(cfg.Settle, 30*time.Second)
	followers := make(map[string]bool)
	if cfg.Chooser != nil {
		cfg.Release, cfg.Session.Release = cfg.Chooser.Presented, cfg.Chooser.Presented
		for _, name := range cfg.Chooser.Followers() {
			followers[name] = true
		}
	}
	share := cfg.Descriptors.Claim("workers", descriptors.Medium, cfg.Limits.Connections)
	cfg.Limits.Connections = share.Limit()
	return &Master{
		share:     share,
		rise:      rise{followers: followers},
		cfg:       cfg,
		exchanges: exchanges,
		admission: admission{limits: cfg.Limits},
		members:   registry{byName: make(map[string]*member)},
		history:   newHistory(),
	}
}

func orDefault(d, otherwise time.Duration) time.Duration {
	if d <= 0 {
		return otherwise
	}
	return d
}

// shareTokens makes all connections of a node share one cache for detecting replayed
// messages. With a cache per connection, an encrypted message recorded on one
// connection could be replayed on another.
func shareTokens(cfg *session.Config) {
	if cfg.Tokens == nil {
		cfg.Tokens = wire.NewTokenPolicy(cfg.Limits.TokenAge)
	}
}

// Members returns the connected workers, in the order in which they connected.
func (m *Master) Members() []Member { return m.members.list() }

// Serve accepts workers until ctx ends, then closes their sessions and waits
// for them. It returns nil when ctx ended.
func (m *Master) Serve(ctx context.Context, ln net.Listener) error {
	m.cfg.Log.Info("Serving on " + pairOf(ln.Addr()))
	var conns sync.WaitGroup
	defer conns.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = ln.Close() })
	defer stop()
	conns.Go(func() { m.checkKeepAlives(ctx) })
	if m.cfg.Chooser != nil {
		conns.Go(func() { m.followWorkers(ctx) })
	}

	err := admit.Accept(ctx, ln.Accept, func(err error) {
		m.strangers.Log(m.cfg.Log, slog.LevelError, "Error accepting a connection: "+err.Error())
	}, func(conn net.Conn) {
		if visitor := m.admit(conn); visitor != nil {
			conns.Go(func() {
				defer visitor.leave()
				m.serveConn(ctx, conn, visitor)
			})
		}
	})
	if err != nil {
		return fmt.Errorf("accept workers: %w", err)
	}
	return nil
}

// admit applies the admission limits to a new connection. At a limit it evicts the
// oldest connection without a hello; if there is none, it closes the new one and
// returns nil.
func (m *Master) admit(conn net.Conn) *visitor {
	hangUp := func() { _ = conn.Close() }
	for {
		v, limit := m.admission.enter(conn.RemoteAddr(), hangUp)
		if v != nil {
			return v
		}
		if limit == limitConnections {
			m.share.Refused(hostOf(conn.RemoteAddr()))
		}
		evicted := m.admission.evict(conn.RemoteAddr(), limit)
		if evicted == nil {
			m.cfg.Metrics.Inc(refusedTotal, limit)
			m.strangers.Log(m.cfg.Log, slog.LevelWarn, "Connection refused: limit of "+limit+" reached", address(conn))
			hangUp()
			return nil
		}
		m.cfg.Metrics.Inc(refusedTotal, "evicted")
		m.strangers.Log(m.cfg.Log, slog.LevelWarn, "Closed the oldest silent connection: limit of "+limit+" reached", slog.String("address", evicted.key))
	}
}

func address(conn net.Conn) slog.Attr { return slog.String("address", hostOf(conn.RemoteAddr())) }

// serveConn runs the handshake of a connection and, if it succeeds, the session.
func (m *Master) serveConn(ctx context.Context, conn net.Conn, v *visitor) {
	stranger := m.cfg.Log.With(logging.Tag("Worker"))
	defer func() { _ = conn.Close() }()
	stop := context.AfterFunc(ctx, func() { _ = conn.Close() })
	s, err := m.greet(ctx, conn)
	stop()
	var h session.Hello
	if err == nil {
		defer s.Close(nil)
		defer context.AfterFunc(ctx, func() { s.Close(context.Cause(ctx)) })()
		h, err = s.AcceptHello(ctx)
	}
	if !v.protect() || errors.Is(err, errServed) {
		return
	}
	if isClosed(err) {
		// Log only at debug level: load balancers and "testudo doctor" connect and close to
		// check the port.
		stranger.Debug("A connection was closed before it sent a hello.", address(conn))
		return
	}
	if errors.Is(err, session.ErrProbe) {
		stranger.Debug("A worker asked whether this node is an elected master.", address(conn))
		return
	}
	if err != nil && !session.IsHelloFields(err) {
		m.cfg.Metrics.Inc(refusedTotal, "handshake")
		if ctx.Err() == nil {
			m.recordStranger(stranger, conn, err)
		}
		return
	}
	stranger.Info("Connection from " + pairOf(conn.RemoteAddr()))
	var w *member
	if err == nil {
		w, err = m.accept(ctx, h, s)
	}
	if err != nil {
		m.cfg.Metrics.Inc(refusedTotal, "hello")
		m.history.refuse(h, hostOf(conn.RemoteAddr()), err)
		m.strangers.Log(stranger, slog.LevelError, "Internal error processing request 'b'hello'': "+logging.Quote(errcode.From(err).Error()), address(conn), m.refusalHint(h, err))
		s.Refuse(h, err)
		return
	}
	v.known()
	m.history.welcome(w)
	m.takeFirstVersion(ctx, h)
	m.warnOfUntested(h)
	m.serveMember(ctx, w, h)
}

// recordStranger logs and remembers a connection that has sent no readable hello.
func (m *Master) recordStranger(log *slog.Logger, conn net.Conn, err error) {
	var hint slog.Attr
	noKey := session.UnreadableHello(err) == wire.ReasonToken && len(m.keys()) == 0
	if noKey {
		hint = slog.String("hint", "the peer uses a shared key, but this master has none; to admit it, "+NoKeyRemedy)
	}
	m.history.stranger(hostOf(conn.RemoteAddr()), err, noKey)
	m.strangers.Log(log, slog.LevelError, "Error during handshake with incoming connection: "+connectionText(err)+".",
		address(conn), slog.String("detail", logging.Cut(err.Error())), hint)
}

// accept checks a hello, and registers its worker.
func (m *Master) accept(ctx context.Context, h session.Hello, s *session.Session) (*member, error) {
	peer, err := m.authorise(h.Name, s)
	if err != nil {
		return nil, err
	}
	s.SetIdentity(peer)
	if err := m.check(h); err != nil {
		return nil, err
	}
	if m.wasOutdated(h.Name) {
		return nil, errOutdatedWorker
	}
	w, err := m.register(ctx, h, s)
	if err != nil {
		return nil, err
	}
	// Ask again: Disconnect has missed the worker if it was revoked in the meantime.
	if _, err := m.authorise(h.Name, s); err != nil {
		m.members.remove(w)
		return nil, err
	}
	return w, nil
}

// serveMember runs the session of an accepted worker.
func (m *Master) serveMember(ctx context.Context, w *member, h session.Hello) {
	s := w.session
	mux := session.NewMux()
	m.restrict(s, mux)
	mux.HandleControl("echo-c", w.keepAlive)
	w.farewell = offerFarewell(s, mux)
	work := offerAll(m.exchanges, s, mux)
	if m.cfg.Chooser != nil {
		work = append(work, m.offerVersion(s, mux))
	}
	s.Establish(h, mux, m.memberLog(h.Name))
	if err := s.Welcome(h); err != nil {
		s.Close(err) // s.Run below is still needed to clean up the session
	}
	for _, task := range work {
		s.Go(task)
	}
	err := s.Run(ctx)
	if !w.isLeaving.Load() {
		m.history.left(w, err, m.cfg.MaxSilence)
	}
	m.cfg.Metrics.Delete(workerLag, h.Name) // the session's tasks have ended, so RecordLag can't recreate the metric
	m.cfg.Metrics.Delete(workerInStep, h.Name)
	m.members.remove(w)
	switch {
	case errors.Is(err, session.ErrOutdatedPeer):
		m.refuseOutdated(w)
	case isOrderly(err) || ctx.Err() != nil:
		s.Log().Debug("Disconnected " + h.Name + ".")
	default:
		s.Log().Error("Error during connection with '" + h.Name + "': " + connectionText(err) + ".")
	}
	s.Log().Info("Cancelling pending tasks.")
}

func (m *Master) memberLog(name string) *slog.Logger {
	return m.cfg.Log.With(logging.Tag("Worker " + name))
}

// register adds a worker to the registry. If another connection already uses the name,
// register sends it a keep-alive. If that connection answers within ProbeTimeout, the
// new worker is refused; otherwise the old connection is closed
// (docs/internals/wire.md#disconnecting-and-reconnecting).
func (m *Master) register(ctx context.Context, h session.Hello, s *session.Session) (*member, error) {
	w := newMember(h, s)
	for {
		w.isUpgraded = m.history.knewOlder(h)
		old := m.members.add(w)
		if old == nil {
			return w, nil
		}
		if old.alive(ctx, m.cfg.ProbeTimeout) {
			return nil, errcode.New(errcode.DuplicateName, h.Name)
		}
		m.memberLog(h.Name).Warn("The worker has connected again and its old connection does not answer. Disconnecting the old one.")
		old.session.Close(errReplaced)
		m.members.removeWait(ctx, old)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
	}
}

// checkKeepAlives closes the sessions of workers that have fallen silent.
func (m *Master) checkKeepAlives(ctx context.Context) {
	log := m.cfg.Log.With(logging.Task("Keep alive"))
	for {
		log.Debug("Calculating.")
		for _, w := range m.members.all() {
			if silence := time.Since(w.lastHeard()); silence > m.cfg.MaxSilence {
				log.Error("No keep alives have been received from " + w.name + " in the last minute. Disconnecting")
				w.session.Close(errSilent)
			}
		}
		log.Debug("Calculated.")
		if !lifecycle.Sleep(ctx, lifecycle.Aligned(m.cfg.CheckEvery)) {
			return
		}
	}
}

// pairOf formats an address as Wazuh's log does: ('127.0.0.1', 1516).
func pairOf(addr net.Addr) string {
	host, port, err := net.SplitHostPort(addr.String())
	if err != nil {
		return "'" + addr.String() + "'"
	}
	return "('" + host + "', " + port + ")"
}

// dualStack is a listener for IPv4 and IPv6 that reports its address as 0.0.0.0, as
// Wazuh's configuration and log do.
type dualStack struct {
	net.Listener
	addr net.Addr
}

func (l dualStack) Addr() net.Addr { return l.addr }

// Listen opens the master's port, with TCP keep-alives. Unlike in Wazuh, 0.0.0.0 also
// accepts IPv6, because some workers have no IPv4 address.
func Listen(ctx context.Context, address string) (net.Listener, error) {
	lc := net.ListenConfig{KeepAliveConfig: keepAlive, Control: controlSocket}
	ln, err := lc.Listen(ctx, "tcp", address)
	if err != nil {
		if sys, ok := errors.AsType[*os.SyscallError](err); ok {
			return nil, fmt.Errorf("listen on %s: %w", address, sys.Err)
		}
		return nil, err
	}
	at, err := netip.ParseAddrPort(address)
	if tcp, ok := ln.Addr().(*net.TCPAddr); ok && err == nil && at.Addr() == netip.IPv4Unspecified() {
		return dualStack{ln, &net.TCPAddr{IP: net.IPv4zero, Port: tcp.Port}}, nil
	}
	return ln, nil
}
