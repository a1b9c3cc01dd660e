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
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/coverage/rulemap"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/input/source"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// Config configures a Service.
type Config struct {
	Home     string
	Settings *config.Analysis
	Cluster  *alert.Cluster // shown in alerts; nil if there is no cluster or it is hidden
	NodeName string         // used to ask the database for this node's agents

	Database   Database         // for looking up connected agents; may be nil
	Agents     func() int       // returns the number of enrolled agents; may be nil
	Labels     output.Labels    // source of agent labels; if nil, no agent has any
	Techniques alert.Techniques // MITRE technique names; if nil, alerts show only the ids
	Health     *status.Board    // may be nil
	Metrics    *status.Registry // may be nil
	Log        *slog.Logger     // nil disables logging

	// Modules creates a decoder for the messages that aren't log lines; each worker gets
	// its own (see forker). If Modules is nil, these messages are only archived.
	Modules func() module.Decoder
	// BeforeDiff is engine.Options.BeforeDiff.
	BeforeDiff func(agentID string)

	// Responses sends active responses. The service passes it each new version of
	// ossec.conf. It may be nil.
	Responses *response.Responder

	// SpoolBytes limits the disk space for waiting events.
	SpoolBytes int64
	// SizeLimit returns retention.max_size. It may be nil.
	SizeLimit func() config.SizeLimit
	// Index gets the rows and words of the records that the workers render. It may be nil.
	Index *alertindex.Indexer
	// StartsPaused leaves all events in the spool until Resume is called.
	StartsPaused bool
	// Stalled is called with true when alerts can no longer be written, and with false when
	// they can again. It may be nil.
	Stalled func(isStalled bool)

	// MemoryBytes limits the memory that each worker uses to remember events for
	// frequency rules.
	MemoryBytes int64
	// Share sends a record of an event to the master, which passes it to
	// [Service.CountForwarded] for the cluster-wide frequency rules. Share must not
	// block or retain the record. It is nil if cluster-wide counting is off.
	Share func(record []byte)
	// IsShared reports whether the master counts what it gets from Share. It may be nil.
	IsShared func() bool
	// CountsCluster lets this node count the events of all nodes for cluster-wide rules.
	// On the master, Share passes the node's own events to CountForwarded.
	CountsCluster bool
	// Logins, if set, sends a worker's logins to the master's [Service.CountLogins].
	Logins engine.LoginSender
	// EventTime lets late lines count by their own times.
	EventTime bool

	// Watch sends on the given channel whenever the ruleset files may have changed,
	// until ctx ends. If Watch is nil, changes are found by polling within 5 seconds.
	Watch func(ctx context.Context, changed chan<- struct{}) error
	// Notifier spares the polling of unchanged ruleset files. It may be nil.
	Notifier *filewatch.Notifier
	// Replacing reports whether several ruleset files are in the middle of being
	// replaced, so that some are new and others still old. It may be nil.
	Replacing func() bool
	// Held returns an error while the ruleset files must not be loaded. It may be nil.
	Held func() error

	// ConfFile is the path of ossec.conf, or "" to ignore changes to that file. Reload
	// reads the file again; it is called after each change and for each new logtest
	// session. If Reload is nil, sessions use Settings.
	ConfFile string
	Reload   func() (*config.Analysis, error)
	// Extra lists further files whose change reloads the ruleset, so that Loaded can read
	// them again and alerts are rendered anew.
	Extra []string
	// Loaded is called with each ruleset before it comes into use, one call at a time. It may be nil.
	Loaded func(*ruleset.Ruleset)

	Descriptors *descriptors.Budget // may lower the limit of connections; may be nil
}

// Database answers requests in the wazuh-db protocol.
type Database = agentlabels.Database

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
		Home: c.Home, MaxBytes: c.SpoolBytes, Blocked: &s.behind, Health: c.Health, Log: s.log,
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

const (
	// drainTime is how long the workers go on with their backlog when the service stops.
	drainTime = 3 * time.Second
	// stopTime is the timeout at shutdown for the database requests of the last events.
	stopTime = 30 * time.Second
)

// Run analyses events until ctx ends. It then goes on for up to drainTime, and leaves the
// remaining events in the spool. Stop the callers of Submit before cancelling ctx.
//
// If the ruleset is broken at the start, Run uses the last good one. If there is none,
// it waits for a fix, and events wait meanwhile. Changes to the ruleset take effect
// without a restart.
func (s *Service) Run(ctx context.Context) (err error) {
	running, stop := context.WithCancel(ctx)
	var workers, others sync.WaitGroup
	defer others.Wait()
	defer stop()
	defer s.loader.files.Close()
	others.Go(func() { s.loader.watch(running) })
	others.Go(func() { s.maintain(running) })
	rules := s.loader.next(running)
	if rules == nil {
		return nil
	}
	s.setRules(rules)
	if !s.waitForFiles(running, rules) {
		return nil
	}
	defer func() {
		s.using.Lock()
		defer s.using.Unlock()
		s.isOpen, err = false, errors.Join(err, s.close())
	}()

	if n := s.spool.Statistics().Waiting; n > 0 {
		s.log.Info("Analysing the events that wait in the spool.", slog.Int("events", n))
	}
	s.running.Store(true)
	defer s.running.Store(false)
	storing, stopStoring := context.WithCancel(context.WithoutCancel(ctx))
	defer stopStoring()
	analysing, stopAnalysing := context.WithCancel(storing)
	defer stopAnalysing()
	fed, stopFeeding := context.WithCancel(analysing)
	defer stopFeeding()
	context.AfterFunc(running, func() {
		time.AfterFunc(s.drainTime, stopAnalysing)
		time.AfterFunc(s.storeTime, stopStoring)
	})
	context.AfterFunc(analysing, s.output.Writer().Interrupt)
	for _, w := range s.workers {
		w.fed, w.analysing, w.storing = fed, analysing, storing
		workers.Go(w.run)
	}
	close(s.ready)
	s.markTried()
	tasks := s.tasks()
	failed := make(chan error, len(tasks))
	for _, task := range tasks {
		others.Go(func() {
			if err := task(running); err != nil {
				failed <- err
				stop()
			}
		})
	}
	s.log.Info(fmt.Sprintf("Total rules enabled: '%d'", rules.Rules.Nodes))
	s.log.Info(fmt.Sprintf("Started (pid: %d).", os.Getpid()))
	err = s.serveQueue(running, analysing)
	stop()
	stopFeeding()
	if s.IsStalled() {
		stopAnalysing()
	}
	workers.Wait()
	others.Wait()
	s.saveChangedZones()
	s.saveArrivals()
	close(failed)
	for failure := range failed {
		err = errors.Join(err, failure)
	}
	return err
}

// tasks returns the background tasks that run alongside the workers.
func (s *Service) tasks() []func(context.Context) error {
	tasks := []func(context.Context) error{
		s.output.Run, s.serveControl, s.writeStates, s.watch, s.watchMemory, s.watchOutput, s.watchFloods,
		s.watchProgress, s.compactMemory, s.followRules, s.keepArrivals,
	}
	if s.c.Database != nil {
		tasks = append(tasks, s.forgetAgents)
	}
	if s.c.EventTime {
		tasks = append(tasks, s.keepZones)
	}
	if s.limit != nil {
		tasks = append(tasks, s.limit.run)
	}
	if s.c.Settings.RuleTest.Enabled {
		tasks = append(tasks, s.serveTests)
	}
	return tasks
}

// open creates the engine and opens the output files and the sockets.
func (s *Service) open(rules *ruleset.Ruleset) (err error) {
	s.using.Lock()
	defer s.using.Unlock()
	options := s.engineOptions()
	options.MemoryBytes, options.Share, options.IsShared = s.memoryBytes(), s.c.Share, s.c.IsShared
	options.Logins = s.c.Logins
	if s.c.Responses != nil {
		options.Responds = s.c.Responses.Selects
	}
	if s.c.EventTime {
		options.Zones = s.loadZones()
	}
	options.IsAlert = func(r *event.Rule) bool { return s.output.Renderer().IsAlert(r) }
	if err := s.spool.Recover(); err != nil {
		return err
	}
	if s.engine, err = engine.New(rules, options); err != nil {
		return fmt.Errorf("start the rules: %w", err)
	}
	correlator, err := s.restoreMemory()
	if err != nil {
		return errors.Join(err, s.engine.Close())
	}
	if s.output, err = output.Open(s.outputOptions(s.settings.Load(), s.c.Labels), s.engine); err != nil {
		return errors.Join(err, s.engine.Close())
	}
	s.noteArchives(s.settings.Load())
	for _, w := range s.workers {
		w.output = s.output.Worker()
		if s.c.Modules != nil {
			w.modules = s.c.Modules()
		}
	}
	if err := s.listen(); err != nil {
		return errors.Join(err, s.close())
	}
	s.cluster.use(correlator, s.output.Worker())
	s.isOpen = true
	return nil
}

// listen creates the sockets.
func (s *Service) listen() (err error) {
	at := func(name string) string { return filepath.Join(s.c.Home, layout.SocketDir, name) }
	defer func() {
		if err != nil {
			err = errors.Join(err, s.closeSockets())
		}
		s.listening.Store(err == nil)
	}()
	if s.queue, err = unixsock.ListenDatagrams(at("queue"), 0o660); err != nil {
		return err
	}
	if s.control, err = unixsock.Listen(at("analysis"), 0o660); err != nil {
		return err
	}
	if s.c.Settings.RuleTest.Enabled {
		s.tests, err = unixsock.Listen(at("logtest"), 0o660)
	}
	return err
}

// Sockets returns the local sockets of the analysis. There are none until a ruleset has
// been loaded.
func (s *Service) Sockets() []unixsock.Named {
	if !s.listening.Load() {
		return nil
	}
	sockets := []unixsock.Named{s.queue, s.control}
	if s.tests != nil {
		sockets = append(sockets, s.tests)
	}
	return sockets
}

func (s *Service) closeSockets() (err error) {
	if s.queue != nil {
		err = s.queue.Close()
	}
	if s.control != nil {
		err = errors.Join(err, s.control.Close())
	}
	if s.tests != nil {
		err = errors.Join(err, s.tests.Close())
	}
	return err
}

func (s *Service) close() error {
	s.output.Writer().Interrupt()
	s.cluster.use(nil, nil)
	return errors.Join(s.output.Close(), s.engine.Close())
}
