package node

import (
	"context"
	"log/slog"
	"sync"
	"time"

	analyser "testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/correlation"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
)

// correlationQueue passes this node's events to the master, for frequency rules that count over
// the cluster. It outlives roles, so that a change of role loses no events.
type correlationQueue struct {
	queue    *correlation.Worker
	isWorker func() bool
	analyser func() *analyser.Service
	sharing  sync.RWMutex // keeps an event from entering queue after a new master has drained it
}

// newCorrelationQueue returns nil unless the node takes part in cluster-wide correlation.
func newCorrelationQueue(b *base, analyser func() *analyser.Service) *correlationQueue {
	if !b.cfg.Testudo.Correlation.Cluster || !b.plan.Embeds(config.AnalysisService) {
		return nil
	}
	return &correlationQueue{queue: correlation.NewWorker(b.health, b.log), isWorker: b.isWorker, analyser: analyser}
}

// share passes one of this node's events to the master, which may be this node.
func (q *correlationQueue) share(record []byte) {
	q.sharing.RLock()
	defer q.sharing.RUnlock()
	if q.isWorker() {
		q.queue.Send(record)
		return
	}
	_ = q.analyser().CountForwarded([][]byte{record}, 0) // can't fail while events are analysed
}

// isCounted reports whether the master counts the events that share passes on.
func (q *correlationQueue) isCounted() bool { return !q.isWorker() || !q.queue.IsRefused() }

// close logs the events that the master hasn't confirmed. Call it when the role has ended.
func (q *correlationQueue) close(log *slog.Logger) {
	if unsent := len(q.queue.Drain()); unsent > 0 {
		log.Warn("The node stops before the master has got some of its events; rules that count over all nodes miss them.", slog.Int("events", unsent))
	}
}

// masterCorrelation receives the workers' events. It first counts those that this node couldn't send
// while it was a worker.
func (s *roleRunner) masterCorrelation(context.Context, *role) (rolePart, error) {
	q := s.correlation
	if q == nil {
		return rolePart{}, nil
	}
	q.sharing.Lock()
	unsent := q.queue.Drain()
	q.sharing.Unlock()
	if len(unsent) > 0 {
		_ = q.analyser().CountForwarded(unsent, 0) // fails only while the node stops
	}
	count := func(records [][]byte, skew time.Duration) error { return q.analyser().CountForwarded(records, skew) }
	return rolePart{exchanges: []member.Exchange{correlation.NewMaster(count)}}, nil
}

// workerCorrelation sends this worker's events to the master.
func (s *roleRunner) workerCorrelation(context.Context, *role) (rolePart, error) {
	if s.correlation == nil {
		return rolePart{}, nil
	}
	return rolePart{exchanges: []member.Exchange{s.correlation.queue}}, nil
}

// counts returns how many events this worker has sent and dropped. It returns nil on the
// master, and if q is nil.
func (q *correlationQueue) counts() map[string]uint64 {
	if q == nil || !q.isWorker() {
		return nil
	}
	sent, dropped := q.queue.Counts()
	return map[string]uint64{"sent": sent, "dropped": dropped}
}
