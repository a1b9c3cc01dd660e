package keysync

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/retry"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// batchTime is the pause after a change, so that a burst of enrolments arrives in batches.
	batchTime = 50 * time.Millisecond
	// awaitTime is how long Await waits for a key.
	awaitTime = 2 * time.Second
)

// followRetries spaces the attempts after a failure. The pause grows, because a repair reads all keys.
var followRetries = retry.Policy{First: time.Second, Max: 16 * time.Second}

// condBehind means that a worker can't get or write the master's keys, and refuses new agents
// (docs/internals/client-keys.md#between-nodes).
var condBehind = status.Declaration{
	Name:     "keys-not-applied",
	Severity: status.Warning,
	Title:    "Agents' keys don't arrive from the master",
}

// WorkerConfig configures a Worker.
type WorkerConfig struct {
	Table *keytable.Table
	// Wait is how long the master may keep a request unanswered while nothing changes. It must be
	// shorter than the session's timeout for requests.
	Wait time.Duration
	// Rescue is called before a repair replaces client.keys. If it fails, the file stays. It may be nil.
	Rescue func(context.Context, *session.Session, Repair) error

	ChunkSize ChunkSize // set only by tests

	Health  *status.Board
	Metrics *status.Registry
}

// Worker is the worker's end of the exchange.
type Worker struct {
	cfg     WorkerConfig
	hurry   chan struct{} // somebody waits for a key
	current atomic.Pointer[workerSession]
	active  atomic.Bool // the latest master has the Feature

	// Only the running session uses these fields.
	fetched map[chunk][]byte // what an unfinished repair has got so far
	failing logging.Recurring
}

// NewWorker returns a Worker.
func NewWorker(cfg WorkerConfig) *Worker { return &Worker{cfg: cfg, hurry: make(chan struct{}, 1)} }

// InStep reports whether the worker's keys are in sync with the master's. On a new
// connection, it waits for the first attempt to get them. The master must have the Feature.
func (w *Worker) InStep(ctx context.Context) bool {
	c := w.current.Load()
	select {
	case <-c.tried:
		return !c.failed.Load()
	case <-ctx.Done():
		return false
	}
}

// AtRisk reports whether the worker has keys from before this connection, which Rescue may still
// have to save.
func (w *Worker) AtRisk() bool {
	c := w.current.Load()
	return c.hadKeys && c.s.PeerHas(Feature) && !c.hasSettled.Load()
}

// AwaitRescue returns an error if the keys are still AtRisk after the first attempt to get the master's.
func (w *Worker) AwaitRescue(ctx context.Context) error {
	if w.AtRisk() && !w.InStep(ctx) {
		return errors.New("the worker hasn't got the master's keys yet")
	}
	return nil
}

// HadKeys reports whether the worker had any keys when it connected.
func (w *Worker) HadKeys() bool { return w.current.Load().hadKeys }

// Await waits until a key that the master has just issued is in client.keys, for at most awaitTime.
// It returns false if the master lacks the Feature. Otherwise the caller must not add even a late
// key itself, because a repair would undo that.
func (w *Worker) Await(id agent.ID, secret agent.Secret) bool {
	timeout := time.NewTimer(awaitTime)
	defer timeout.Stop()
	for w.active.Load() {
		state, changed := w.cfg.Table.State()
		if key, ok := state.Text.Key(id); ok && key.Secret.Equal(secret) {
			return true
		}
		wakeup.Notify(w.hurry)
		select {
		case <-changed:
		case <-timeout.C:
			return true
		}
	}
	return false
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(Feature)
	c := &workerSession{Worker: w, s: s, tried: make(chan struct{}), hadKeys: w.cfg.Table.Text().Summary().Live > 0}
	c.endWait = sync.OnceFunc(func() { close(c.tried) })
	w.current.Store(c)
	return c.run
}

// workerSession is the worker's state for one connection to a master.
type workerSession struct {
	*Worker
	s   *session.Session
	log *slog.Logger

	hadKeys bool
	tried   chan struct{} // closed by endWait after the first success or failure
	endWait func()
	failed  atomic.Bool // the latest attempt has failed

	masters    uint64      // the master's checksum that the file last had; 0 before that
	offered    uint64      // the checksum of the keys that an unfinished repair has passed to Rescue
	hasSettled atomic.Bool // settle has run; masters may still be 0 if the master holds back its file
}

func (c *workerSession) run(ctx context.Context) {
	c.active.Store(c.s.PeerHas(Feature))
	if !c.active.Load() {
		return
	}
	c.log = c.s.Log().With(logging.Task("Agents' keys"))
	backoff := followRetries.Start()
	for ctx.Err() == nil {
		if !c.failed.Load() {
			backoff.Reset()
		}
		changed, err := c.follow(ctx)
		switch {
		case ctx.Err() != nil:
		case err != nil:
			c.failed.Store(true)
			c.endWait()
			text := "Can't get the master's keys, so new agents are refused here: " + logging.Quote(err.Error())
			c.failing.Fail(c.log, slog.LevelError, text+"; retrying.")
			c.cfg.Health.Raise(condBehind, text, "Check this node's disk and its "+layout.Keys+", and 'testudo doctor' on the master.")
			backoff.Wait(ctx)
		case changed:
			wakeup.WaitUntil(ctx, c.hurry, time.After(batchTime))
		}
	}
}

// follow asks the master once, and acts on its verdict. It reports whether the keys have changed.
func (c *workerSession) follow(ctx context.Context) (changed bool, err error) {
	_, edited := c.cfg.Table.State()
	checksum := c.cfg.Table.Checksum()
	reply, err := c.ask(ctx, checksum, edited)
	if reply == nil || err != nil {
		return err == nil, err
	}
	r := &reader{rest: reply}
	switch verdict := r.size(verdictHeld); {
	case r.err != nil:
		return false, r.err
	case verdict == verdictNotYet:
		return false, nil
	case verdict == verdictHeld && c.cfg.Table.Text().Summary().Live == 0:
		return true, c.repair(ctx)
	case verdict == verdictHeld:
		c.settle(checksum)
		return true, nil
	case verdict == verdictUnknown:
		return true, c.repair(ctx)
	}
	now, edits := r.number(), r.edits()
	if r.err != nil {
		return false, r.err
	}
	if c.cfg.Table.Text().Summary().Live == 0 && slices.ContainsFunc(edits, removesKeys) {
		return true, c.repair(ctx) // a copy is cheaper than the keys' whole history, and admits no removed agent
	}
	if len(edits) > 0 {
		err = c.cfg.Table.Apply(checksum, edits)
	}
	switch {
	case errors.Is(err, keytable.ErrEdit), errors.Is(err, keytable.ErrMoved):
		return true, c.repair(ctx) // another program has changed the file
	case err != nil:
		return false, fmt.Errorf("apply changes: %w", err)
	}
	c.cfg.Metrics.Add(editsTotal, int64(len(edits)))
	c.settle(now)
	return len(edits) > 0, nil
}

func removesKeys(e keytable.Edit) bool { return len(e.Wipe) > 0 }

// ask sends cmdFollow. It gives up and returns nil if edited is closed, so that another program's
// change of the file is undone at once.
func (c *workerSession) ask(ctx context.Context, checksum uint64, edited <-chan struct{}) ([]byte, error) {
	asking, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	defer watcher.Wait()
	defer cancel()
	watcher.Go(func() {
		select {
		case <-edited:
			cancel()
		case <-asking.Done():
		}
	})
	settled := c.hasSettled.Load() && c.masters == checksum && !c.failed.Load()
	reply, err := c.s.Request(asking, cmdFollow, message(nil).number(checksum).number(uint64(c.cfg.Wait.Milliseconds())).flag(settled))
	if err != nil && asking.Err() != nil {
		return nil, nil
	}
	return append([]byte{}, reply...), err
}

// settle records that client.keys is in sync with the master, and has this checksum.
func (c *workerSession) settle(checksum uint64) {
	c.masters, c.offered, c.fetched = checksum, 0, nil
	c.hasSettled.Store(true)
	c.failed.Store(false)
	c.endWait()
	c.failing.Recovered(c.log, "The master's keys arrive again.")
	c.cfg.Health.Clear(condBehind)
}
