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

// batch is messages in their order, one behind the other in one piece of memory.
type batch struct {
	text     []byte
	messages []message
}

type message struct {
	end      int   // in batch.text
	received int64 // arrival, nanoseconds since 1970
}

func (b *batch) reset() { b.text, b.messages = b.text[:0], b.messages[:0] }

// maxInboxBytes bounds the memory of long messages that wait for one worker.
const maxInboxBytes = 4 << 20

// inbox holds the messages that wait for one worker. While the worker works on
// one batch, the next one fills.
type inbox struct {
	mu      sync.Mutex
	limit   int // messages; 0 before open
	filling batch
	closed  bool
	idle    bool              // the worker waits for arrived
	arrived chan struct{}     // capacity 1
	full    chan struct{}     // capacity 1: somebody waits for room
	room    wakeup.Broadcast  // notified when the worker takes a batch
	blocked *status.Stopwatch // of senders that wait for room
}

// gatherTime is how long messages gather after the one that wakes an idle worker.
// Waking it for every few of them would cost as much as to analyse them.
const gatherTime = time.Millisecond

func newInbox(blocked *status.Stopwatch) *inbox {
	return &inbox{arrived: make(chan struct{}, 1), full: make(chan struct{}, 1), blocked: blocked}
}

// open lets up to limit messages in. Before, senders wait.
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

// put is add for somebody who then analyses the messages if the worker is idle.
// While the inbox is full it waits.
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

// wake wakes the worker if it waits.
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

// waitForRoom unlocks the inbox until the worker has taken a batch.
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

// wait waits for messages. It returns false when the inbox is closed and empty.
func (in *inbox) wait() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	for len(in.filling.messages) == 0 {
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

// take exchanges b for the messages that wait. It returns false if there are none.
func (in *inbox) take(b *batch) bool {
	b.reset()
	in.mu.Lock()
	defer in.mu.Unlock()
	if len(in.filling.messages) == 0 {
		return false
	}
	*b, in.filling = in.filling, *b
	in.room.Notify()
	return true
}

// close lets the worker finish what waits; further messages are refused.
func (in *inbox) close() {
	in.mu.Lock()
	in.closed = true
	in.room.Notify()
	in.mu.Unlock()
	in.wake()
}

// waiting returns the number of messages that the worker has not taken, and how many
// may wait.
func (in *inbox) waiting() (messages, limit int) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return len(in.filling.messages), in.limit
}
