package service

import (
	"context"
	"errors"
	"sync"
	"time"

	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

// ErrStopped is returned by Submit when the service is stopping.
var ErrStopped = errors.New("the analysis is stopping")

// batch is a sequence of messages, concatenated in one buffer.
type batch struct {
	text     []byte
	messages []message
	flushed  []chan struct{} // closed when the messages are analysed; see Service.Flush
}

type message struct {
	end      int   // offset in batch.text at which the message ends
	received int64 // arrival time in Unix nanoseconds
}

func (b *batch) reset() { b.text, b.messages, b.flushed = b.text[:0], b.messages[:0], nil }

func (b *batch) isEmpty() bool { return len(b.messages) == 0 && len(b.flushed) == 0 }

// maxInboxBytes limits the total size of the messages waiting for one worker.
const maxInboxBytes = 4 << 20

// inbox is the queue of one worker. It is double-buffered: senders fill one batch while
// the worker processes the other.
type inbox struct {
	mu      sync.Mutex
	limit   int // maximum number of messages; 0 until open is called
	filling batch
	closed  bool
	idle    bool              // the worker is blocked on the arrived channel
	arrived chan struct{}     // wakes the idle worker; capacity 1
	full    chan struct{}     // tells the worker that a sender is blocked; capacity 1
	room    wakeup.Broadcast  // wakes blocked senders when the worker has taken a batch
	blocked *status.Stopwatch // measures how long senders are blocked
}

// gatherTime is how long a worker waits after waking up, so that more messages can
// arrive. Without this pause it would wake up every few messages, and the wake-ups
// would cost as much as the analysis.
const gatherTime = time.Millisecond

func newInbox(blocked *status.Stopwatch) *inbox {
	return &inbox{arrived: make(chan struct{}, 1), full: make(chan struct{}, 1), blocked: blocked}
}

// open sets the inbox's capacity to limit messages. Senders block until it has been
// called.
func (in *inbox) open(limit int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.limit = limit
	in.room.Notify()
}

// add copies a message into the inbox and wakes the worker.
func (in *inbox) add(ctx context.Context, text []byte, received time.Time) error {
	err := in.put(ctx, text, received)
	in.wake()
	return err
}

// put copies a message into the inbox without waking the worker. The caller must either
// wake the worker or process the message itself. put blocks while the inbox is full.
func (in *inbox) put(ctx context.Context, text []byte, received time.Time) error {
	in.mu.Lock()
	defer in.mu.Unlock()
	for !in.closed && in.isFull(len(text)) {
		if err := in.waitForRoom(ctx); err != nil {
			return err
		}
	}
	if in.closed {
		return ErrStopped
	}
	in.filling.text = append(in.filling.text, text...)
	in.filling.messages = append(in.filling.messages, message{len(in.filling.text), received.UnixNano()})
	return nil
}

// wake wakes the worker if it is idle.
func (in *inbox) wake() {
	in.mu.Lock()
	idle := in.idle
	in.idle = false
	in.mu.Unlock()
	if idle {
		in.arrived <- struct{}{}
	}
}

func (in *inbox) isFull(more int) bool {
	n := len(in.filling.messages)
	return n >= in.limit || n > 0 && len(in.filling.text)+more > maxInboxBytes
}

// waitForRoom releases in.mu and blocks until the worker has taken a batch or ctx ends.
func (in *inbox) waitForRoom(ctx context.Context) error {
	room := in.room.Next()
	in.mu.Unlock()
	defer in.mu.Lock()
	in.wake()
	in.blocked.Start()
	defer in.blocked.Stop()
	wakeup.Notify(in.full)
	select {
	case <-room:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// wait blocks until there are messages. It returns false once the inbox is closed and
// empty.
func (in *inbox) wait() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for in.filling.isEmpty() {
		if in.closed {
			return false
		}
		in.idle = true
		in.mu.Unlock()
		<-in.arrived
		gathered := time.NewTimer(gatherTime)
		select {
		case <-gathered.C:
		case <-in.full:
		}
		gathered.Stop()
		in.mu.Lock()
	}
	return true
}

// take swaps b for the batch of waiting messages. It returns false if there are none.
func (in *inbox) take(b *batch) bool {
	b.reset()
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.filling.isEmpty() {
		return false
	}
	*b, in.filling = in.filling, *b
	in.room.Notify()
	return true
}

// close rejects further messages. The worker still processes those already queued.
func (in *inbox) close() {
	in.mu.Lock()
	in.closed = true
	in.room.Notify()
	in.mu.Unlock()
	in.wake()
}

// waiting returns the number of queued messages and the inbox's limit.
func (in *inbox) waiting() (messages, limit int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return len(in.filling.messages), in.limit
}
