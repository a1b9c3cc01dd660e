package agentgroups

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Timeout time.Duration // time limit for storing one message (timeout_agent_groups); 0 means 40 s
	// Mismatches is how many times in a row the checksums may differ before the worker
	// asks for a full sync (agent_groups_mismatch_limit); 0 means 5.
	Mismatches int
	// AwaitRescue returns once the node has backed up the agents that this master lacks. After an
	// error the batch is refused, and the master repeats it. It may be nil.
	AwaitRescue func(context.Context) error
}

// maxStrings is how many messages from the master may wait to be stored. A 4.7.5 master
// never resends a message, so the queue must be long enough to outlast a slow database.
const maxStrings = 4

// Worker receives the agents' group assignments from the master and stores them.
type Worker struct {
	cfg  WorkerConfig
	sink Sink
	room waitingRoom

	stream   StreamSink  // sink, if it implements StreamSink; otherwise nil
	complete atomic.Bool // the groups of all agents have arrived
	ready    atomic.Bool // see Ready

	mu      sync.Mutex
	changes Status
	full    Status
}

// NewWorker returns a Worker that stores the groups in sink.
func NewWorker(cfg WorkerConfig, sink Sink) *Worker {
	cfg.Timeout = cmp.Or(cfg.Timeout, 40*time.Second)
	cfg.Mismatches = cmp.Or(cfg.Mismatches, 5)
	stream, _ := sink.(StreamSink)
	return &Worker{cfg: cfg, sink: sink, stream: stream, room: waitingRoom{
		sink: sink, maxBytes: maxWaiting, wake: make(chan struct{}, 1), waiting: map[agent.ID]waiter{},
	}}
}

// Status returns the status of the latest incremental transfer and of the latest full sync.
func (w *Worker) Status() (changes, full Status) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.changes, w.full
}

// masterLink is the worker's state for one session. Messages are processed one at a
// time, so the fields need no lock.
type masterLink struct {
	w     *Worker
	s     *session.Session
	inbox chunks.Inbox

	masterSum        chunks.Groups // the master's checksum of all groups, from the current message
	mismatches       int           // checksum mismatches in a row
	refused          int           // number of messages that the inbox had rejected when we last looked
	asked            bool          // a full sync has been requested
	ours             string        // our checksum at the last mismatch
	unchanged        time.Time     // when our checksum was first seen with the value in c.ours
	theirs           string        // the master's checksum at the last mismatch
	stableMismatches int           // mismatches in a row with both checksums unchanged and no assignment left to store
	diff             difference    // agents whose groups the last full sync corrected

	storing  sync.Mutex // held while a batch is stored; guards the fields below
	transfer Status     // the current batch of changes, or the current repair
	repaired difference // agents whose groups the repair has corrected
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := &masterLink{w: w, s: s, inbox: chunks.Inbox{MaxOpen: maxStrings}}
	mux.Handle(cmdChanges, c.inbox.Handle(chunks.Kind{
		Name: exchangeName, Task: taskRecv, Command: setCommand, Done: cmdChangesDone, Failed: cmdChangesFailed,
		Store: c.storeChanges, After: c.compare,
	}))
	mux.Handle(cmdFull, c.inbox.Handle(chunks.Kind{
		Name: exchangeName, Task: taskRecvFull, Command: setCommand, Done: cmdFullDone, Failed: cmdFullFailed,
		Store: c.storeAll, After: c.explain, Finally: c.recalculate,
	}))
	if w.stream != nil {
		mux.HandleLate(cmdBatch, c.handleBatch)
		mux.Handle(cmdSums, c.handleSums)
	}
	return func(ctx context.Context) {
		log := s.Log().With(logging.Task(taskRecv))
		if w.stream != nil && s.PeerHas(feature) {
			w.room.clear()
			c.subscribe(ctx, log)
			w.storeWaiting(ctx, log)
			return
		}
		w.ready.Store(true)
		w.room.run(ctx, log)
	}
}

// storeChanges stores the chunks of a message.
func (c *masterLink) storeChanges(ctx context.Context, log *slog.Logger, list [][]byte) (chunks.Result, error) {
	c.masterSum = chunks.Groups{}
	if len(list) > 0 { // read the master's checksum first, so that it is compared even if storing fails
		if last, err := chunks.ParseGroups(bytes.Clone(list[len(list)-1])); err == nil {
			c.masterSum = last
		}
	}
	return c.store(ctx, log, list, c.w.room.store)
}

// store parses each chunk and passes its JSON list of agents to the function set.
func (c *masterLink) store(ctx context.Context, log *slog.Logger, list [][]byte, set func(context.Context, []byte) error) (chunks.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, c.w.cfg.Timeout)
	defer cancel()
	return chunks.Store(ctx, log, exchangeName, list, func(ctx context.Context, chunk []byte) error {
		g, err := chunks.ParseGroups(chunk)
		if err != nil || string(g.Data) == "[]" {
			return err // err is nil for a chunk without agents; most carry only the checksum
		}
		return set(ctx, g.Data)
	})
}

// compare compares our checksum with the master's, and asks for a full sync after too
// many mismatches.
func (c *masterLink) compare(ctx context.Context, log *slog.Logger, began time.Time, _ [][]byte, r chunks.Result) {
	c.w.mu.Lock()
	c.w.changes = Status{Started: began, Ended: time.Now(), Chunks: r.Chunks}
	c.w.mu.Unlock()
	if !c.masterSum.HasHash {
		return
	}
	asked := time.Now()
	ours, _, err := c.w.sink.GroupsHash(ctx)
	switch {
	case ctx.Err() != nil:
		return
	case err != nil:
		log.Error("Could not obtain data from wazuh-db: " + logging.Quote(err.Error()))
	default:
		log.Debug(fmt.Sprintf("Obtained 1 chunks of data in %.3fs.", time.Since(asked).Seconds()))
	}
	if err == nil && ours == c.masterSum.Hash {
		reset := ""
		if c.mismatches > 0 {
			reset = "Counter reset."
		}
		log.Debug("The checksum of both databases match. " + reset)
		c.mismatches, c.asked, c.unchanged = 0, false, time.Time{}
		return
	}
	if err == nil {
		log.Debug(fmt.Sprintf("The checksum of master (%s) and worker (%s) are different.", formatHash(c.masterSum.Hash), formatHash(ours)))
	}
	c.noteMismatch(ours)
	// If we have refused a message, ask for a full sync at once: a 4.7.5 master doesn't
	// resend it.
	if refused := c.inbox.Refused(); refused > c.refused {
		c.refused, c.mismatches = refused, max(c.mismatches, c.w.cfg.Mismatches)
	}
	log.Debug(fmt.Sprintf("Checksum comparison failed (%d/%d).", c.mismatches, c.w.cfg.Mismatches))
	if c.mismatches >= c.w.cfg.Mismatches {
		c.ask(ctx, log)
	}
}

// noteMismatch counts a checksum mismatch, and records whether either checksum has
// changed since the previous mismatch.
func (c *masterLink) noteMismatch(ours string) {
	if c.unchanged.IsZero() || ours != c.ours {
		c.ours, c.unchanged, c.stableMismatches = ours, time.Now(), 0
	}
	if c.theirs != c.masterSum.Hash || !c.w.room.isEmpty() {
		c.theirs, c.stableMismatches = c.masterSum.Hash, 0
	}
	c.stableMismatches++
	c.mismatches++
}

// formatHash formats a checksum for the log.
func formatHash(hash string) string {
	if hash == "" {
		return "None"
	}
	return logging.Quote(hash)
}

// ask requests a full sync, in which the master sends the groups of all agents.
func (c *masterLink) ask(ctx context.Context, log *slog.Logger) {
	c.mismatches = 0
	if _, err := c.s.Request(ctx, cmdAsk, nil); err != nil {
		if ctx.Err() == nil && !errors.Is(err, session.ErrClosed) {
			log.Error("Error asking for all agent-groups information: " + logging.Quote(err.Error()))
		}
		return
	}
	c.asked = true
	log.Info("Sent request to obtain all agent-groups information from the master node.")
}

// resultPause delays our result of a full sync. Some Wazuh masters record the start of the
// sync only after reading our first reply, and fail if the result arrives sooner.
const resultPause = 100 * time.Millisecond

// storeAll stores a full sync, and records which agents had different groups.
func (c *masterLink) storeAll(ctx context.Context, log *slog.Logger, list [][]byte) (chunks.Result, error) {
	if !c.s.PeerIsTestudo() && c.s.Release().FailsOnEarlyResult() {
		lifecycle.Sleep(ctx, resultPause)
	}
	c.diff = difference{}
	return c.store(ctx, log, list, func(ctx context.Context, data []byte) error {
		if err := c.diff.add(ctx, c.w.sink, data); err != nil && ctx.Err() == nil {
			log.Debug("Can't compare the groups with the master's", "error", logging.Cut(err.Error()))
		}
		return c.w.room.store(ctx, data)
	})
}

// explain logs the agents whose groups differed from the master's.
func (c *masterLink) explain(ctx context.Context, log *slog.Logger, began time.Time, _ [][]byte, r chunks.Result) {
	c.w.mu.Lock()
	c.w.full = Status{Started: began, Ended: time.Now(), Chunks: r.Chunks}
	c.w.mu.Unlock()
	if c.diff.incomplete || len(r.Errors) > 0 && c.diff.count == 0 {
		return
	}
	// Warn only about differences that persist. Others are normal after a start or a
	// disconnection, and while agents are added or removed.
	level := slog.LevelInfo
	unexplained := c.diff.count > 0 && c.stableMismatches >= c.w.cfg.Mismatches
	if c.asked && (unexplained || time.Since(c.unchanged) > fileDelay) {
		level = slog.LevelWarn
	}
	switch {
	case c.diff.count > 0:
		log.Log(ctx, level, c.diff.String())
	case c.asked:
		log.Log(ctx, level, "All groups match the master's, but the checksums differ: this node has agents that the master doesn't have.")
	}
	c.asked = false
}

// recalculate recomputes the checksums from the stored groups.
func (c *masterLink) recalculate(ctx context.Context, log *slog.Logger, _ chunks.Result) {
	log.Debug("Recalculating agent-group hash.")
	if err := c.w.sink.RecalculateGroupHashes(ctx); err != nil && ctx.Err() == nil {
		f := errcode.From(err)
		log.Warn(fmt.Sprintf("Error %d executing recalculate agent-group hash command: %s", f.Code, logging.Quote(f.Message())))
	}
}
