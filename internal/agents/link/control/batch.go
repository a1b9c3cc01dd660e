package control

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

const (
	// batchInterval is the longest wait of a postponed write.
	batchInterval = 250 * time.Millisecond
	// seenInterval is how often the times of repeated keep-alives, whose content hasn't changed, are
	// written in one transaction. The database has them in whole seconds.
	seenInterval = time.Second
)

// batch collects agents until writeBatches takes them.
type batch[T any] struct {
	mu     sync.Mutex
	agents []T
}

func (b *batch[T]) add(one T) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.agents = append(b.agents, one)
}

func (b *batch[T]) take() []T {
	b.mu.Lock()
	defer b.mu.Unlock()
	agents := b.agents
	b.agents = make([]T, 0, len(agents))
	return agents
}

// postpone makes writeBatches queue an agent's writes within batchInterval.
func (h *Handler) postpone(m *trackedAgent) {
	h.deferred.add(m)
	wakeup.Notify(h.postponed)
}

// writeBatches runs until the channel "ending" is closed. Every seenInterval, and once
// more at the end, it updates the last-seen time of the agents whose keep-alive content
// hasn't changed. It also queues the postponed writes in h.deferred, and forgets agents
// that have been silent for longer than forgetAfter.
func (h *Handler) writeBatches(ctx context.Context, ending <-chan struct{}) {
	forgotten := time.Now()
	postponed := h.postponed
	seenTick := lifecycle.Tick(seenInterval)
	var batchTick <-chan time.Time
	for ended := false; !ended; {
		select {
		case <-postponed:
			postponed = nil
			batchTick = lifecycle.Tick(batchInterval)
			continue
		case <-batchTick:
			postponed = h.postponed
			h.queue.push(h.deferred.take()...)
			continue
		case <-ending:
			ended = true
			h.queue.push(h.deferred.take()...)
		case now := <-seenTick:
			seenTick = lifecycle.Tick(seenInterval)
			if now.Sub(forgotten) > forgetAfter/4 {
				forgotten = now
				h.forget(now)
			}
		}
		agents := h.seen.take()
		if len(agents) == 0 {
			continue
		}
		// No retry is needed: the next keep-alives update the times again.
		if err := h.c.Store.UpdateSeen(ctx, agents, h.syncStatus()); err != nil {
			h.reportOutage(err)
		}
	}
}
