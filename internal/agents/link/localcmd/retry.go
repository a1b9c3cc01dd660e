package localcmd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/wakeup"
)

// pendingMessage is a message to retry because the agent's send queue was full, for
// example while a large file is being sent to it.
type pendingMessage struct {
	id      string
	message []byte
	kind    traffic.Kind
	until   time.Time
}

const (
	// maxPending limits the number of messages waiting for a retry.
	maxPending = 4096
	// A message is retried every retryInterval, for up to retryTimeout.
	retryInterval = 250 * time.Millisecond
	retryTimeout  = 10 * time.Second
)

// retryQueue holds the messages waiting for a retry, in order for each agent.
type retryQueue struct {
	mu      sync.Mutex
	all     []pendingMessage
	waiting map[string]bool // agents with queued messages
	added   wakeup.Broadcast
}

// add queues a message. It returns false if the queue is full.
func (q *retryQueue) add(l pendingMessage) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.addLocked(l)
}

func (q *retryQueue) addLocked(l pendingMessage) bool {
	if len(q.all) >= maxPending {
		return false
	}
	if q.waiting == nil {
		q.waiting = make(map[string]bool)
	}
	q.all, q.waiting[l.id] = append(q.all, l), true
	q.added.Notify()
	return true
}

// addIfPending queues a message only if its agent already has queued messages, so that
// it can't overtake them. It reports whether the message was queued.
func (q *retryQueue) addIfPending(l pendingMessage) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.waiting[l.id] && q.addLocked(l)
}

// wait waits until a message is queued. It returns false if ctx ends first.
func (q *retryQueue) wait(ctx context.Context) bool {
	q.mu.Lock()
	isEmpty := len(q.all) == 0
	added := q.added.Next()
	q.mu.Unlock()
	return !isEmpty || wakeup.Wait(ctx, added)
}

// retry calls send for each queued message, and removes the message if send returns
// true. If send returns false, that agent's later messages are skipped, to keep them in
// order.
func (q *retryQueue) retry(send func(pendingMessage) (done bool)) {
	q.mu.Lock()
	defer q.mu.Unlock()
	left, waiting := q.all[:0], make(map[string]bool)
	for _, l := range q.all {
		if waiting[l.id] || !send(l) {
			left, waiting[l.id] = append(left, l), true
		}
	}
	clear(q.all[len(left):])
	q.all, q.waiting = left, waiting
}

// runRetries retries queued messages every retryInterval until ctx ends.
func (s *Server) runRetries(ctx context.Context) {
	for s.retries.wait(ctx) && lifecycle.WaitTick(ctx, retryInterval) {
		now := time.Now()
		s.retries.retry(func(l pendingMessage) bool {
			err := s.c.Sender.Send(l.id, l.message)
			if errors.Is(err, listener.ErrQueueFull) && now.Before(l.until) {
				return false
			}
			s.recordResult(l.id, l.kind, err)
			return true
		})
	}
}

// recordResult counts a sent message, or logs why it couldn't be sent.
func (s *Server) recordResult(id string, kind traffic.Kind, err error) {
	number, parseErr := agent.ParseID(id)
	switch {
	case parseErr != nil:
	case err == nil:
		s.c.Counts.Add(number, kind)
	case errors.Is(err, listener.ErrNotConnected):
		s.dropped.Note(slog.LevelInfo, dropNotConnected, "the analysis, to agent "+id, fmt.Sprintf("(1245): Sending message to disconnected agent '%s'.", id))
	default:
		s.c.Counts.Add(number, traffic.Discarded)
		s.dropped.NoteEach(slog.LevelWarn, dropNotReading, "the analysis, to agent "+id,
			"Package dropped. The agent isn't reading its messages", slog.String("agent", id), slog.Any("err", err))
	}
}
