package agentinfo

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/chunks"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Node     string        // this node's name
	Interval time.Duration // time between exchanges (sync_agent_info); 0 means 10 s
	// Early, if not 0, makes the worker send changes to a Testudo master as soon as
	// they happen, without waiting for Interval. It is the minimum pause between the
	// previous exchange and such an extra one.
	Early time.Duration
	// Patience is how long the master may take to store one upload; 0 means 3 minutes.
	Patience time.Duration

	Agents int // agents read from the database per batch; 0 means 20,000
	Bytes  int // approximate size of one upload; 0 means 4 MiB

	// Ask sends a request to a daemon of the master, as sendsync.Worker.Ask does. If Ask is
	// nil, the worker assumes that a Wazuh master knows every agent.
	Ask func(ctx context.Context, client string, request []byte) ([]byte, error)
}

const (
	// maxAhead limits the batch size to this multiple of WorkerConfig.Agents. Batches
	// grow while the master fails to store some agents, so that those don't block the
	// rest.
	maxAhead = 16

	// The worker asks for permission to send up to permissionTries times, permissionPause
	// apart. A 4.7.5 master may still refuse for a moment after it has sent a result.
	permissionTries = 20
	permissionPause = 100 * time.Millisecond
)

// errNoPermission is returned when the master refuses permission to send the rest of
// the agents in this exchange.
var errNoPermission = errors.New("no permission for the rest")

// Worker runs on a worker node and sends the states of its agents to the master.
type Worker struct {
	cfg WorkerConfig
	src Source

	ahead     int // multiplier of the batch size cfg.Agents; used only by the current session
	failed    logging.Recurring
	source    logging.Recurring
	partial   logging.Recurring
	unmarked  logging.Recurring
	unchecked logging.Recurring

	mu   sync.Mutex
	last Status
}

// NewWorker returns a Worker that reads the agents from src.
func NewWorker(cfg WorkerConfig, src Source) *Worker {
	cfg.Interval = cmp.Or(cfg.Interval, 10*time.Second)
	cfg.Patience = cmp.Or(cfg.Patience, 3*time.Minute)
	cfg.Agents = cmp.Or(cfg.Agents, 20_000)
	cfg.Bytes = cmp.Or(cfg.Bytes, 4<<20)
	return &Worker{cfg: cfg, src: src, ahead: 1, last: Status{Free: true}}
}

// Status returns the state of the exchange.
func (w *Worker) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// masterLink is the worker's state for one session.
type masterLink struct {
	w         *Worker
	s         *session.Session
	outbox    chunks.Outbox
	allMarked bool // all agents have been marked as pending

	brief BriefSource       // nil if only complete agent rows are sent
	known map[agent.ID]bool // agents that the database of a Wazuh master has
}

// Offer registers the handlers for a new session with the master, and returns the task
// that sends the agents' states. It implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	c := &masterLink{w: w, s: s, outbox: chunks.Outbox{Command: cmdString}}
	c.brief, _ = w.src.(BriefSource)
	mux.Handle(cmdDone, c.outbox.HandleDone)
	mux.Handle(cmdFailed, c.outbox.HandleFailed)
	return c.run
}

// run sends the pending agents to the master at once, and then at every
// WorkerConfig.Interval. With a Testudo master it also sends them soon after a change.
func (c *masterLink) run(ctx context.Context) {
	cfg := c.w.cfg
	var changed <-chan struct{}
	if src, ok := c.w.src.(Changer); ok && cfg.Early > 0 && c.s.PeerHas(session.FeatureAgents) {
		changed = src.InfoChanged()
	}
	turn := time.NewTimer(0)
	defer turn.Stop()
	var last time.Time
	for {
		select {
		case <-turn.C:
		case <-changed:
			if wait := cfg.Early - time.Since(last); wait > 0 {
				turn.Reset(min(wait, cfg.Interval))
				continue
			}
		case <-ctx.Done():
			return
		}
		c.round(ctx)
		last = time.Now()
		turn.Reset(cfg.Interval)
	}
}

// round runs one exchange, which sends all pending agents.
func (c *masterLink) round(ctx context.Context) {
	log := c.s.Log().With(logging.Task(task))
	if !c.allMarked && !c.markAll(ctx, log) {
		return
	}
	if granted, err := c.permitted(ctx, log); err != nil || !granted {
		if err != nil && ctx.Err() == nil {
			c.w.failed.Fail(log, slog.LevelError, "Error asking for permission: "+logging.Quote(err.Error()))
		}
		return
	}
	// Drop unanswered uploads. The master has given permission, so it has finished them all
	// and will send no more results.
	c.outbox.Forget()
	log.Info("Starting.")
	began := time.Now()
	c.w.set(func(s *Status) { s.Free = false })
	defer c.w.set(func(s *Status) { s.Free = true })
	total, err := c.sendAll(ctx, log)
	if ctx.Err() != nil {
		return
	}
	c.explain(log, err)
	if line, bad := total.Line(time.Since(began)); bad {
		log.Error(line)
	} else if err == nil || total.Chunks > 0 {
		log.Info(line)
	}
	if err == nil {
		c.w.failed.Recovered(log, "Agents' states reach the master again.")
	}
	if total.Chunks > 0 {
		c.w.set(func(s *Status) { s.Started, s.Ended, s.Chunks = began, time.Now(), total.Chunks })
	}
}

// markAll marks all agents as pending, so that they are sent to the master. It returns
// false if the database is unreachable. If the database only refuses the statement, for
// example because SQL writes are disabled, changed agents can still be sent: markAll
// returns true and is called again in the next exchange.
func (c *masterLink) markAll(ctx context.Context, log *slog.Logger) bool {
	err := c.w.src.ReportAll(ctx, c.w.cfg.Node)
	refused, ok := errors.AsType[*errcode.Error](err)
	switch {
	case err == nil:
		c.allMarked = true
		c.w.unmarked.Recovered(log, "Marking all agents for synchronisation works again.")
	case ok && refused.Code == errcode.DatabaseRefused:
		c.w.unmarked.Fail(log, slog.LevelWarn, "Can't mark all agents for synchronisation; the master only gets agents that change.", slog.String("error", logging.Cut(err.Error())))
	default:
		c.sourceFailed(ctx, log, err)
		return false
	}
	return true
}

func (w *Worker) set(change func(*Status)) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change(&w.last)
}

func (c *masterLink) sourceFailed(ctx context.Context, log *slog.Logger, err error) {
	if ctx.Err() == nil {
		c.w.source.Fail(log, slog.LevelError, "Could not obtain data from wazuh-db: "+logging.Quote(err.Error()))
	}
}

// explain logs why an exchange was incomplete.
func (c *masterLink) explain(log *slog.Logger, err error) {
	var peer *chunks.PeerError
	switch {
	case err == nil, errors.Is(err, session.ErrClosed):
	case errors.As(err, &peer):
		c.w.failed.Fail(log, slog.LevelError, "There was an error while processing agent-info on the peer: "+logging.Quote(peer.Text))
	case errors.Is(err, errNoPermission):
		log.Debug("Master didn't grant permission for the remaining agents; they follow in the next synchronization.")
	case errors.Is(err, chunks.ErrIncomplete):
		c.w.partial.Fail(log, slog.LevelWarn, "The master didn't store all agents; sending them again.")
	default:
		c.w.failed.Fail(log, slog.LevelError, "Error synchronizing agent info: "+logging.Quote(err.Error()))
	}
}

// permitted asks the master for permission to send.
func (c *masterLink) permitted(ctx context.Context, log *slog.Logger) (bool, error) {
	answer, err := c.s.Request(ctx, cmdPermission, clockPayload(c.s))
	switch {
	case err != nil:
		return false, err
	case string(answer) != "True":
		log.Debug("Master didn't grant permission to start a new synchronization: b'" + logging.Quote(string(answer)) + "'")
		return false, nil
	}
	log.Debug("Permission to synchronize granted.")
	return true, nil
}

// sendAll sends batches until no agent is pending.
func (c *masterLink) sendAll(ctx context.Context, log *slog.Logger) (total chunks.Result, err error) {
	if c.brief != nil && c.s.PeerHas(session.FeatureAgents) {
		if err := c.sendBoth(ctx, log, &total); !errors.Is(err, errNotBrief) {
			return total, err
		}
		c.brief = nil
	}
	first := true
	for more := true; more; {
		began := time.Now()
		list, left, confirm, err := c.w.src.PendingInfo(ctx, c.w.cfg.Agents*c.w.ahead)
		if err != nil {
			c.sourceFailed(ctx, log, err)
			return total, nil
		}
		c.w.source.Recovered(log, "The agent database can be read again.")
		log.Debug(fmt.Sprintf("Obtained %d chunks of data in %.3fs.", len(list), time.Since(began).Seconds()))
		if len(list) == 0 {
			return total, nil
		}
		missing, err := c.unknownAtMaster(ctx, log, list)
		if err != nil {
			return total, err
		}
		total.Whole = nil
		err = c.send(ctx, log, list, &first, &total)
		if errors.Is(err, chunks.ErrIncomplete) {
			// Agents that the master can't store stay at the head of the queue. Read a
			// larger batch next time, so that they don't block the others.
			c.w.ahead = min(c.w.ahead*2, maxAhead)
		}
		if err != nil {
			return total, err
		}
		c.w.partial.Recovered(log, "The master has stored all agents.")
		missing = append(missing, total.Whole...)
		if err := c.confirmExcept(ctx, log, confirm, missing); err != nil {
			return total, fmt.Errorf("mark agents as sent: %w", err)
		}
		// If agents unknown to the master fill half the batch, they would crowd out the
		// others again. Stop, and use a larger batch in the next exchange.
		if left && 2*len(missing) >= c.w.cfg.Agents*c.w.ahead {
			c.w.ahead = min(c.w.ahead*2, maxAhead)
			return total, nil
		}
		c.w.ahead, more = 1, left
	}
	return total, nil
}

// confirmExcept calls confirm, but agents that the master's database doesn't have stay
// pending.
func (c *masterLink) confirmExcept(ctx context.Context, log *slog.Logger, confirm func(context.Context) error, missing []agent.ID) error {
	if len(missing) > 0 {
		log.Debug("The master may not have all agents yet; their states will be sent again.", "agents", len(missing), "first", missing[0].String())
		if err := c.w.src.ReportAgain(ctx, missing); err != nil {
			return err
		}
	}
	return confirm(ctx)
}

// sendsObjects reports whether the master expects a JSON object (Wazuh 4.13 and later)
// instead of a list of chunks.
func (c *masterLink) sendsObjects() bool {
	return !c.s.PeerIsTestudo() && c.s.Release().HasStatesObject()
}

// encode returns an upload with the given chunks, and the count that the master reports on
// full success: the number of chunks or, if the upload is a JSON object, of its members.
func (c *masterLink) encode(list [][]byte) (text []byte, count int) {
	if c.sendsObjects() {
		return chunks.EncodeObject(setCommand, payload, agentreport.ToObject(list)), 1
	}
	return chunks.Encode(setCommand, payload, list), len(list)
}

// send groups the chunks into uploads of bounded size, sends them and waits for the
// results. A Testudo master gets the next upload while it stores the previous one. A
// 4.7.5 master is asked for permission before each upload.
func (c *masterLink) send(ctx context.Context, log *slog.Logger, list [][]byte, first *bool, total *chunks.Result) error {
	log.Debug("Sending chunks.")
	window, fewer := 1, error(nil)
	testudo := c.s.PeerHas(session.FeatureAgents)
	if testudo {
		window = overlap
	}
	var open []part
	collect := func() error {
		p := open[0]
		open = open[1:]
		r, err := p.sent.Wait(ctx, c.w.cfg.Patience)
		total.Chunks += r.Chunks
		total.Errors = append(total.Errors, r.Errors...)
		total.Whole = append(total.Whole, r.Whole...)
		if err == nil && !r.All(p.chunks) {
			fewer = chunks.ErrIncomplete
		}
		return err
	}
	for len(list) > 0 {
		if len(open) == window {
			if err := collect(); err != nil {
				return err
			}
		}
		if !*first && !testudo {
			if err := c.awaitPermission(ctx, log); err != nil {
				return err
			}
		}
		*first = false
		n := fit(list, c.w.cfg.Bytes)
		text, count := c.encode(list[:n])
		sent, err := c.outbox.Send(ctx, c.s, text)
		if err != nil {
			return err
		}
		open = append(open, part{sent, count})
		list = list[n:]
	}
	for len(open) > 0 {
		if err := collect(); err != nil {
			return err
		}
	}
	return fewer
}

// part is an upload that awaits the master's result, with the number of its chunks.
type part struct {
	sent   *chunks.Sent
	chunks int
}

// awaitPermission asks for permission until the master gives it, at most
// permissionTries times.
func (c *masterLink) awaitPermission(ctx context.Context, log *slog.Logger) error {
	for range permissionTries {
		granted, err := c.permitted(ctx, log)
		if granted || err != nil {
			return err
		}
		if !lifecycle.Sleep(ctx, permissionPause) {
			return ctx.Err()
		}
	}
	return errNoPermission
}

// fit returns how many chunks fit into the given number of bytes, but at least one.
func fit(list [][]byte, bytes int) (n int) {
	for _, c := range list {
		if bytes -= len(c); bytes < 0 && n > 0 {
			break
		}
		n++
	}
	return n
}
