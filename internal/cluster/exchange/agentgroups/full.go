package agentgroups

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"testudo/internal/platform/logging"
)

// fullCache briefly keeps the data of a full sync, so that workers that ask at the same
// time share one database read.
type fullCache struct {
	mu     sync.Mutex // held while the database is read
	cached *fullSync
}

// fullSync is the encoded groups of all agents.
type fullSync struct {
	number     uint64       // number of the last message built for workers when the database was read
	lastChange uint64       // Master.lastChange at that time: the last message that contained changes
	groups     *assignments // nil when there are no agents
	read       time.Time
}

// forget empties the cache, unless a read is in progress.
func (f *fullCache) forget() {
	if f.mu.TryLock() {
		f.cached = nil
		f.mu.Unlock()
	}
}

// readFull returns the groups of all agents. It reuses the cached result if that is
// younger than m.cfg.Interval and no changes have been sent since.
func (m *Master) readFull(ctx context.Context, log *slog.Logger) (*fullSync, error) {
	m.full.mu.Lock()
	defer m.full.mu.Unlock()
	m.mu.Lock()
	e := &fullSync{number: m.number, lastChange: m.lastChange, read: time.Now()}
	m.mu.Unlock()
	if now := m.full.cached; now != nil && now.lastChange == e.lastChange && time.Since(now.read) < m.cfg.Interval {
		return now, nil
	}
	log.Debug("Recalculating agent-group hash.")
	list, err := m.src.AllGroups(ctx)
	if err != nil {
		return nil, err
	}
	list = slices.DeleteFunc(list, isEmptyChunk)
	if len(list) > 0 {
		e.groups = newAssignments(list)
	}
	log.Debug(fmt.Sprintf("Obtained %d chunks of data in %.3fs.", len(list), time.Since(e.read).Seconds()))
	m.full.cached = e
	return e, nil
}

// sendFull sends the groups of all agents to the worker.
func (c *workerLink) sendFull(ctx context.Context) {
	log := c.s.Log().With(logging.Task(taskSendFull))
	log.Info("Starting.")
	began := time.Now()
	c.mu.Lock()
	c.full, c.lastFull, c.fullTries = Status{Started: began}, began, max(c.fullTries-1, 0)
	c.mu.Unlock()
	all, err := c.m.readFull(ctx, log)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		c.failed.Fail(log, slog.LevelError, "Could not obtain data from wazuh-db: "+logging.Quote(err.Error()))
	}
	if err != nil || all.groups == nil {
		log.Info(fmt.Sprintf("Finished in %.3fs. Updated 0 chunks.", time.Since(began).Seconds()))
		return
	}
	log.Debug("Sending chunks.")
	r, ok := c.transfer(ctx, log, &c.fullOutbox, all.groups)
	c.mu.Lock()
	defer c.mu.Unlock()
	c.full.Ended, c.full.Chunks = time.Now(), r.Chunks
	c.storedDigest = [sha256.Size]byte{}
	if c.next != nil && c.next.number <= all.number {
		c.next = nil // drop the queued message: the full sync had newer data
	}
	if ok {
		c.lastStored, c.failures, c.fullTries, c.isNew = max(c.lastStored, all.number), 0, 0, false
	}
}
