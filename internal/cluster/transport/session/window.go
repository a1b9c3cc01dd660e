package session

import (
	"context"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"testudo/internal/cluster/transport/wire"
	"testudo/internal/installation/errcode"
)

// maxWindowBytes limits the total size of our unanswered requests. It equals the
// smallest allowed value of the setting queue_bytes, so they fit into any peer's queue.
const maxWindowBytes = 8 << 20

// window limits our unanswered requests, so that all of them fit into the peer's queue
// of received requests. The peer then never has to stop reading, and so always receives
// our replies. Without this limit, two peers with full queues would deadlock.
//
// A request still counts after its caller gives up, because it is still in the peer's
// queue.
type window struct {
	size      int64 // limit on the total size of unanswered requests, in bytes
	minWeight int64 // minimum size charged for a request, so that the byte limit also bounds their number
	room      *semaphore.Weighted

	mu   sync.Mutex
	open map[uint32]unanswered // unanswered requests, by frame counter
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

// enterWindow waits until the request f fits within the size limit on unanswered
// requests, and then counts it. It gives up after RequestTimeout. A request larger than
// the whole limit has to wait until no other request is unanswered.
func (s *Session) enterWindow(ctx context.Context, f wire.Frame) error {
	w := &s.window
	weight := min(max(int64(len(f.Payload)), w.minWeight), w.size)
	if !w.room.TryAcquire(weight) {
		s.unsent.add(1)
		defer s.unsent.add(-1)
		ctx, cancel := context.WithTimeoutCause(ctx, s.cfg.RequestTimeout, errcode.New(errcode.RequestTimeout, f.Command))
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

// leave stops counting a request that was answered or never sent.
func (w *window) leave(counter uint32) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if r, ok := w.open[counter]; ok {
		delete(w.open, counter)
		w.room.Release(r.weight)
	}
}

// expire stops counting the requests sent before the given time, because a peer may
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
