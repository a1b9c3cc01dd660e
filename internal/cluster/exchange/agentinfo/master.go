package agentinfo

import (
	"cmp"
	"context"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// MasterConfig configures a Master.
type MasterConfig struct {
	Timeout time.Duration // time limit for storing one upload (timeout_agent_info); 0 means 40 s

	// Writing is how many uploads from workers are stored at once; 0 means 2. The
	// database has one writer, so a higher number only uses more memory.
	Writing int
	// Bytes bounds the total size of all workers' queued uploads. Above it, no worker
	// gets permission to send. 0 means 256 MiB.
	Bytes int64
}

const (
	// overlap is how many uploads a Testudo worker may have in flight: it sends the
	// second while the master stores the first.
	overlap = 2
	// maxStrings is how many uploads (Wazuh calls them "strings") of one worker may be
	// queued or in progress. It has room for one extra, because the worker may send its
	// next upload as soon as it gets a result, just before we release the finished one.
	maxStrings = overlap + 1
)

// Master is the master's end of the agent-info exchange. It receives agent data from
// the workers and stores it in a [Sink].
type Master struct {
	cfg     MasterConfig
	sink    Sink
	writing chan struct{} // semaphore that limits how many uploads are stored at once
	backlog backlog

	mu      sync.Mutex
	workers map[string]*workerLink // connected workers, by name
}

// NewMaster returns a Master that stores the agents in sink.
func NewMaster(cfg MasterConfig, sink Sink) *Master {
	cfg.Timeout = cmp.Or(cfg.Timeout, 40*time.Second)
	cfg.Bytes = cmp.Or(cfg.Bytes, 256<<20)
	return &Master{
		cfg: cfg, sink: sink, writing: make(chan struct{}, cmp.Or(cfg.Writing, 2)), workers: make(map[string]*workerLink),
		backlog: backlog{sink: sink, maxBytes: maxBacklog, held: make(map[agent.ID]heldState)},
	}
}

// Status returns the state of the exchange with a worker, and false if the worker is
// not connected.
func (m *Master) Status(worker string) (Status, bool) {
	m.mu.Lock()
	c := m.workers[worker]
	m.mu.Unlock()
	if c == nil {
		return Status{}, false
	}
	open, _ := c.inbox.Open()
	c.mu.Lock()
	defer c.mu.Unlock()
	last := c.last
	last.Free, last.Problem = open == 0, c.problem.Problem()
	last.Lead = time.Duration(c.clock.lead()) * time.Second
	last.HasLead = len(c.clock) > 1
	return last, true
}

// held returns the total size of all uploads that are queued or being stored.
func (m *Master) held() (bytes int64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, c := range m.workers {
		_, n := c.inbox.Open()
		bytes += n
	}
	return bytes
}

// workerLink is the master's state for one worker's session.
type workerLink struct {
	m     *Master
	s     *session.Session
	inbox chunks.Inbox

	problem status.Tracker

	mu    sync.Mutex
	last  Status
	clock workerClock

	lastGrant, previousGrant time.Time // the last two times the worker was granted permission to send
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := &workerLink{m: m, s: s, inbox: chunks.Inbox{MaxOpen: maxStrings}}
	mux.Handle(cmdPermission, c.permission)
	mux.Handle(cmdString, c.inbox.Handle(chunks.Kind{
		Name: exchangeName, Task: task, Command: setCommand, Done: cmdDone, Failed: cmdFailed,
		Store: c.store, StoreObject: c.storeObject, After: c.finished,
	}))
	if sink, ok := m.sink.(BriefSink); ok {
		mux.Handle(cmdBrief, c.inbox.Handle(chunks.Kind{
			Name: exchangeName, Task: task, Command: briefCommand, Done: cmdDone, Failed: cmdFailed,
			Store: func(ctx context.Context, log *slog.Logger, list [][]byte) (chunks.Result, error) {
				return c.storeBrief(ctx, log, sink, list)
			},
			After: c.finished,
		}))
	}
	return c.run
}

// storeBrief is like store, for rows that hold only the fields that change often.
func (c *workerLink) storeBrief(ctx context.Context, log *slog.Logger, sink BriefSink, list [][]byte) (chunks.Result, error) {
	var whole []agent.ID
	r, err := c.storeWith(ctx, log, list, func(ctx context.Context, chunk []byte) error {
		some, err := sink.SetBrief(ctx, toOwnClock(chunk, briefTimes, c.lead()))
		whole = append(whole, some...)
		return err
	})
	r.Whole = whole
	return r, err
}

// run keeps c in the master's map of connected workers until the session ends. Meanwhile it
// retries storing the agent states in the backlog.
func (c *workerLink) run(ctx context.Context) {
	name := c.s.Name()
	c.m.mu.Lock()
	c.m.workers[name] = c
	c.m.mu.Unlock()
	c.retryBacklog(ctx)
	c.m.mu.Lock()
	defer c.m.mu.Unlock()
	if c.m.workers[name] == c {
		delete(c.m.workers, name)
	}
}

func (c *workerLink) retryBacklog(ctx context.Context) {
	log := c.s.Log().With(logging.Task(task))
	for lifecycle.Sleep(ctx, lifecycle.Aligned(retryPause)) {
		attempt, cancel := context.WithTimeout(ctx, c.m.cfg.Timeout)
		c.m.backlog.retry(attempt, log)
		cancel()
	}
}

// permission handles a worker's request to send agent data. It says yes if the master
// has finished this worker's earlier uploads, and all workers' uploads together are
// below MasterConfig.Bytes. It also measures the worker's clock offset.
func (c *workerLink) permission(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
	c.mu.Lock()
	c.clock.add(measureLead(s, payload))
	c.mu.Unlock()
	if open, _ := c.inbox.Open(); open > 0 || c.m.held() >= c.m.cfg.Bytes {
		return session.OK("False"), nil
	}
	c.mu.Lock()
	c.previousGrant, c.lastGrant = c.lastGrant, time.Now()
	c.mu.Unlock()
	return session.OK("True"), nil
}

// store writes the chunks of one upload into the database. The result for a Testudo
// worker names the agents that the database doesn't have, so that it sends them again.
func (c *workerLink) store(ctx context.Context, log *slog.Logger, list [][]byte) (chunks.Result, error) {
	var missing []agent.ID
	r, err := c.storeWith(ctx, log, list, func(ctx context.Context, chunk []byte) error {
		if c.s.PeerIsRestricted() {
			var err error
			if chunk, err = agentreport.Attribute(chunk, c.s.Name()); err != nil {
				return err
			}
		}
		if c.s.PeerHas(session.FeatureAgents) {
			rows, _ := agentreport.Split(chunk) // ignore the error; SetSyncInfo reports a malformed chunk
			some, err := c.m.sink.Missing(ctx, agentreport.IDs(rows))
			if err != nil {
				return err
			}
			missing = append(missing, some...)
		}
		return c.m.sink.SetSyncInfo(ctx, toOwnClock(chunk, wholeTimes, c.lead()))
	})
	r.Whole = missing
	return r, err
}

// takeTurn waits until an upload may be stored. Call release afterwards.
func (m *Master) takeTurn(ctx context.Context) (release func(), err error) {
	select {
	case m.writing <- struct{}{}:
		return func() { <-m.writing }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// lead returns how many seconds the worker's clock is ahead of ours.
func (c *workerLink) lead() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.clock.lead()
}

func (c *workerLink) storeWith(ctx context.Context, log *slog.Logger, list [][]byte, put func(context.Context, []byte) error) (chunks.Result, error) {
	release, err := c.m.takeTurn(ctx)
	if err != nil {
		return chunks.Result{}, err
	}
	defer release()
	ctx, cancel := context.WithTimeout(ctx, c.m.cfg.Timeout)
	defer cancel()
	r, err := chunks.Store(ctx, log, exchangeName, list, put)
	c.problem.Record(chunks.Failure(r, err, len(list)))
	return r, err
}

func (c *workerLink) finished(_ context.Context, _ *slog.Logger, began time.Time, _ [][]byte, r chunks.Result) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = Status{Started: began, Ended: time.Now(), Chunks: r.Chunks}
}
