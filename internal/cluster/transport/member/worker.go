package member

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
)

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Hello   session.Hello
	Master  string // host name or address
	Port    int
	Session session.Config

	Identity *identity.Holder // while it has an identity, the worker uses TLS and no key; may be nil
	Key      func() *wire.Key // if set, replaces Session.Key for each attempt; may return nil

	KeepAlive time.Duration // time between keep-alives; 0 means a minute
	MaxFailed int           // disconnect after this many failed keep-alives in a row; at least 1
	Retry     time.Duration // longest pause before connecting again; 0 means 10 s

	// Chooser, if set, selects the version that the worker sends in Hello. It also learns
	// the master's version.
	Chooser *wazuhversion.Chooser

	// Finder, if set, chooses the address of each attempt.
	Finder Finder

	// Greeted, if set, is called with the result of each hello: nil if the master has accepted it.
	Greeted func(error)

	// Plain disables the Testudo extensions, even with a Testudo master.
	Plain bool

	// Dial, if set, replaces the real network connection. Tests use it.
	Dial func(ctx context.Context, address string) (net.Conn, error)

	Log *slog.Logger
}

// Worker maintains a session with the master.
type Worker struct {
	cfg       WorkerConfig
	exchanges []Exchange
	trouble   logging.Recurring
	problem   status.Tracker
	connected atomic.Int64 // start of the session in Unix nanoseconds; 0 if not connected
	route     atomic.Pointer[Route]
	farewell  atomic.Pointer[farewell] // farewell of the latest session that a master has accepted

	masterLeft time.Time // when the master last closed a session; used only by Run
	renewed    bool      // the last session ended because of Reconnect; used only by Run
	search     search    // changed only by Run, between sessions
}

// NewWorker returns a worker that runs the given protocols (see Exchange) on each
// session with its master.
func NewWorker(cfg WorkerConfig, exchanges ...Exchange) *Worker {
	cfg.KeepAlive = orDefault(cfg.KeepAlive, time.Minute)
	cfg.Retry = orDefault(cfg.Retry, 10*time.Second)
	cfg.MaxFailed = max(cfg.MaxFailed, 1)
	cfg.Log = logging.OrDiscard(cfg.Log)
	shareTokens(&cfg.Session)
	if cfg.Dial == nil {
		cfg.Dial = Dial
	}
	w := &Worker{cfg: cfg, exchanges: exchanges}
	w.route.Store(&Route{Address: w.configuredAddress()})
	return w
}

// Connected returns when the current session began, or the zero time if there is none.
func (w *Worker) Connected() time.Time {
	if at := w.connected.Load(); at != 0 {
		return time.Unix(0, at)
	}
	return time.Time{}
}

// Run connects to the master, and reconnects whenever the session ends, until ctx ends.
//
// The pause between attempts starts at Retry/10 and grows until it is between Retry/3
// and Retry. It is random, so that workers don't all reconnect at once. A session that
// lasts at least Retry resets the pause. With an elected master, the pause starts at
// electedPause, each new term resets it, and it ends early if the Finder has a better route.
func (w *Worker) Run(ctx context.Context) error {
	backoff := w.reconnects(0).Start()
	var lastTerm uint64
	for ctx.Err() == nil {
		if !w.findRoute(ctx) {
			continue
		}
		began := time.Now()
		welcome, moved := w.connectWatched(ctx)
		if term := w.Route().Term; term != lastTerm || welcome && time.Since(began) >= w.cfg.Retry {
			backoff = w.reconnects(term).Start()
			lastTerm = term
		}
		switch {
		case moved:
		case w.renewed:
			w.renewed = false
		case w.search.hurry:
			w.search.hurry = false
			w.wait(ctx, w.cfg.Retry/10)
		default:
			w.wait(ctx, backoff.Next())
		}
	}
	return nil
}

// electedPause caps the initial reconnection delay after a session with an elected master.
// The delay can be short, because the worker connects only to a node that has just answered
// a probe.
const electedPause = 30 * time.Millisecond

// reconnects returns the pauses between attempts in a term, which is 0 with a fixed master.
// Each pause lies within 50 % of its mean.
func (w *Worker) reconnects(term uint64) retry.Policy {
	mean := max(w.cfg.Retry/10, 10*time.Millisecond)
	if term != 0 {
		mean = min(mean, electedPause)
	}
	return retry.Policy{First: mean * 3 / 2, Max: w.cfg.Retry, Factor: 1.5, Jitter: 2.0 / 3}
}

// attempt holds the outcome of one connection to the master. A goroutine of the session
// writes its fields, and they are read after the session has ended.
type attempt struct {
	accepted chan struct{} // closed when the handshake is complete
	welcome  bool          // the master has accepted our hello
	refused  error         // the error of a refused or unanswered hello
	held     bool          // the peer closed the connection after at least heldTime, without an answer

	hello   session.Hello
	master  wazuhversion.Release // the version that the master reported after error 3031; otherwise zero
	hopeful bool                 // after error 3031, the worker has another version to try
}

// isRefused reports whether the master answered the hello with this error.
func (a *attempt) isRefused(code errcode.Code) bool {
	remote, ok := errors.AsType[*session.RemoteError](a.refused)
	return ok && remote.Numbered.Code == code
}

// heldTime distinguishes two reasons for an unanswered hello. A connection closed sooner
// points to a master that can't decrypt the hello. One closed later points to a standby,
// which first waits 3 s for a master.
const heldTime = 2 * time.Second

// connect makes one attempt and returns when its session has ended. It reports whether
// the master accepted the hello.
func (w *Worker) connect(ctx context.Context) (welcome bool) {
	log := w.cfg.Log
	address := w.MasterAddress()
	conn, err := w.cfg.Dial(ctx, address)
	if err != nil {
		w.search = search{} // the master may come back with any version
		if ctx.Err() == nil {
			w.recordDialError(err)
			w.unreachable(dialLine(err, w.cfg.Retry), slog.String("master", address))
		}
		return false
	}
	began := time.Now()
	s, err := w.open(ctx, conn)
	if err != nil {
		_ = conn.Close()
		if ctx.Err() == nil {
			w.failHandshake(err, time.Since(began))
		}
		return false
	}
	mux := session.NewMux()
	mux.HandleControl("echo-m", func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		return session.Reply{Command: "ok-c", Payload: payload}, nil
	})
	work := append(offerAll(w.exchanges, s, mux), func(ctx context.Context) { w.awaitIdentity(ctx, s) })
	w.offerVersion(mux)
	farewell := offerFarewell(s, mux)
	try := &attempt{accepted: make(chan struct{}), hello: w.hello()}
	s.Establish(try.hello, mux, log)
	s.Go(func(ctx context.Context) {
		if err := w.introduce(ctx, s, try); err != nil {
			s.Close(err)
			return
		}
		w.farewell.Store(farewell)
		close(try.accepted)
		w.keepAlive(ctx, s)
	})
	for _, task := range work {
		s.Go(func(ctx context.Context) {
			select {
			case <-try.accepted:
				task(ctx)
			case <-ctx.Done():
			}
		})
	}
	err = s.Run(ctx)
	try.held = !try.welcome && isClosed(err) && time.Since(began) >= heldTime
	w.connected.Store(0)
	switch {
	case try.welcome:
		w.search = search{}
	case try.isRefused(errcode.WrongVersion):
		try.hopeful = w.chooseNext(try)
	case try.isRefused(errcode.InvalidNodeName) && w.cfg.Chooser != nil:
		w.cfg.Chooser.NameRefused(try.hello.Name)
	}
	switch w.renewed = errors.Is(err, errReconnect); {
	case ctx.Err() != nil:
	case w.renewed:
		log.Info("Closed the connection to connect anew: " + err.Error() + ".")
	case errors.Is(err, session.ErrOutdatedPeer):
		w.refuseOutdatedMaster()
		return false
	case s.Key() == nil && !try.welcome && try.refused == nil: // in TLS 1.3, the master checks our certificate after our handshake
		w.failHandshake(err, time.Since(began))
	default:
		w.recordSessionEnd(err, try)
		w.explain(err, try)
	}
	return try.welcome
}

// introduce sends the hello, finds out whether the master is a Testudo node, and adopts the
// master's version.
func (w *Worker) introduce(ctx context.Context, s *session.Session, try *attempt) error {
	err := s.SayHello(ctx, try.hello)
	if w.cfg.Greeted != nil {
		w.cfg.Greeted(err)
	}
	if err != nil {
		if !errors.Is(err, session.ErrClosed) {
			try.refused = err
		}
		if try.isRefused(errcode.WrongVersion) {
			try.master = w.askVersion(ctx, s)
		}
		return fmt.Errorf("hello: %w", err)
	}
	try.welcome = true
	if !w.cfg.Plain {
		if err := s.Introduce(ctx); err != nil {
			return err
		}
	}
	w.connected.Store(time.Now().UnixNano())
	w.problem.Clear()
	w.trouble.Recovered(w.cfg.Log, "Connected to the master again.")
	w.cfg.Log.LogAttrs(ctx, slog.LevelInfo, "Successfully connected to master.", w.Route().attrs()...)
	return w.adoptVersion(ctx, s)
}

// keepAlive sends periodic keep-alives and retries a failed one at once. It closes the
// session after MaxFailed failures in a row.
func (w *Worker) keepAlive(ctx context.Context, s *session.Session) {
	log := w.cfg.Log.With(logging.Task("Keep Alive"))
	failed := 0
	for {
		if failed == 0 {
			lifecycle.Sleep(ctx, w.cfg.KeepAlive)
		}
		if ctx.Err() != nil {
			return
		}
		answer, err := s.RequestControl(ctx, "echo-c", []byte("keepalive"))
		if ctx.Err() != nil {
			return
		}
		if err == nil {
			failed = 0
			log.Info("Successful response from master: " + logging.Quote(string(answer)))
			continue
		}
		failed++
		log.Error("Error sending keep alive: " + logging.Quote(err.Error()))
		if failed >= w.cfg.MaxFailed {
			log.Error("Maximum number of failed keep alives reached. Disconnecting.")
			s.Close(errSilent)
			return
		}
	}
}

// addressLimit is a hint for the operator: one possible cause of an unanswered hello
// (docs/internals/wire.md#limits-of-later-releases).
const addressLimit = "a Wazuh 4.14.7 master accepts only 10 connections from one address"

// explain logs why a session ended, with a hint for the operator.
func (w *Worker) explain(err error, try *attempt) {
	log := w.cfg.Log
	var remote *session.RemoteError
	switch {
	case try.hopeful: // chooseNext has already logged the refusal
	case errors.As(try.refused, &remote):
		text, hint := logging.Quote(remote.Error()), w.hint(remote.Numbered, try)
		if cause, remedy, ok := SplitRefusal(remote.Numbered); ok {
			text, hint = cause, []slog.Attr{slog.String("hint", remedy)}
		}
		w.trouble.Fail(log, slog.LevelError, "Could not connect to master: "+text+".", hint...)
	case try.refused != nil:
		w.trouble.Fail(log, slog.LevelError, "Could not connect to master: "+logging.Quote(errcode.From(try.refused).Error())+".",
			slog.String("hint", "it accepts connections but does not answer hello"))
	case try.held:
		w.trouble.Fail(log, slog.LevelWarn, "The master closed the connection",
			slog.String("hint", "it waited and did not answer hello: it is probably a master-eligible node that can't reach an elected master"))
	case !try.welcome && isClosed(err) && w.Route().Term != 0:
		w.trouble.Fail(log, slog.LevelWarn, "The master closed the connection",
			slog.String("hint", "it did not answer hello: the master is changing, the cluster keys of the two nodes differ, or its limit of connections is reached"))
	case !try.welcome && isClosed(err):
		w.trouble.Fail(log, slog.LevelError, "The master closed the connection",
			slog.String("hint", "it did not answer hello: the cluster keys of the two nodes probably differ, or its limit of connections is reached; "+addressLimit))
	case isClosed(err):
		w.masterLeft = time.Now()
		fallthrough
	case errors.Is(err, errSilent):
		log.Info("The master closed the connection")
	default:
		w.trouble.Fail(log, slog.LevelError, "Connection closed due to an unhandled error: "+connectionText(err))
	}
}

// restartRetries is the time that a master may take to restart, in multiples of
// WorkerConfig.Retry. After that, the worker logs failed connections as errors.
const restartRetries = 3

// unreachable logs a failed attempt to reach the master. While the master may still be
// restarting, it logs at info level instead of as an error.
func (w *Worker) unreachable(line string, detail slog.Attr) {
	// With an elected master, don't log the usual line: it announces a pause, but the next
	// attempt follows at once.
	if w.Route().Term != 0 {
		w.trouble.Fail(w.cfg.Log, slog.LevelInfo, "Can't connect to the elected master; looking for it again.", detail)
		return
	}
	if time.Since(w.masterLeft) < restartRetries*w.cfg.Retry {
		w.cfg.Log.Info(line, detail)
		return
	}
	w.trouble.Fail(w.cfg.Log, slog.LevelError, line, detail)
}

// hint returns advice for a refused hello, as log attributes.
func (w *Worker) hint(f *errcode.Error, try *attempt) []slog.Attr {
	h := try.hello
	switch f.Code {
	case errcode.DuplicateName:
		return []slog.Attr{slog.String("hint", "another live worker is connected under the name "+h.Name+"; give each worker its own node_name")}
	case errcode.SameAsMaster:
		return []slog.Attr{slog.String("hint", "this worker's node_name is the master's own")}
	case errcode.WrongCluster:
		return []slog.Attr{slog.String("hint", "the master has a different cluster name; ours is "+h.Cluster)}
	case errcode.InvalidNodeName:
		return []slog.Attr{slog.String("hint", wazuhversion.DottedName+"; "+wazuhversion.RenameRemedy(h.Name))}
	case errcode.WrongVersion:
		return []slog.Attr{w.versionHint(try)}
	}
	return nil
}
