package sightings

import (
	"bytes"
	"context"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/session"
)

// Counter counts a worker's event records. skew is how far the worker's clock is behind
// ours. If it returns an error, it has counted none of them.
type Counter func(records [][]byte, skew time.Duration) error

// maxWorkers bounds the number of workers whose last batch id the master remembers.
const maxWorkers = 4096

// Master is the master's end of the exchange.
type Master struct {
	count Counter

	mu        sync.Mutex
	lastBatch map[string]uint64 // ID of the last counted batch, by worker name
}

// NewMaster returns a Master that passes the records to count.
func NewMaster(count Counter) *Master {
	return &Master{count: count, lastBatch: make(map[string]uint64)}
}

// Offer implements member.Exchange.
func (m *Master) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	var busy atomic.Bool
	var clock peerClock
	mux.Offer(feature)
	mux.HandleLate(command, func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		b, err := parseBatch(bytes.Clone(payload))
		if err == nil && !busy.CompareAndSwap(false, true) {
			err = session.PlainError("the previous batch is still being counted")
		}
		if err != nil {
			respond(session.Reply{}, err)
			return
		}
		skew := clock.skew(b.sent)
		started := s.Go(func(context.Context) { // in the background, because counting may block on writing alerts
			err := m.take(s.Worker().Name, &b, skew)
			busy.Store(false)
			respond(session.OK("Thanks"), err)
		})
		if !started {
			respond(session.Reply{}, session.ErrClosed)
		}
	})
	return nil
}

// take counts a batch, unless it repeats the worker's previous batch.
func (m *Master) take(worker string, b *batch, skew time.Duration) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	last, known := m.lastBatch[worker]
	if len(b.records) == 0 || known && last == b.id {
		return nil
	}
	if err := m.count(b.records, skew); err != nil {
		return err
	}
	if !known && len(m.lastBatch) == maxWorkers {
		clear(m.lastBatch)
	}
	m.lastBatch[worker] = b.id
	return nil
}

// peerClock estimates how far a worker's clock is behind ours. Each measurement also
// includes the time that its batch took to arrive, so the estimate is the smallest
// measurement in the current and the previous clockPeriod.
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
