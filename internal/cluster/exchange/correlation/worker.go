package correlation

import (
	"bytes"
	"context"
	"log/slog"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

const (
	// maxQueueBytes limits the total size of the records that wait to be sent to the
	// master.
	maxQueueBytes = 16 << 20
	// retryTime is the pause after a batch that the master didn't accept.
	retryTime = time.Second
	// gatherTime is how long an idle worker collects records before it sends them.
	gatherTime = 10 * time.Millisecond
)

// notCounted means that the master doesn't count this worker's events
// (docs/writing-rules.md#count-events-over-all-nodes).
var notCounted = status.Declaration{
	Name:      "cluster-correlation-incomplete",
	Severity:  status.Warning,
	Title:     "Cluster-wide frequency rules miss events",
	Shared:    true,
	CoveredBy: []string{"no-master"},
}

// Worker queues event records on a worker node, and sends them to the master in
// batches.
type Worker struct {
	topic
	health   *status.Board
	log      *slog.Logger
	failures logging.Recurring
	arrived  chan struct{} // signals that a record was queued; capacity 1

	unconfirmed batch // the batch being sent; needs no lock, as only one session runs at a time

	mu       sync.Mutex
	queue    [][]byte
	bytes    int
	reported bool // the topic's condition is raised

	sent, dropped atomic.Uint64
	isRefused     atomic.Bool
}

// NewWorker returns a Worker with an empty queue.
func NewWorker(board *status.Board, log *slog.Logger) *Worker {
	return &Worker{topic: eventTopic, health: board, log: log, arrived: make(chan struct{}, 1)}
}

// Send queues a copy of a record. It never blocks, because a worker must keep analysing
// events while its master is away. If the queue is full, the oldest records are
// dropped.
func (w *Worker) Send(record []byte) {
	if len(record) > maxBatchBytes {
		w.dropped.Add(1)
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.queue, w.bytes = append(w.queue, bytes.Clone(record)), w.bytes+len(record)
	for w.bytes > maxQueueBytes {
		w.pop()
		w.dropped.Add(1)
		if !w.reported {
			w.report("the master is unreachable or too slow, and the send queue is full", w.whenFull)
		}
	}
	wakeup.Notify(w.arrived)
}

// Counts returns how many records the master has confirmed, and how many were dropped.
func (w *Worker) Counts() (sent, dropped uint64) { return w.sent.Load(), w.dropped.Load() }

// IsRefused reports whether the latest master doesn't count the events of other nodes.
func (w *Worker) IsRefused() bool { return w.isRefused.Load() }

// Drain removes and returns the records that no master has confirmed, for a node that has
// become the master itself. It must not be called during a session.
func (w *Worker) Drain() [][]byte {
	records := w.unconfirmed.records
	w.unconfirmed = batch{}
	for b := w.next(); len(b.records) > 0; b = w.next() {
		records = append(records, b.records...)
	}
	return records
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return func(ctx context.Context) {
		w.isRefused.Store(!s.PeerHas(w.feature))
		if w.IsRefused() {
			w.fail("the master doesn't offer it",
				"Set correlation.cluster in etc/testudo.yaml of the master too. It has to be a Testudo node that analyses events itself.")
			return
		}
		for more := true; more; more = w.fill(ctx) { // the first batch is sent even if empty, to report our clock
			if _, err := w.deliver(ctx, s); err != nil && ctx.Err() == nil {
				w.fail(logging.Quote(err.Error()), "See 'testudo doctor' on the master. This node retries automatically.")
				lifecycle.Sleep(ctx, retryTime)
			}
		}
	}
}

// fill waits until w.unconfirmed has records to send, or until clockPeriod has passed.
// In the latter case an empty batch is sent, so that the master can measure our clock
// offset. fill returns false when ctx has ended.
func (w *Worker) fill(ctx context.Context) bool {
	for ctx.Err() == nil {
		if len(w.unconfirmed.records) == 0 {
			w.unconfirmed = w.next()
		}
		if len(w.unconfirmed.records) > 0 {
			return true
		}
		select {
		case <-w.arrived:
			lifecycle.Sleep(ctx, gatherTime)
		case <-time.After(clockPeriod):
			return true
		case <-ctx.Done():
		}
	}
	return false
}

// next takes a batch of records from the queue. Once the queue is empty, it clears the
// health warning that the master isn't counting this node's events.
func (w *Worker) next() batch {
	w.mu.Lock()
	defer w.mu.Unlock()
	b, room := batch{id: rand.Uint64()}, maxBatchBytes //nolint:gosec // the id needn't be unpredictable
	for len(w.queue) > 0 && len(w.queue[0]) <= room && len(b.records) < maxBatchRecords {
		room -= len(w.queue[0])
		b.records = append(b.records, w.pop())
	}
	if len(w.queue) == 0 && w.reported {
		w.reported = false
		w.health.Clear(*w.condition)
		w.failures.Recovered(w.log, w.recovered)
	}
	return b
}

func (w *Worker) deliver(ctx context.Context, s *session.Session) (reply []byte, err error) {
	w.unconfirmed.sent = time.Now()
	if reply, err = s.Request(ctx, w.command, w.unconfirmed.payload()); err != nil {
		return nil, err
	}
	w.sent.Add(uint64(len(w.unconfirmed.records)))
	w.unconfirmed = batch{}
	return reply, nil
}

// pop removes the oldest record. The caller holds w.mu.
func (w *Worker) pop() []byte {
	record := w.queue[0]
	w.queue[0] = nil
	w.queue, w.bytes = w.queue[1:], w.bytes-len(record)
	return record
}

func (w *Worker) fail(reason, remedy string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.report(reason, remedy)
}

// report raises the topic's condition and logs a warning. The caller holds
// w.mu.
func (w *Worker) report(reason, remedy string) {
	text := w.missing + reason + "."
	w.reported = true
	w.health.Raise(*w.condition, text, remedy)
	w.failures.Fail(w.log, slog.LevelWarn, text+" "+remedy)
}
