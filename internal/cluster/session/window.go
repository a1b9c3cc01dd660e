package session

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"testudo/internal/cluster/wire"
	"testudo/internal/installation/fault"
)

// maxWindowBytes is the smallest queue_bytes that a peer can be configured with.
const maxWindowBytes = 8 << 20

// window bounds our unanswered requests, so that all of them fit into the peer's
// inbox. The peer's reader then never waits for a handler, and always gets to our
// replies. Without it, two peers with full queues would wait for each other.
//
// A request stays in the window when its caller gives up: the peer still holds it.
type window struct {
	size      int64 // bytes
	minWeight int64 // least weight of a request; bounds their number
	room      *semaphore.Weighted

	mu   sync.Mutex
	open map[uint32]unanswered // by counter
}

type unanswered struct {
	weight int64
	since  time.Time
}

func (w *window) init(l Limits) {
	w.size = min(l.QueueBytes, maxWindowBytes)
	w.minWeight = 2 * w.size / int64(l.Requests)
	w.room = semaphore.NewWeighted(w.size)
	w.open = make(map[uint32]unanswered)
}

// enterWindow waits until a request may be sent, at most for RequestTimeout. A
// request larger than the window passes alone.
func (s *Session) enterWindow(ctx context.Context, f wire.Frame) error {
	w := &s.window
	weight := min(max(int64(len(f.Payload)), w.minWeight), w.size)
	if !w.room.TryAcquire(weight) {
		s.unsent.add(1)
		defer s.unsent.add(-1)
		ctx, cancel := context.WithTimeoutCause(ctx, s.cfg.RequestTimeout, fault.New(fault.RequestTimeout, f.Command))
		defer cancel()
		if err := s.acquire(ctx, w.room, weight); err != nil {
			return s.closedOr(err)
		}
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.open[f.Counter] = unanswered{weight, time.Now()}
	return nil
}

// leave releases the share of a request that was answered or never sent.
func (w *window) leave(counter uint32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r, ok := w.open[counter]; ok {
		delete(w.open, counter)
		w.room.Release(r.weight)
	}
}

// expire releases the shares of requests sent before the given time, because a peer may
// never answer them.
func (w *window) expire(before time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for counter, r := range w.open {
		if r.since.Before(before) {
			delete(w.open, counter)
			w.room.Release(r.weight)
		}
	}
}
