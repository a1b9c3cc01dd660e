package node

import (
	"log/slog"
	"sync"
	"time"

	analyser "testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/correlation"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
)

// sightingQueue passes this node's events to the master, for frequency rules that count over
// the cluster. It outlives roles, so that a change of role loses no events.
type sightingQueue struct {
	queue    *correlation.Worker
	isWorker func() bool
	analyser func() *analyser.Service
	sharing  sync.RWMutex // keeps an event from entering queue after a new master has drained it
}

// newSightingQueue returns nil unless the node takes part in cluster-wide correlation.
func newSightingQueue(b *base, analyser func() *analyser.Service) *sightingQueue {
	if !b.cfg.Testudo.Correlation.Cluster || !b.plan.Embeds(config.AnalysisService) {
		return nil
	}
	return &sightingQueue{queue: correlation.NewWorker(b.health, b.log), isWorker: b.isWorker, analyser: analyser}
}

// share passes one of this node's events to the master, which may be this node.
func (q *sightingQueue) share(record []byte) {
	q.sharing.RLock()
	defer q.sharing.RUnlock()
	if q.isWorker() {
		q.queue.Send(record)
		return
	}
	_ = q.analyser().CountForwarded([][]byte{record}, 0) // can't fail while events are analysed
}

// isCounted reports whether the master counts the events that share passes on.
func (q *sightingQueue) isCounted() bool { return !q.isWorker() || !q.queue.IsRefused() }

// close logs the events that the master hasn't confirmed. Call it when the role has ended.
func (q *sightingQueue) close(log *slog.Logger) {
	if unsent := len(q.queue.Drain()); unsent > 0 {
		log.Warn("The node stops before the master has got some of its events; rules that count over all nodes miss them.", slog.Int("events", unsent))
	}
}

// masterEnd returns the exchange that receives the workers' events, or nil if q is nil.
// Events that this node couldn't send while it was a worker are first passed to the
// frequency rules.
func (q *sightingQueue) masterEnd() []member.Exchange {
	if q == nil {
		return nil
	}
	q.sharing.Lock()
	unsent := q.queue.Drain()
	q.sharing.Unlock()
	if len(unsent) > 0 {
		_ = q.analyser().CountForwarded(unsent, 0) // fails only while the node stops
	}
	return []member.Exchange{correlation.NewMaster(func(records [][]byte, skew time.Duration) error {
		return q.analyser().CountForwarded(records, skew)
	})}
}

// workerEnd returns the exchange that sends this worker's events to the master, or none if
// q is nil.
func (q *sightingQueue) workerEnd() []member.Exchange {
	if q == nil {
		return nil
	}
	return []member.Exchange{q.queue}
}

// counts returns how many events this worker has sent and dropped. It returns nil on the
// master, and if q is nil.
func (q *sightingQueue) counts() map[string]uint64 {
	if q == nil || !q.isWorker() {
		return nil
	}
	sent, dropped := q.queue.Counts()
	return map[string]uint64{"sent": sent, "dropped": dropped}
}
