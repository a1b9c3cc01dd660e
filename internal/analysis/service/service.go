// Package service analyses events: it takes messages from the input socket and from
// the agents' listener, has the engine decode them and apply the rules, and writes
// alerts and archives.
//
// Messages go to one worker for each processor, all those of an agent to the same
// one and in their order. When the workers are behind, senders wait; no event is
// dropped.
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

	"testudo/internal/analysis/alert"
	"testudo/internal/analysis/database"
	"testudo/internal/analysis/engine"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/output"
	"testudo/internal/analysis/ruleset"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
)

// Config is what a Service needs.
type Config struct {
	Home     string
	Settings *config.Analysis
	Cluster  *alert.Cluster // in alerts; nil where there is none or it is hidden
	NodeName string         // whose agents the database is asked for
	UID, GID int            // owner of sockets and files; -1 leaves ours

	Database   Database         // knows which agents are connected; nil for none
	Labels     output.Labels    // nil: no agent has labels
	Techniques alert.Techniques // nil: alerts show MITRE ids without names
	Modules    Modules          // nil: only log lines are decoded
	Health     *status.Board    // may be nil
	Metrics    *status.Registry // may be nil
	Log        *slog.Logger     // nil discards

	// MemoryBytes bounds the events that each worker remembers for frequency rules.
	MemoryBytes int64
	// Share sends a record for CountSightings to the master, without waiting; nil on a
	// master, and where rules don't count over the cluster. The record is reused.
	Share func(record []byte)
	// CountsCluster makes this node the one that counts the events of all nodes.
	CountsCluster bool

	// Watch sends to changed when files of the ruleset may have changed, until ctx
	// ends. Without it a change is found within 5 seconds.
	Watch func(ctx context.Context, changed chan<- struct{}) error
	// Replacing returns whether files of the ruleset are being replaced together, so
	// that some are new and others still old; nil if that never happens.
	Replacing func() bool

	// ConfFile is ossec.conf, "" if it isn't followed. Reload reads it, for changes
	// of <ruleset> and for new sessions of the test socket; nil for sessions with
	// Settings.
	ConfFile string
	Reload   func() (*config.Analysis, error)
}

// Database answers requests in the language of wazuh-db.
type Database = database.Database

// Modules decode messages that are no log lines: file integrity, rootcheck, SCA,
// inventory, host information, Windows channel, synchronisation, upgrades and
// CIS-CAT. Workers call Decode concurrently, for one agent in the order of its
// messages.
type Modules interface {
	// Decode fills in the decoder and the fields of an event. It returns false if
	// the rules don't see the event.
	Decode(ctx context.Context, e *event.Event) bool
}

// Service is the analysis of a node.
type Service struct {
	c         Config
	log       *slog.Logger
	loader    *loader
	rules     atomic.Pointer[ruleset.Ruleset]
	host      string // full name of this machine
	shortHost string
	started   time.Time

	workers  []*worker
	cluster  clusterCounter
	limit    *limiter
	refusals logging.Recurring

	startFailures, askFailures, stateFailures logging.Recurring

	engine  *engine.Engine
	output  *output.Output
	queue   *unixsock.Datagrams // input socket
	control *unixsock.Listener  // control socket
	tests   *unixsock.Listener  // test socket; nil if it is disabled

	listening atomic.Bool // the three sockets are set
	ready     chan struct{}
	running   atomic.Bool
	behind    status.Stopwatch // of senders that wait for workers, and of workers that wait for log files
}

// Ready returns a channel that is closed when the sockets are there.
func (s *Service) Ready() <-chan struct{} { return s.ready }

// New returns a Service. Run loads the ruleset.
func New(c Config) (*Service, error) {
	s := &Service{c: c, log: c.Log, started: time.Now(), ready: make(chan struct{})}
	if s.log == nil {
		s.log = slog.New(slog.DiscardHandler)
	}
	s.log = s.log.With(logging.Tag("Analysis"))
	var err error
	if s.host, err = os.Hostname(); err != nil {
		return nil, fmt.Errorf("name of this machine: %w", err)
	}
	s.shortHost, _, _ = strings.Cut(s.host, ".")
	options := &c.Settings.Options
	n := max(options.EventThreads, options.RuleThreads)
	if n == 0 {
		n = runtime.GOMAXPROCS(0)
	}
	for range n {
		s.workers = append(s.workers, &worker{
			service: s,
			inbox:   newInbox(&s.behind),
			counter: counter{agents: make(map[string]*agentCounts)},
		})
	}
	s.loader = newLoader(&s.c, s.log)
	s.limit = newLimiter(c.Settings.EPS.Maximum, c.Settings.EPS.Timeframe)
	return s, nil
}

// Submit gives the service a message in the form of the input socket,
// "Q:LOCATION:TEXT". It copies the message. While the analysis is behind it waits;
// it returns an error only when ctx ends or the service stops.
func (s *Service) Submit(ctx context.Context, message []byte) error {
	return s.workerFor(message).inbox.add(ctx, message, time.Now())
}

func (s *Service) workerFor(message []byte) *worker {
	if len(s.workers) == 1 {
		return s.workers[0]
	}
	return s.workers[workerOf(agentOf(message), len(s.workers))]
}

// stopTime is how long the last alerts may take to be written.
const stopTime = 30 * time.Second

// Run analyses events until ctx ends, and then those that have arrived. Stop who
// calls Submit before.
//
// If the ruleset is broken from the start, Run uses the last good one. Without one it
// waits, and events wait with their senders. A changed ruleset comes into force while
// Run runs.
func (s *Service) Run(ctx context.Context) (err error) {
	running, stop := context.WithCancel(ctx)
	var workers, others sync.WaitGroup
	defer others.Wait()
	defer stop()
	others.Go(func() { s.loader.watch(running) })
	rules := s.loader.next(running)
	if rules == nil {
		return nil
	}
	s.rules.Store(rules)
	if !s.waitForFiles(running, rules) {
		return nil
	}
	defer func() { err = errors.Join(err, s.close()) }()

	s.running.Store(true)
	defer s.running.Store(false)
	for _, w := range s.workers {
		w.inbox.open(max(1, s.c.Settings.Options.Queues.Event/len(s.workers)))
		workers.Go(func() { w.run(running) })
	}
	close(s.ready)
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
	err = s.serveQueue(running)
	stop()
	for _, w := range s.workers {
		w.inbox.close()
	}
	workers.Wait()
	others.Wait()
	close(failed)
	for failure := range failed {
		err = errors.Join(err, failure)
	}
	return err
}

// tasks returns what runs beside the workers.
func (s *Service) tasks() []func(context.Context) error {
	tasks := []func(context.Context) error{s.output.Run, s.serveControl, s.writeStates, s.watch, s.watchMemory, s.followRules}
	if s.c.Database != nil {
		tasks = append(tasks, s.forgetAgents)
	}
	if s.limit != nil {
		tasks = append(tasks, s.limit.run)
	}
	if s.c.Settings.RuleTest.Enabled {
		tasks = append(tasks, s.serveTests)
	}
	return tasks
}

// open opens the files that events change.
func (s *Service) open(rules *ruleset.Ruleset) (err error) {
	options := s.engineOptions()
	options.MemoryBytes, options.Share = s.memoryBytes(), s.c.Share
	if s.c.CountsCluster {
		options.Share = s.countOwn
	}
	if s.engine, err = engine.New(rules, options); err != nil {
		return fmt.Errorf("start the rules: %w", err)
	}
	if s.output, err = output.Open(s.outputOptions(), s.engine); err != nil {
		return errors.Join(err, s.engine.Close())
	}
	for _, w := range s.workers {
		w.engine, w.output = s.engine.Worker(), s.output.Worker()
	}
	if err := s.listen(); err != nil {
		return errors.Join(err, s.close())
	}
	if s.c.CountsCluster {
		s.cluster.use(s.engine.Correlator(), s.output.Worker())
	}
	return nil
}

// listen makes the sockets.
func (s *Service) listen() (err error) {
	at := func(name string) string { return filepath.Join(s.c.Home, "queue/sockets", name) }
	defer func() {
		if err != nil {
			err = errors.Join(err, s.closeSockets())
		}
		s.listening.Store(err == nil)
	}()
	if s.queue, err = unixsock.ListenDatagrams(at("queue"), 0o660, s.c.UID, s.c.GID); err != nil {
		return err
	}
	if s.control, err = unixsock.Listen(at("analysis"), 0o660, s.c.UID, s.c.GID); err != nil {
		return err
	}
	if s.c.Settings.RuleTest.Enabled {
		s.tests, err = unixsock.Listen(at("logtest"), 0o660, s.c.UID, s.c.GID)
	}
	return err
}

// Sockets returns the local sockets of the analysis: none until it has a ruleset.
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
	s.cluster.use(nil, nil)
	ctx, cancel := context.WithTimeout(context.Background(), stopTime)
	defer cancel()
	return errors.Join(s.output.Close(ctx), s.engine.Close())
}
