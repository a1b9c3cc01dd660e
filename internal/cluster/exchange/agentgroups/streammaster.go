package agentgroups

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/groupbatch"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/setdiff"
	"testudo/internal/platform/wakeup"
)

const (
	// batchPause is the shortest time between two batches of changes.
	batchPause = 50 * time.Millisecond
	// subscribeTime is how long the master waits for a new worker's subscription before it sends
	// Wazuh's messages, which cost as much as the fleet is large.
	subscribeTime = 2 * time.Second
	// recheckPause is the time after which a failed batch is repeated, and differing totals are
	// compared again. They differ for a moment if a removal of a key overtakes a batch.
	recheckPause = time.Second
)

// batch holds the encoded changes with the numbers since+1 to number.
type batch struct {
	since, number uint64
	complete      bool // false if the changes are unknown or too many, and so left out
	total         uint64
	data          []byte
}

// batchCache lets all workers that are up to date share one batch.
type batchCache struct {
	mu     sync.Mutex
	latest *batch
}

// get returns the changes after the number since. With fresh, it doesn't return an earlier result.
func (c *batchCache) get(src StreamSource, since uint64, fresh bool) *batch {
	c.mu.Lock()
	defer c.mu.Unlock()
	if fresh || c.latest == nil || c.latest.since != since {
		b, number, complete := src.MembershipChanges(since)
		c.latest = &batch{since, number, complete, b.Total, b.Encode()}
	}
	return c.latest
}

func (c *batchCache) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.latest = nil
}

// announce wakes the links of the subscribed workers after changes, and once in each interval.
func (m *Master) announce(ctx context.Context) {
	for wakeup.WaitUntil(ctx, m.stream.MembershipsChanged(), lifecycle.Tick(m.cfg.Interval)) {
		m.batches.forget()
		links := m.subscribed()
		for _, c := range links {
			wakeup.Notify(c.wake)
		}
		if len(links) > 0 {
			lifecycle.Sleep(ctx, batchPause)
		}
	}
}

func (m *Master) subscribed() []*workerLink {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Keys(m.subscribers))
}

// markSent clears the marks of pending groups if only subscribed workers are connected, since
// they don't need the marks. Any other worker gets a full sync when it returns.
func (m *Master) markSent(ctx context.Context, log *slog.Logger) {
	if !slices.ContainsFunc(m.subscribed(), func(c *workerLink) bool { return c.inStep.Load() }) {
		return
	}
	marked, err := m.stream.MarkGroupsSent(ctx)
	if marked {
		m.mu.Lock()
		m.number++
		m.settled, m.lastChange, m.open = m.number, m.number, nil
		for c := range m.workers { // these workers connected during the marking, and need a full sync
			c.setHistory(true, true)
		}
		m.mu.Unlock()
	}
	m.noteMarking(ctx, log, err)
}

// serve sends Wazuh's messages to the worker until it subscribes, and batches from then on.
// The context unsubscribed is cancelled when the worker subscribes.
func (c *workerLink) serve(ctx, unsubscribed context.Context) {
	before, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(unsubscribed, cancel)()
	c.run(before)
	if ctx.Err() == nil {
		c.stream(ctx)
	}
}

// stream sends batches to a subscribed worker until the session ends. The worker answers each
// with the total of its sums. If that differs from the master's, stream repairs the difference.
func (c *workerLink) stream(ctx context.Context) {
	m, log := c.m, c.s.Log().With(logging.Task(taskSend))
	m.mu.Lock()
	m.subscribers[c] = struct{}{}
	delete(m.away, c.s.Name())
	m.mu.Unlock()
	defer func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.subscribers, c)
	}()
	var p position
	for ctx.Err() == nil {
		err := c.sendBatch(ctx, log, &p)
		if ctx.Err() != nil || errors.Is(err, session.ErrClosed) {
			return
		}
		c.problem.Record(err)
		c.inStep.Store(err == nil && p.mismatches == 0)
		if err != nil {
			c.failed.Fail(log, slog.LevelError, "Error sending agent-groups information to "+c.s.Name()+": "+logging.Quote(err.Error()))
			lifecycle.Sleep(ctx, recheckPause)
			continue
		}
		c.failed.Recovered(log, "Groups reach the worker again.")
		if p.repaired {
			continue
		}
		var again <-chan time.Time
		if p.mismatches > 0 {
			again = time.After(recheckPause)
		}
		wakeup.WaitUntil(ctx, c.wake, again)
	}
}

// position says how far a subscribed worker has got.
type position struct {
	number     uint64    // number of the last change that the worker has stored
	mismatches int       // batches in a row after which the totals differed
	differs    time.Time // when the first of those batches was sent
	repaired   bool      // the last step was a repair
	lastRepair time.Time
	logged     time.Time // when a batch was last logged
}

// sendBatch sends the changes that the worker lacks, and starts a repair if one is due.
func (c *workerLink) sendBatch(ctx context.Context, log *slog.Logger, p *position) error {
	if err := c.m.stream.CheckMemberships(ctx); err != nil {
		return err
	}
	sent := Status{Started: time.Now(), Chunks: 1}
	if time.Since(p.logged) < c.m.cfg.Interval*9/10 { // log one batch in each interval, to avoid thousands of lines a second
		log = slog.New(slog.DiscardHandler)
	} else {
		p.logged = sent.Started
	}
	log.Info("Starting.")
	b := c.m.batches.get(c.m.stream, p.number, p.repaired) // a cached batch may be older than the repair
	total, err := c.deliver(ctx, b.data)
	if err != nil {
		return err
	}
	sent.finish(log)
	c.mu.Lock()
	c.last = sent
	c.mu.Unlock()
	p.repaired = false
	if total == b.total {
		p.number, p.mismatches = b.number, 0
		return nil
	}
	p.mismatches++
	if p.mismatches == 1 {
		p.differs = sent.Started
	}
	if b.complete && (time.Since(p.differs) < recheckPause || time.Since(p.lastRepair) < c.m.cfg.Interval) {
		p.number = b.number
		return nil
	}
	if err := c.repair(ctx); err != nil {
		return err
	}
	p.number, p.repaired, p.lastRepair = b.number, true, time.Now()
	return nil
}

// deliver sends an encoded batch, and returns the worker's total after it has stored the batch.
func (c *workerLink) deliver(ctx context.Context, data []byte) (total uint64, err error) {
	reply, err := c.s.Request(ctx, cmdBatch, data)
	if err != nil {
		return 0, err
	}
	if len(reply) != 8 {
		return 0, fmt.Errorf("the reply to a batch has %d bytes instead of 8", len(reply))
	}
	return binary.LittleEndian.Uint64(reply), nil
}

// repair sends the memberships of the buckets whose sums differ, in pieces that the worker
// confirms one by one. After a failure, the next repair finds only what is still missing.
func (c *workerLink) repair(ctx context.Context) error {
	log := c.s.Log().With(logging.Task(taskSendFull))
	log.Info("Starting.")
	done := Status{Started: time.Now()}
	c.setFull(done)
	reply, err := c.s.Request(ctx, cmdSums, nil)
	if err != nil {
		return err
	}
	theirs, err := setdiff.Decode(reply)
	if err != nil {
		return err
	}
	buckets := groupbatch.BucketsOf(c.m.stream.MembershipSums().Differing(theirs))
	for after := agent.Manager; after != groupbatch.LastID; done.Chunks++ {
		piece := c.m.stream.MembershipsIn(&buckets, after)
		if _, err := c.deliver(ctx, piece.Encode()); err != nil {
			return err
		}
		after = piece.Scope.Last
	}
	done.finish(log)
	c.setFull(done)
	return nil
}

func (c *workerLink) setFull(s Status) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.full = s
}
