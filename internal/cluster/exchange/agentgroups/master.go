package agentgroups

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// MasterConfig configures a Master.
type MasterConfig struct {
	StartDelay time.Duration // delay before the first periodic message (agent_group_start_delay)
	Interval   time.Duration // time between messages (sync_agent_groups); 0 means 10 s
	// Early enables extra messages between the periodic ones. They go to Testudo
	// workers as soon as groups change, but no sooner than Early after the previous
	// message. 0 disables them.
	Early time.Duration
	// Patience is how long a worker may take to store one message; 0 means 2 minutes.
	Patience time.Duration
	// TookOver says that another node was the master before. This node doesn't know what
	// that one sent, so every worker gets all groups when it first connects.
	TookOver bool

	Log *slog.Logger
}

const (
	// maxFailures is how many messages in a row a worker may fail to store before the
	// master stops waiting for it. The worker later notices the missed changes, because
	// its checksum differs from the master's.
	maxFailures = 3
	// maxAway is how many disconnected workers the master remembers.
	maxAway = 1024
	// maxOpen is how many unconfirmed messages the master tracks. Dropping one loses
	// nothing, because later messages repeat its changes.
	maxOpen = 16
)

// Master sends the agents' group assignments from the master to the workers.
type Master struct {
	cfg      MasterConfig
	src      Source
	stream   StreamSource // src, if it implements StreamSource; otherwise nil
	batches  batchCache
	progress chan struct{} // signalled when a worker confirms, fails or disconnects
	full     fullCache
	source   logging.Recurring
	unmarked logging.Recurring

	mu          sync.Mutex
	workers     map[*workerLink]struct{} // connected workers that get Wazuh's messages
	subscribers map[*workerLink]struct{} // connected workers that get batches
	number      uint64                   // number of the last message
	lastChange  uint64                   // number of the last message with changes
	settled     uint64                   // number of the newest confirmed message
	away        map[string]uint64        // for each disconnected worker, the newest message it had stored
	open        []unconfirmed            // messages not yet stored by all workers, oldest first
}

// message holds the master's pending changes at one moment. All workers get the same
// message.
type message struct {
	number       uint64
	changes      *assignments      // the changed assignments and the checksum
	checksumOnly *assignments      // the message without its changes; nil if it has no checksum
	digest       [sha256.Size]byte // hash of the changes; zero if there are none
}

// unconfirmed is a message that some workers have not stored yet. Until all have, the
// agents in it stay pending, so later messages include them again with their current
// groups.
type unconfirmed struct {
	number  uint64
	workers []*workerLink
	confirm func(context.Context) error
}

// NewMaster returns a Master that reads the groups from src.
func NewMaster(cfg MasterConfig, src Source) *Master {
	cfg.Interval = cmp.Or(cfg.Interval, 10*time.Second)
	cfg.Patience = cmp.Or(cfg.Patience, 2*time.Minute)
	cfg.Log = logging.OrDiscard(cfg.Log)
	stream, _ := src.(StreamSource)
	return &Master{
		cfg: cfg, src: src, stream: stream, progress: make(chan struct{}, 1),
		workers: make(map[*workerLink]struct{}), subscribers: make(map[*workerLink]struct{}), away: make(map[string]uint64),
	}
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := newWorkerLink(m, s)
	mux.Handle(cmdChangesDone, c.changesOutbox.HandleDone)
	mux.Handle(cmdChangesFailed, c.changesOutbox.HandleFailed)
	mux.Handle(cmdFullDone, c.fullOutbox.HandleDone)
	mux.Handle(cmdFullFailed, c.fullOutbox.HandleFailed)
	mux.Handle(cmdAsk, c.handleAsk)
	if m.stream == nil {
		return c.run
	}
	unsubscribed, subscribe := context.WithCancel(context.Background())
	mux.Offer(feature)
	mux.Handle(cmdSubscribe, func(context.Context, *session.Session, []byte) (session.Reply, error) {
		subscribe()
		return session.OK("Thanks"), nil
	})
	return func(ctx context.Context) { c.serve(ctx, unsubscribed) }
}

// WorkerStatus is the state of the group synchronisation with one worker, as the master
// sees it.
type WorkerStatus struct {
	Changes Status         // the last message with changed groups
	Full    Status         // the last full sync, which sends the groups of all agents
	Problem status.Problem // the worker's failures to store a message completely
}

// Status returns the state of the group synchronisation with a worker, or false if the
// worker isn't connected.
func (m *Master) Status(worker string) (WorkerStatus, bool) {
	c := m.find(worker)
	if c == nil {
		return WorkerStatus{}, false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return WorkerStatus{Changes: c.last, Full: c.full, Problem: c.problem.Problem()}, true
}

func (m *Master) find(worker string) *workerLink {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, links := range []map[*workerLink]struct{}{m.subscribers, m.workers} {
		for c := range links {
			if c.s.Name() == worker {
				return c
			}
		}
	}
	return nil
}

// arrived registers a worker that has connected. If the worker missed changes while it
// was disconnected, it gets a full sync: the groups of all agents. Comparing checksums
// is not enough, because that takes several messages to detect missed changes, and
// doesn't detect all of them.
//
// When a worker connects to this process for the first time, it isn't known what it
// missed. A Testudo worker then gets a full sync; a Wazuh 4.7.5 worker is left to
// compare checksums, except after a takeover.
func (m *Master) arrived(c *workerLink) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.workers[c] = struct{}{}
	had, known := m.away[c.s.Name()]
	c.setHistory(known, had < m.settled || !known && m.cfg.TookOver)
	delete(m.away, c.s.Name())
	// The new worker must confirm the open messages too. It gets their changes with the
	// next message.
	for i := range m.open {
		m.open[i].workers = append(slices.Clip(m.open[i].workers), c)
	}
}

func (m *Master) left(c *workerLink) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.workers, c)
	// Evict at random: most workers in a full table have left for good. An evicted worker that returns
	// counts as new.
	for name := range m.away {
		if len(m.away) < maxAway {
			break
		}
		delete(m.away, name)
	}
	m.away[c.s.Name()] = c.newest()
	wakeup.Notify(m.progress)
}

// settledAfter reports whether a message later than number has been confirmed.
func (m *Master) settledAfter(number uint64) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.settled > number
}

func (m *Master) connected() []*workerLink {
	m.mu.Lock()
	defer m.mu.Unlock()
	list := make([]*workerLink, 0, len(m.workers))
	for c := range m.workers {
		list = append(list, c)
	}
	return list
}

// Run sends the pending changes every interval, and soon after a change, until ctx
// ends.
func (m *Master) Run(ctx context.Context) error {
	log := m.cfg.Log.With(logging.Task(taskLocal))
	log.Info(fmt.Sprintf("Sleeping %ds before starting the agent-groups task, waiting for the workers connection.", int(m.cfg.StartDelay.Seconds())))
	if m.stream != nil {
		var announcer sync.WaitGroup
		defer announcer.Wait()
		announcer.Go(func() { m.announce(ctx) })
	}
	var changed <-chan struct{}
	if src, ok := m.src.(Changer); ok && m.cfg.Early > 0 {
		changed = src.GroupsChanged()
	}
	turn, early := time.NewTimer(m.cfg.StartDelay), time.NewTimer(time.Hour)
	defer turn.Stop()
	defer early.Stop()
	early.Stop()
	// last is the time of the last message. due is true while the timer "early" runs.
	last, due := time.Now(), false
	var late lateRound
	for {
		select {
		case <-turn.C:
			m.full.forget()
			late.record(m.round(ctx, log, false), false)
			turn.Reset(lifecycle.Aligned(m.cfg.Interval))
			last = time.Now()
		case <-changed:
			if !due {
				due = true
				early.Reset(max(m.cfg.Early-time.Since(last), m.cfg.Early/10))
			}
		case <-early.C:
			due = false
			late.record(m.round(ctx, log, true), true)
			last = time.Now()
		case <-m.progress:
			m.confirm(ctx, log)
			if late.waits {
				late.record(m.round(ctx, log, late.early), late.early)
			}
		case <-ctx.Done():
			return nil
		}
	}
}

// lateRound remembers that sending a message (Master.round) was postponed because all
// workers were busy. Run tries again when a worker makes progress.
type lateRound struct {
	waits bool
	early bool // only extra messages (see MasterConfig.Early) were postponed, no periodic one
}

// record notes whether a call of Master.round was done or postponed. early is true if
// the call was for an extra message.
func (l *lateRound) record(done, early bool) {
	switch {
	case !done:
		l.waits, l.early = true, early && (l.early || !l.waits)
	// Keep waiting: the postponed periodic message is still due, because an extra message
	// skips 4.7.5 workers.
	case early && !l.early:
	default:
		l.waits = false
	}
}

// round builds a message and offers it to the workers, or only to the Testudo workers
// if early is set. If all workers are busy it returns false and builds nothing: a
// message can be large, and a newer one would replace it anyway.
func (m *Master) round(ctx context.Context, log *slog.Logger, early bool) (done bool) {
	m.confirm(ctx, log)
	workers := m.connected()
	if len(workers) == 0 && len(m.subscribed()) > 0 {
		m.markSent(ctx, log)
		return true
	}
	if early && !slices.ContainsFunc(workers, (*workerLink).isTestudo) {
		return true
	}
	if len(workers) > 0 && !slices.ContainsFunc(workers, (*workerLink).isFree) {
		return false
	}
	log.Info("Starting.")
	if len(workers) == 0 {
		log.Info("No clients connected. Skipping.")
		return true
	}
	began := time.Now()
	list, confirm, err := m.src.PendingGroups(ctx)
	if ctx.Err() != nil {
		return true
	}
	if err != nil {
		m.source.Fail(log, slog.LevelError, "Could not obtain data from wazuh-db: "+logging.Quote(err.Error()))
	} else {
		m.source.Recovered(log, "The agent database can be read again.")
		list = slices.DeleteFunc(list, isEmptyChunk)
		log.Debug(fmt.Sprintf("Obtained %d chunks of data in %.3fs.", len(list), time.Since(began).Seconds()))
	}
	if len(list) > 0 {
		msg := m.message(list, confirm, workers)
		for _, c := range workers {
			if !early || c.isTestudo() {
				c.offer(msg)
			}
		}
	}
	log.Info(fmt.Sprintf("Finished in %.3fs.", time.Since(began).Seconds()))
	return true
}

// isEmptyChunk reports whether a chunk has neither agents nor a checksum.
func isEmptyChunk(chunk []byte) bool {
	return string(chunk) == "[]" || string(chunk) == `[{"data":[]}]`
}

// noAgents is the start of a chunk without agents.
const noAgents = `[{"data":[]`

// message builds the next message for the workers. If it has changes, it is added to
// m.open until the workers have stored it.
func (m *Master) message(list [][]byte, confirm func(context.Context) error, workers []*workerLink) *message {
	msg := &message{changes: newAssignments(list)}
	last, err := chunks.ParseGroups(bytes.Clone(list[len(list)-1]))
	if err == nil && last.HasHash {
		msg.checksumOnly = newAssignments([][]byte{chunkOf(nil, last)})
		list = slices.Clone(list)
		list[len(list)-1] = last.Data
	}
	changes := slices.ContainsFunc(list, func(c []byte) bool { return !bytes.HasPrefix(c, []byte(noAgents)) && string(c) != "[]" })
	if changes {
		h := sha256.New()
		for _, c := range list {
			h.Write(c)
			h.Write([]byte{0})
		}
		h.Sum(msg.digest[:0])
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.number++
	msg.number = m.number
	if changes {
		m.lastChange = msg.number
		m.open = append(m.open, unconfirmed{msg.number, workers, confirm})
		if len(m.open) > maxOpen { // drop the second oldest: the oldest will be confirmed first
			m.open = slices.Delete(m.open, 1, 2)
		}
	}
	return msg
}

// confirm finds the newest message that all recipients have stored, and marks its
// changes as sent in the database. Earlier messages count as confirmed too.
func (m *Master) confirm(ctx context.Context, log *slog.Logger) {
	m.mu.Lock()
	var done *unconfirmed
	for i := len(m.open) - 1; i >= 0 && done == nil; i-- {
		if m.reachedLocked(m.open[i]) {
			found := m.open[i]
			done, m.settled = &found, found.number
			m.open = slices.Delete(m.open, 0, i+1)
		}
	}
	m.mu.Unlock()
	if done == nil {
		return
	}
	m.noteMarking(ctx, log, done.confirm(ctx))
}

// noteMarking logs the result of marking groups as sent.
func (m *Master) noteMarking(ctx context.Context, log *slog.Logger, err error) {
	if err != nil {
		if ctx.Err() == nil { // the changes stay pending and are sent again
			m.unmarked.Fail(log, slog.LevelError, "Can't mark the groups as sent to the workers; they will be sent again: "+logging.Quote(err.Error()))
		}
		return
	}
	m.unmarked.Recovered(log, "Groups can be marked as sent again.")
}

// reachedLocked reports whether all recipients of a message have stored it. It ignores
// workers that have disconnected or keep failing, which catch up later with a full
// sync. At least one worker must have stored the message.
func (m *Master) reachedLocked(u unconfirmed) bool {
	reached := false
	for _, c := range u.workers {
		has, behind := c.confirmed(u.number)
		if _, connected := m.workers[c]; connected && !has && !behind {
			return false
		}
		reached = reached || has
	}
	return reached
}
