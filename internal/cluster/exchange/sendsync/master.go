package sendsync

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

// MasterConfig configures a Master. A zero field gets the default named in its comment.
type MasterConfig struct {
	Home         string        // base directory of the daemons' sockets
	Parallel     int           // requests that one daemon handles at once; default 4
	Waiting      int           // limit on one worker's open requests to one daemon; default 64
	Failing      int           // limit on error reports that one worker hasn't acknowledged; default 1,024
	AnswerTime   time.Duration // timeout of a request, including time in the queue; default 1 min
	MessageBytes int           // size limit of a request or an answer; default 32 MiB
	Log          *slog.Logger

	// Embedded holds the daemons that run in this process, by name. They are called
	// directly instead of through their sockets, and handle many more requests at once.
	Embedded map[string]Embedded
	// IsOff reports whether an embedded daemon is turned off at present, so that its requests go
	// to its socket. It may be nil.
	IsOff func(daemon string) bool
	// Features lists the protocol features that the embedded daemons provide. The
	// master offers them to Testudo workers.
	Features []string

	// Screens has a Screen for each daemon that restricted workers may ask, by name. Their
	// other requests fail with Refusal.
	Screens map[string]Screen
	Refusal error
}

// Screen returns the message that a daemon gets for a restricted worker's message, or nil if
// that isn't a worker's work. It must return a text that it has encoded or matched whole,
// because the daemon may parse the original differently.
type Screen func(worker string, message []byte) []byte

// Embedded is a daemon that runs in this process. It returns its answer to a worker's
// message, or nil if it has none, and must return when ctx ends. It is called
// concurrently.
type Embedded func(ctx context.Context, worker string, message []byte) []byte

// Limits for daemons that run in this process: the number of requests handled at once,
// the number of one worker's running and waiting requests, and the size of a request in
// bytes. The size limit is the same as on the daemons' sockets.
const (
	embeddedParallel = 256
	embeddedWaiting  = 1024
	embeddedBytes    = 64 << 10
)

// maxDaemonName limits the name of an unknown daemon in errors and logs, in bytes.
const maxDaemonName = 64

// Master forwards the requests of workers to the daemons on the master node. A daemon
// that hangs delays only the requests for that daemon, and one worker's requests don't
// block another's.
type Master struct {
	cfg      MasterConfig
	daemons  map[string]*daemon
	log      *slog.Logger
	refusals logging.Refusals
}

// NewMaster returns the master's end of the exchange.
func NewMaster(cfg MasterConfig) *Master {
	cfg.Parallel, cfg.Waiting = cmp.Or(cfg.Parallel, 4), cmp.Or(cfg.Waiting, 64)
	cfg.AnswerTime, cfg.MessageBytes = cmp.Or(cfg.AnswerTime, time.Minute), cmp.Or(cfg.MessageBytes, 32<<20)
	cfg.Failing = cmp.Or(cfg.Failing, 1024)
	cfg.Log = logging.OrDiscard(cfg.Log)
	m := &Master{cfg: cfg, log: cfg.Log.With(logging.Task("SendSync")), daemons: make(map[string]*daemon)}
	limit := unixsock.Limits{Message: cfg.MessageBytes, Reply: cfg.MessageBytes, Read: cfg.AnswerTime, Write: cfg.AnswerTime}
	for name, path := range daemons() {
		d := &daemon{path: filepath.Join(cfg.Home, path), slots: newSlots(cfg.Parallel), maxOpen: cfg.Waiting, limit: limit}
		if within := cfg.Embedded[name]; within != nil {
			d.embedded, d.slots, d.maxOpen = within, newSlots(embeddedParallel), embeddedWaiting
			d.isOff = func() bool { return cfg.IsOff != nil && cfg.IsOff(name) }
			d.limit.Message = min(limit.Message, embeddedBytes)
		}
		m.daemons[name] = d
	}
	return m
}

// newSlots returns the limiter for a daemon's concurrent requests. One worker can use
// at most half of the slots.
func newSlots(parallel int) *admit.Slots[*workerSession] {
	return admit.NewSlots[*workerSession](admit.SlotsConfig{Total: parallel, PerClient: max(1, parallel/2)})
}

// workerSession holds the master's state for one connected worker.
type workerSession struct {
	m *Master
	s *session.Session

	open    admit.Quota[*daemon]  // running and waiting requests, by daemon
	failing admit.Quota[struct{}] // error reports that the worker hasn't acknowledged
}

// Offer registers the master's commands and features on a new session.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := &workerSession{m: m, s: s}
	mux.Handle(cmdAsk, c.handleAsk)
	for _, feature := range m.cfg.Features {
		mux.Offer(feature)
	}
	return nil
}

// handleAsk handles cmdAsk, whose payload is "CLIENT REQUEST". It acknowledges the
// request at once; a task of the session sends the answer or the error later.
func (c *workerSession) handleAsk(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	name, request, ok := bytes.Cut(payload, []byte{' '})
	if !ok || len(name) > maxName {
		return session.Reply{}, errors.New("client and request expected")
	}
	client := string(name)
	daemon, message, err := parse(request)
	d := c.m.daemons[daemon]
	daemon = strings.Clone(daemon[:min(len(daemon), maxDaemonName)])
	switch {
	case err != nil:
	case d == nil:
		err = errcode.New(errcode.SocketIO, "'"+daemon+"'")
	case len(message) > d.limit.Message:
		err = errcode.New(errcode.SocketIO, d.name()+": message longer than the limit")
	case s.PeerIsRestricted():
		message, err = c.m.screen(daemon, s.Name(), message)
	}
	var leave func()
	if err == nil {
		leave, err = c.enter(d)
	}
	if err != nil {
		return c.failLater(client, daemon, err)
	}
	if !s.Go(func(ctx context.Context) {
		defer leave()
		c.m.log.Debug("Receiving SendSync request (" + daemon + ") from " + s.Name() + " (" + logging.Quote(client) + ")")
		answer, err := c.ask(ctx, d, message)
		if err != nil {
			c.fail(ctx, client, daemon, err)
			return
		}
		c.answer(ctx, client, answer)
	}) {
		leave()
	}
	return session.OK(textQueued), nil
}

func (m *Master) screen(daemon, worker string, message []byte) ([]byte, error) {
	if screen := m.cfg.Screens[daemon]; screen != nil {
		if permitted := screen(worker, message); permitted != nil {
			return permitted, nil
		}
	}
	return nil, cmp.Or[error](m.cfg.Refusal, errcode.New(errcode.NotForWorkers, nil))
}

// failLater acknowledges a request that can't be served, and sends the error to the
// worker in the background. If too many such error messages are still waiting for the
// worker's acknowledgement, it returns errcode.Busy instead.
func (c *workerSession) failLater(client, daemon string, why error) (session.Reply, error) {
	leave, err := c.failing.Take(struct{}{}, 0, func(own, _ admit.Usage) error {
		if own.Requests >= c.m.cfg.Failing {
			return errcode.New(errcode.Busy, nil)
		}
		return nil
	})
	if err != nil {
		return session.Reply{}, err
	}
	if !c.s.Go(func(ctx context.Context) {
		defer leave()
		c.fail(ctx, client, daemon, why)
	}) {
		leave()
	}
	return session.OK(textQueued), nil
}

// enter counts a request to d as open until leave is called. It returns errcode.Busy if the
// worker already has d.maxOpen open requests to d.
func (c *workerSession) enter(d *daemon) (leave func(), err error) {
	return c.open.Take(d, 0, func(own, _ admit.Usage) error {
		if own.Requests >= d.maxOpen {
			return errcode.New(errcode.Busy, d.name())
		}
		return nil
	})
}

// ask waits until the daemon can take another request, sends the message and returns
// the answer, all within AnswerTime.
func (c *workerSession) ask(ctx context.Context, d *daemon, message []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, c.m.cfg.AnswerTime)
	defer cancel()
	release, err := d.slots.Acquire(ctx, c, "")
	if err != nil {
		return nil, d.busy(ctx)
	}
	defer release()
	return d.ask(ctx, c.s.Name(), message)
}

// maxInline is the size of the largest answer that is sent with cmdInline, in bytes.
const maxInline = 64 << 10

// answer sends a daemon's answer to the worker.
func (c *workerSession) answer(ctx context.Context, client string, answer []byte) {
	if len(answer) <= maxInline && c.s.PeerHas(session.FeatureAnswers) {
		payload := append(append(make([]byte, 0, len(client)+1+len(answer)), client...), ' ')
		if _, err := c.s.Request(ctx, cmdInline, append(payload, answer...)); err != nil {
			c.undelivered(client, err)
		}
		return
	}
	id, err := c.s.SendString(ctx, answer)
	if err == nil {
		_, err = c.s.Request(ctx, cmdAnswer, []byte(client+" "+id))
	}
	if err != nil {
		c.undelivered(client, err)
	}
}

// fail logs why a request failed and reports that to the worker.
func (c *workerSession) fail(ctx context.Context, client, daemon string, why error) {
	if ctx.Err() != nil {
		return
	}
	text := errorText(why)
	c.m.refusals.Log(c.m.log, slog.LevelError,
		fmt.Sprintf("Error in SendSync (parameters {'daemon_name': '%.64s'}): %s", logging.Quote(daemon), logging.Quote(text)),
		slog.String("worker", c.s.Name()))
	if _, err := c.s.Request(ctx, cmdError, []byte(client+" "+text)); err != nil {
		c.undelivered(client, err)
	}
}

// undelivered logs that an answer couldn't be sent to the worker.
func (c *workerSession) undelivered(client string, err error) {
	c.m.refusals.Log(c.m.log, slog.LevelError, "Error sending sendsync response to worker: "+logging.Quote(err.Error()),
		slog.String("worker", c.s.Name()), slog.String("client", logging.Cut(client)))
}

// errorText formats an error as Wazuh sends it in this exchange: as plain text, not
// JSON.
func errorText(err error) string {
	if text, ok := errors.AsType[session.PlainError](err); ok {
		return string(text)
	}
	return errcode.From(err).Error()
}
