package registrar

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/agents/enrol/keystore"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// databaseTimeout limits one database call. It must be shorter than settleTime.
	// Otherwise a slow insert could delay a new agent's key for so long that another
	// agent may take over the registration.
	databaseTimeout = 4 * time.Second
	// retryBatch is how many queued changes are tried concurrently. The database
	// commits concurrent changes in one transaction.
	retryBatch = 64

	queueName = "enrolment database"
)

// rowRetries spaces the attempts to write queued changes.
var rowRetries = retry.Policy{First: time.Second, Max: 10 * time.Second}

// conditionRows means that new agents have keys, but can't be added to the database yet.
var conditionRows = status.Declaration{
	Name:      "enrolment-database",
	Severity:  status.Warning,
	Title:     "Enrolments wait for the agent database",
	CoveredBy: []string{"agent-database-unwritable"},
}

// change is the insertion or deletion of one agent in the database.
type change struct {
	entry     keystore.Entry
	insert    *NewAgent // nil for a deletion
	postponed bool
}

// deletion returns the change that deletes the row of a removed entry.
func deletion(e keystore.Entry) change { return change{entry: e} }

// numericID returns the id of e as a number, or -1 if it is invalid. Entries from
// client.keys always have a valid id.
func numericID(e keystore.Entry) agent.ID {
	id, err := agent.ParseID(e.ID)
	if err != nil {
		return -1
	}
	return id
}

// rowWriter applies key changes to the agent database. While the database is
// unavailable, the changes wait in a bounded queue.
type rowWriter struct {
	agents     Agents
	keys       Keys
	limit      int // maximum number of changes that are queued or in progress
	log        *slog.Logger
	metrics    *status.Registry
	health     *status.Board
	failing    logging.Recurring
	wake       chan struct{}
	agentLocks namedLocks // one lock per agent id, to serialise that agent's changes
	journal    journal

	mu       sync.Mutex
	reserved int      // number of slots held for changes about to be queued or being retried
	retrying []change // the batch that is being retried
	waiting  []change
}

func newRowWriter(cfg MasterConfig) *rowWriter {
	return &rowWriter{
		agents: cfg.Agents, keys: cfg.Keys, limit: cfg.MaxQueued, log: cfg.Log, metrics: cfg.Metrics,
		health: cfg.Health, wake: make(chan struct{}, 1),
		journal: journal{home: cfg.Home, log: cfg.Log},
	}
}

// reserve reserves n queue slots. It returns false if there aren't enough.
func (r *rowWriter) reserve(n int) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.waiting)+r.reserved+n > r.limit {
		return false
	}
	r.reserved += n
	return true
}

// unreserve releases n reserved slots.
func (r *rowWriter) unreserve(n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reserved -= n
}

// apply writes changes to the database, and queues them if that fails or if earlier
// changes are still queued. Each change needs a reserved slot, and all must be for
// different ids.
func (r *rowWriter) apply(ctx context.Context, changes ...change) {
	if r.hasBacklog() {
		r.postpone(changes)
		return
	}
	failed := r.try(context.WithoutCancel(ctx), changes)
	r.unreserve(len(changes) - len(failed))
	r.postpone(failed)
}

// hasBacklog reports whether any changes are queued or being retried.
func (r *rowWriter) hasBacklog() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.waiting)+len(r.retrying) > 0
}

// insertPending reports whether the insertion of e's row is queued or being retried.
func (r *rowWriter) insertPending(e keystore.Entry) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	insertsEntry := func(c change) bool { return c.insert != nil && c.entry.ID == e.ID && c.entry.Secret.Equal(e.Secret) }
	return slices.ContainsFunc(r.waiting, insertsEntry) || slices.ContainsFunc(r.retrying, insertsEntry)
}

// postpone queues changes for a later retry, in slots that the caller has reserved. It
// also records them in the journal file, so that the agents' groups survive a crash.
func (r *rowWriter) postpone(changes []change) {
	if len(changes) == 0 {
		return
	}
	var n int
	r.journal.add(changes, func() { n = r.enqueue(changes) }, r.pending)
	r.metrics.Set(status.QueueDepth, float64(n), queueName)
	wakeup.Notify(r.wake)
}

// enqueue appends changes to the queue and returns its new length.
func (r *rowWriter) enqueue(changes []change) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.reserved -= len(changes)
	for _, c := range changes {
		c.postponed = true
		r.waiting = append(r.waiting, c)
	}
	return len(r.waiting)
}

// try applies changes concurrently and returns, in order, the ones that need a retry.
func (r *rowWriter) try(ctx context.Context, changes []change) (failed []change) {
	outcome := make([]error, len(changes))
	var all sync.WaitGroup
	for i, c := range changes {
		all.Go(func() { outcome[i] = r.applyOne(ctx, c) })
	}
	all.Wait()
	for i, err := range outcome {
		switch {
		case err == nil:
		case errors.Is(err, ErrRefused):
			r.log.Error("The agent database refused to add or remove an agent.", slog.String("agent", changes[i].entry.ID),
				slog.String("change", changes[i].kind()), slog.Any("err", err))
		default:
			failed = append(failed, changes[i])
			r.report(err)
		}
	}
	return failed
}

func (c change) kind() string {
	if c.insert != nil {
		return "insert"
	}
	return "delete"
}

func (r *rowWriter) applyOne(ctx context.Context, c change) error {
	ctx, cancel := context.WithTimeout(ctx, databaseTimeout)
	defer cancel()
	done, err := r.agentLocks.acquire(ctx, c.entry.ID)
	if err != nil {
		return err
	}
	defer done()
	if c.insert != nil {
		if now, exists := r.keys.ByID(c.entry.ID); !exists || !now.Secret.Equal(c.entry.Secret) {
			return nil // the agent has been removed meanwhile
		}
		return r.agents.Insert(ctx, *c.insert)
	}
	if r.sharesRow(c.entry) {
		return nil
	}
	name := c.entry.Name
	if _, used := r.keys.ByName(name); used && c.postponed {
		name = "" // keep queue/diff/NAME: a new agent has taken this name
	}
	return r.agents.Delete(ctx, numericID(c.entry), name)
}

// sharesRow reports whether the database row of the removed entry e is still needed by
// another line of client.keys. For example, the ids "7" and "007" are different entries
// but share one row (docs/internals/enrolment-messages.md#ids-keys-and-addresses).
func (r *rowWriter) sharesRow(e keystore.Entry) bool {
	for digits := 1; digits <= maxIDDigits; digits++ {
		id := fmt.Sprintf("%0*d", digits, numericID(e))
		if _, exists := r.keys.ByID(id); exists && id != e.ID {
			return true
		}
	}
	return false
}

// maxIDDigits is the maximum number of digits in an agent id in client.keys.
const maxIDDigits = 8

// report logs that the database is unavailable, without repeating itself, and raises a
// health condition.
func (r *rowWriter) report(err error) {
	r.failing.Fail(r.log, slog.LevelError, "Can't write enrolment changes to the agent database; retrying. Agents still get their keys.",
		slog.Any("err", err))
	r.health.Raise(conditionRows,
		"New and removed agents are queued because the agent database can't be written: "+err.Error()+".",
		"Check that the agent database (queue/db/wdb) is running and that its disk isn't full. Nothing is lost while this node runs.")
}

// run retries queued changes, with backoff, until ctx ends.
func (r *rowWriter) run(ctx context.Context) {
	for wakeup.Wait(ctx, r.wake) {
		backoff := rowRetries.Start()
		for r.hasBacklog() && backoff.Wait(ctx) {
			if r.flush(ctx) {
				backoff.Reset()
			}
		}
	}
}

// flush retries queued changes until the queue is empty or a whole batch fails. It
// reports whether any change succeeded.
func (r *rowWriter) flush(ctx context.Context) (progress bool) {
	for ctx.Err() == nil {
		batch := r.take()
		if len(batch) == 0 {
			r.health.Clear(conditionRows)
			r.failing.Recovered(r.log, "Writing enrolment changes to the agent database works again.")
			return progress
		}
		failed := r.try(ctx, batch)
		r.putBack(failed, len(batch))
		if len(failed) < len(batch) {
			r.journal.compact(r.pending)
		}
		if len(failed) == len(batch) {
			return progress
		}
		progress = true
	}
	return progress
}

// take removes the next batch from the queue; its slots stay reserved. A batch has at
// most one change per agent, because an agent's changes must stay in order.
func (r *rowWriter) take() (batch []change) {
	r.mu.Lock()
	defer r.mu.Unlock()
	seen := make(map[string]bool)
	rest := make([]change, 0, len(r.waiting))
	for _, c := range r.waiting {
		if len(batch) < retryBatch && !seen[c.entry.ID] {
			batch = append(batch, c)
		} else {
			rest = append(rest, c)
		}
		seen[c.entry.ID] = true
	}
	r.waiting = rest
	r.reserved += len(batch)
	r.retrying = batch
	return batch
}

// putBack ends the retry of a batch: it releases the batch's slots and requeues the failed
// changes. taken is the size of the batch. A failed change goes behind the changes of other
// agents, so that it can't block the queue. It stays ahead of later changes of the same
// agent.
func (r *rowWriter) putBack(failed []change, taken int) {
	r.mu.Lock()
	r.reserved -= taken
	r.retrying = nil
	requeued := make(map[string]bool, len(failed))
	for _, c := range failed {
		requeued[c.entry.ID] = true
	}
	var before, after []change
	for _, c := range r.waiting {
		if requeued[c.entry.ID] {
			after = append(after, c)
		} else {
			before = append(before, c)
		}
	}
	r.waiting = append(append(before, failed...), after...)
	n := len(r.waiting)
	r.mu.Unlock()
	r.metrics.Set(status.QueueDepth, float64(n), queueName)
}

// pending returns the changes that are being retried or queued, in order.
func (r *rowWriter) pending() []change {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Concat(r.retrying, r.waiting)
}
