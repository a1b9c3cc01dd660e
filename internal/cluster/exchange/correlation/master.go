package correlation

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
)

// Counter passes the event records from a worker to the rules that count events across
// the cluster. skew is how far the worker's clock is behind ours. If a Counter returns
// an error, it must have counted none of the records.
type Counter func(records [][]byte, skew time.Duration) error

// replier is like a Counter, and returns the reply to the worker.
type replier func(records [][]byte, skew time.Duration) ([]byte, error)

var thanks = []byte("Thanks")

// maxWorkers bounds the number of workers whose last batch id the master remembers.
const maxWorkers = 4096

// Master receives batches of event records from the workers and passes them to a
// Counter.
type Master struct {
	topic
	count replier

	mu        sync.Mutex
	lastBatch map[string]uint64 // ID of the last batch counted for each worker, to detect a resent batch
}

// NewMaster returns a Master that passes the records it receives to the given Counter.
func NewMaster(count Counter) *Master {
	return newMaster(eventTopic, func(records [][]byte, skew time.Duration) ([]byte, error) {
		return thanks, count(records, skew)
	})
}

func newMaster(t topic, count replier) *Master {
	return &Master{topic: t, count: count, lastBatch: make(map[string]uint64)}
}

// Offer implements member.Exchange.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	var busy atomic.Bool
	var clock peerClock
	mux.Offer(m.feature)
	mux.HandleLate(m.command, func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		b, err := parseBatch(bytes.Clone(payload))
		if err == nil && !busy.CompareAndSwap(false, true) {
			err = session.PlainError("the previous batch is still being counted")
		}
		if err != nil {
			respond(session.Reply{}, err)
			return
		}
		skew := clock.skew(b.sent)
		// Count in the background, because that may raise alerts and block on writing them.
		s.GoRespond(respond, func(context.Context) (session.Reply, error) {
			reply, err := m.take(s.Worker().Name, &b, skew)
			busy.Store(false)
			return session.OK(reply), err
		})
	})
	return nil
}

// take counts a batch, unless it repeats the worker's previous batch.
func (m *Master) take(worker string, b *batch, skew time.Duration) (reply []byte, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, known := m.lastBatch[worker]
	if len(b.records) == 0 || known && last == b.id {
		return thanks, nil
	}
	if reply, err = m.count(b.records, skew); err != nil {
		return nil, err
	}
	if !known && len(m.lastBatch) == maxWorkers {
		clear(m.lastBatch)
	}
	m.lastBatch[worker] = b.id
	return reply, nil
}

// peerClock estimates how far a worker's clock is behind ours. Each sample is the
// arrival time of a batch minus the worker's send time, so it includes the network
// delay. The best estimate is therefore the smallest sample, taken over the current and
// the previous clockPeriod.
type peerClock struct {
	began             time.Time // start of the current period
	current, previous time.Duration
}

func (c *peerClock) skew(sent time.Time) time.Duration {
	sample := time.Since(sent)
	switch {
	case c.began.IsZero():
		*c = peerClock{time.Now(), sample, sample}
	case time.Since(c.began) >= clockPeriod:
		*c = peerClock{time.Now(), sample, c.current}
	}
	c.current = min(c.current, sample)
	return min(c.current, c.previous)
}
