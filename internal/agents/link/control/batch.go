package control

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

// batchInterval is how often the times of repeated keep-alives, whose content hasn't
// changed, are written to the database in one batch.
const batchInterval = 250 * time.Millisecond

// batch collects agents until writeBatches takes them, every batchInterval.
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

// writeBatches runs until the channel "ending" is closed. Every batchInterval, and once
// more at the end, it updates the last-seen time of the agents whose keep-alive content
// hasn't changed. It also queues the postponed writes in h.deferred, and forgets agents
// that have been silent for longer than forgetAfter.
func (h *Handler) writeBatches(ctx context.Context, ending <-chan struct{}) {
	forgotten := time.Now()
	for ended := false; !ended; {
		select {
		case <-ending:
			ended = true
		case now := <-lifecycle.Tick(batchInterval):
			if now.Sub(forgotten) > forgetAfter/4 {
				forgotten = now
				h.forget(now)
			}
		}
		h.queue.push(h.deferred.take()...)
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
