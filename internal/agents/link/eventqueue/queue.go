// Package eventqueue queues events for the analysis engine. It stores them in one
// contiguous byte slice.
package eventqueue

import (
	"context"
	"encoding/binary"
	"sync"
)

// Buffer is a first-in, first-out list of events. The zero value is empty and holds no
// memory. It is not safe for concurrent use.
type Buffer struct {
	data  []byte // length-prefixed events
	next  int    // offset of the oldest event
	count int
}

const lengthSize = 4

// Len returns the number of events.
func (b *Buffer) Len() int { return b.count }

// Size returns the number of bytes in use, including length prefixes.
func (b *Buffer) Size() int { return len(b.data) - b.next }

// Push adds a copy of an event.
func (b *Buffer) Push(event []byte) {
	if b.next > len(b.data)/2 {
		b.data = b.data[:copy(b.data, b.data[b.next:])]
		b.next = 0
	}
	b.data = binary.LittleEndian.AppendUint32(b.data, uint32(len(event)))
	b.data = append(b.data, event...)
	b.count++
}

// First returns the oldest event; b must not be empty. The slice is valid until the
// next Push.
func (b *Buffer) First() []byte {
	size := int(binary.LittleEndian.Uint32(b.data[b.next:]))
	return b.data[b.next+lengthSize:][:size]
}

// keptCapacity is the largest capacity, in bytes, that an empty Buffer keeps for reuse.
const keptCapacity = 4 << 10

// Pop removes the oldest event.
func (b *Buffer) Pop() {
	b.next += lengthSize + len(b.First())
	b.count--
	if b.count == 0 {
		b.Clear()
	}
}

// Clear removes all events and returns how many there were.
func (b *Buffer) Clear() int {
	count := b.count
	data := b.data[:0]
	if cap(data) > keptCapacity {
		data = nil
	}
	*b = Buffer{data: data}
	return count
}

// Spool is implemented by an analysis that stores events on disk. Its Submit stores an event
// even if the context has ended, provided that it doesn't have to wait.
type Spool interface {
	Submit(ctx context.Context, event []byte) error
	// Pace blocks while the sender of event must not be read from, because it has used up its
	// share of the spool. Submit then doesn't block for the events of the next read.
	Pace(ctx context.Context, event []byte) error
	// IsOverShare reports whether the sender of event floods, and has used up its share.
	IsOverShare(event []byte) bool
}

// Outcome says what Queue.Offer has done with an event.
type Outcome int

// The values of Outcome.
const (
	Spooled Outcome = iota
	Queued
	Full      // dropped, because the Queue is full
	OverShare // dropped; see Spool.IsOverShare
)

// ended is a context that has ended.
var ended = func() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}()

// Offer passes the event of a datagram on without blocking. The event goes straight into the
// spool, where it survives a crash, unless that is nil or full or earlier events are still
// queued. Only one goroutine may call Offer.
func (q *Queue) Offer(spool Spool, event []byte) Outcome {
	q.mu.Lock()
	isIdle := q.buffer.Len() == 0 && !q.isTaken
	q.mu.Unlock()
	switch {
	case spool != nil && spool.IsOverShare(event):
		return OverShare
	case spool != nil && isIdle && spool.Submit(ended, event) == nil:
		return Spooled
	case q.Push(event):
		return Queued
	}
	return Full
}

// Queue is a bounded, goroutine-safe Buffer for many producers and one consumer.
type Queue struct {
	events, bytes int

	mu      sync.Mutex
	filled  *sync.Cond
	buffer  Buffer
	ended   bool
	isTaken bool // the consumer is busy with the last result of Next
}

// NewQueue returns a queue limited to the given number of events and bytes. The bytes
// include a 4-byte length per event.
func NewQueue(events, bytes int) *Queue {
	q := &Queue{events: events, bytes: bytes}
	q.filled = sync.NewCond(&q.mu)
	return q
}

// Push adds a copy of an event. It returns false if the queue is full.
func (q *Queue) Push(event []byte) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.buffer.Len() >= q.events || q.buffer.Size()+lengthSize+len(event) > q.bytes {
		return false
	}
	q.buffer.Push(event)
	q.filled.Signal()
	return true
}

// Next waits for an event and appends it to dst. ok is false once End has been called
// and the queue is empty.
func (q *Queue) Next(dst []byte) (event []byte, ok bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	for q.isTaken = false; q.buffer.Len() == 0; {
		if q.ended {
			return dst, false
		}
		q.filled.Wait()
	}
	dst = append(dst, q.buffer.First()...)
	q.buffer.Pop()
	q.isTaken = true
	return dst, true
}

// End signals that no more events will be added.
func (q *Queue) End() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.ended = true
	q.filled.Broadcast()
}

// Len returns the number of queued events.
func (q *Queue) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.buffer.Len()
}
