// Package service runs the analysis pipeline, from incoming messages to alerts. It receives
// messages from the queue socket and from the agent listener, passes them through the
// engine, and writes alerts and archives.
//
// Every message first goes into the spool. There is one worker per processor. All messages
// of an agent go to the same worker, in order, and idle workers help one that is behind.
// If the spool is full, senders block; no event is dropped.
package service

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/analysis/input/source"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// Service analyses the events that a node receives.
type Service struct {
	c         Config
	log       *slog.Logger
	loader    *loader
	rules     atomic.Pointer[ruleset.Ruleset]
	ruleMap   atomic.Pointer[rulemap.Map]
	mapping   sync.Mutex                      // held while ruleMap is renewed
	settings  atomic.Pointer[config.Analysis] // Config.Settings, until Use replaces them
	host      string                          // host name of this machine, including any domain
	shortHost string
	started   time.Time
	storeTime time.Duration // time allowed at shutdown for storing events; stopTime, except in tests
	drainTime time.Duration // drainTime, except in tests

	spool     *spool.Spool
	workers   []*worker
	jobs      sync.Pool // pool of *job
	sources   *source.Table
	arrivals  arrivalState
	zones     zoneState
	cluster   clusterCounter
	limit     *limiter
	dropped   *droppedinput.Log
	gaveUpLog logging.Recurring
	gaveUp    atomic.Uint64 // see Statistics.GaveUp

	startFailures, askFailures, stateFailures, diskFailures logging.Recurring

	using   sync.Mutex // held by Use; guards c.Labels, isOpen and the output's renderer
	isOpen  bool       // the engine and the output exist
	engine  *engine.Engine
	memory  *engine.Memory
	output  *output.Output
	queue   *unixsock.Datagrams // receives events
	control *unixsock.Listener  // answers commands such as "getstats" and "getconfig"
	tests   *unixsock.Listener  // logtest socket; nil if it is disabled

	listening      atomic.Bool // set once the three socket fields above are initialised
	ready          chan struct{}
	tried          chan struct{}
	markTried      func()        // closes tried; may be called repeatedly
	resumed        chan struct{} // closed once the workers may take events
	running        atomic.Bool
	isStalled      atomic.Bool
	unwrittenSince atomic.Int64     // during a stall, the Unix time before which all alerts are written
	backlogAge     atomic.Int64     // see Statistics.Backlog
	stuckFor       atomic.Int64     // see watchProgress
	reported       chan struct{}    // wakes watchOutput
	worked         atomic.Int64     // see Worked
	behind         status.Stopwatch // time that senders spend waiting for room in the spool, or workers for log file writes
}

// Ready returns a channel that is closed once the sockets exist.
func (s *Service) Ready() <-chan struct{} { return s.ready }

// Tried returns a channel that is closed once the sockets exist, or Run has found no usable
// ruleset or can't open its files. Run keeps trying in these cases.
func (s *Service) Tried() <-chan struct{} { return s.tried }

// New opens the spool, and returns a Service that takes events at once. Run loads the
// ruleset. The caller must call Close.
func New(c Config) (*Service, error) {
	s := &Service{c: c, log: c.Log, started: time.Now(), storeTime: stopTime, drainTime: drainTime, ready: make(chan struct{}), reported: make(chan struct{}, 1)}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	s.settings.Store(c.Settings)
	s.log = s.log.With(logging.Tag("Analysis"))
	s.dropped = droppedinput.New(s.log, c.Metrics)
	var err error
	if s.host, err = os.Hostname(); err != nil {
		return nil, fmt.Errorf("get the host name: %w", err)
	}
	s.shortHost, _, _ = strings.Cut(s.host, ".")
	options := &c.Settings.Options
	n := max(options.EventThreads, options.RuleThreads)
	if n == 0 {
		n = runtime.GOMAXPROCS(0)
	}
	s.spool, err = spool.Open(spool.Options{
		Home: c.Home, MaxBytes: c.SpoolBytes, Blocked: &s.behind, Losses: c.Losses, Health: c.Health, Log: s.log,
		Workers: n, Sender: senderOf, Worker: func(sender []byte) int { return engine.WorkerOf(sender, n) },
	})
	if err != nil {
		return nil, err
	}
	for i := range n {
		s.workers = append(s.workers, &worker{
			service: s, index: i, limit: min(max(1, options.Queues.Event/n), maxBatch),
			counter: counter{agents: make(map[string]*agentCounts), arrivals: &s.arrivals.table},
		})
	}
	s.sources = source.NewTable(c.NodeName, n)
	s.sources.Agents = c.Agents
	s.loadArrivals()
	s.tried = make(chan struct{})
	s.markTried = sync.OnceFunc(func() { close(s.tried) })
	s.resumed = make(chan struct{})
	if !c.StartsPaused {
		close(s.resumed)
	}
	s.loader = newLoader(&s.c, s.log)
	s.loader.onIdle = s.markTried
	s.limit = newLimiter(c.Settings.EPS.Maximum, c.Settings.EPS.Timeframe)
	return s, nil
}

// Submit stores a message in the queue socket's format, "Q:LOCATION:TEXT", so that it survives
// a crash. It blocks while the spool is full, but tries once even if ctx has ended.
func (s *Service) Submit(ctx context.Context, message []byte) error { return s.spool.Add(ctx, message) }

// Pace blocks while the sender of a message must not be read from; see [spool.Spool.Pace].
func (s *Service) Pace(ctx context.Context, message []byte) error { return s.spool.Pace(ctx, message) }

// IsOverShare reports whether a datagram must be dropped, because its sender floods and has
// used up its share of the spool. A backlog while nothing is analysed isn't a flood.
func (s *Service) IsOverShare(message []byte) bool {
	return !s.IsStalled() && s.spool.IsOverShare(message) && !s.isPaused()
}

// Spool returns the store of the waiting events.
func (s *Service) Spool() *spool.Spool { return s.spool }

// Close closes the spool. It must not be called while Run is running.
func (s *Service) Close() error {
	if n := s.spool.Statistics().Waiting; n > 0 {
		s.log.Warn("Events stay in the spool; the node analyses them after its next start.", slog.Int("events", n))
	}
	s.spool.NoteStop()
	return s.spool.Close()
}
