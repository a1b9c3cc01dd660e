// Package groupcommit implements a queue for group commits. Many goroutines submit
// operations and wait. One writer goroutine takes them in batches, so that they share
// the cost of a transaction or an fsync.
//
// A caller whose context ends always knows the outcome: either its operation will never
// run, or the writer has already started it and the caller waits for the result.
package groupcommit

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"

	"testudo/internal/platform/wakeup"
)

// Op is an operation: a pointer to a struct that embeds a [Ticket]. The writer stores
// the operation's result in the other fields of that struct.
type Op interface{ ticket() *Ticket }

// Ticket tracks one operation from its submission to its result. The zero value is an
// operation that has not been started.
type Ticket struct {
	state atomic.Int32
	done  chan struct{} // closed by Finish; nil if the operation was not submitted
}

// The states of a Ticket. It moves from waiting to one of the other two, and then never
// changes again.
const (
	waiting int32 = iota
	started
	abandoned
)

func (t *Ticket) ticket() *Ticket { return t }

// Start claims the operation for the writer, which must then call Finish. It returns
// false if the caller has given up; the operation must not run then. The writer may call
// Start again when it retries a batch.
func (t *Ticket) Start() bool { return t.state.CompareAndSwap(waiting, started) || t.IsStarted() }

// IsStarted reports whether the writer has claimed the operation.
func (t *Ticket) IsStarted() bool { return t.state.Load() == started }

// Finish wakes the caller that submitted the operation. The writer calls it once, after
// it has stored the result. It does nothing for an operation that the writer created
// itself instead of receiving it from Submit.
func (t *Ticket) Finish() {
	if t.done != nil {
		close(t.done)
	}
}

// Queue carries operations from their callers to the writer. It is safe for concurrent
// use.
type Queue[T Op] struct {
	ops       chan T
	errClosed error
	errFull   error

	claimed   atomic.Bool // Run or Close has been called
	closeOnce sync.Once
	closing   chan struct{} // closed by Close
	ended     chan struct{} // closed when the writer has returned or can no longer start
}

// New returns a queue with room for size waiting operations. Submit returns errClosed
// once the queue is closed. If the queue is full, Submit returns errFull, or waits for
// space if errFull is nil.
func New[T Op](size int, errClosed, errFull error) *Queue[T] {
	return &Queue[T]{
		ops: make(chan T, size), errClosed: errClosed, errFull: errFull,
		closing: make(chan struct{}), ended: make(chan struct{}),
	}
}

// Submit queues op and returns nil when the writer has finished it. An error means that
// op has not run and never will: it is one of the errors given to New, or the cause of
// ctx. Once the writer has started op, Submit waits for it even if ctx ends.
func (q *Queue[T]) Submit(ctx context.Context, op T) error {
	t := op.ticket()
	t.done = make(chan struct{})
	err := q.enqueue(ctx, op)
	if err != nil {
		return err
	}
	select {
	case <-t.done:
		return nil
	case <-ctx.Done():
		err = context.Cause(ctx)
	case <-q.ended:
		err = q.errClosed
	}
	if t.state.CompareAndSwap(waiting, abandoned) {
		return err
	}
	<-t.done
	return nil
}

func (q *Queue[T]) enqueue(ctx context.Context, op T) error {
	switch {
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case wakeup.IsClosed(q.closing), wakeup.IsClosed(q.ended):
		return q.errClosed
	}
	select {
	case q.ops <- op:
		return nil
	default:
	}
	if q.errFull != nil {
		return q.errFull
	}
	select {
	case q.ops <- op:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-q.ended:
		return q.errClosed
	}
}

// Len returns the number of operations in the queue, including abandoned ones.
func (q *Queue[T]) Len() int { return len(q.ops) }

// Run calls writer and returns its error. writer must receive operations from
// [Queue.Ops] until [Queue.Closing] is closed or it has its own reason to stop, and
// must finish every operation that it starts. After it returns, queued and later
// operations fail as they do after Close.
//
// A queue has only one writer. A second Run returns an error, and a Run after Close
// returns nil; neither calls writer.
func (q *Queue[T]) Run(writer func() error) error {
	if q.claimed.Swap(true) {
		if wakeup.IsClosed(q.closing) {
			return nil
		}
		return errors.New("the writer has already been started")
	}
	defer close(q.ended)
	return writer()
}

// Ops returns the channel from which the writer receives the first operation of a batch.
func (q *Queue[T]) Ops() <-chan T { return q.ops }

// Closing returns a channel that Close closes to stop the writer.
func (q *Queue[T]) Closing() <-chan struct{} { return q.closing }

// Fill appends the waiting operations to batch, until batch is as long as the queue's
// capacity. It keeps yielding the processor as long as more operations arrive, so that
// callers that are about to submit join the same batch. Only the writer may call Fill.
func (q *Queue[T]) Fill(batch []T) []T {
	for {
		before := len(batch)
		runtime.Gosched()
		for len(batch) < cap(q.ops) && len(q.ops) > 0 { // the receive can't block, because only the writer reads q.ops
			batch = append(batch, <-q.ops)
		}
		if len(batch) == before || len(batch) >= cap(q.ops) {
			return batch
		}
	}
}

// Close stops the writer and waits until it has returned. Operations that the writer
// hasn't started fail, and so do all later ones. Close may be called more than once,
// and even if Run was never called.
func (q *Queue[T]) Close() {
	q.closeOnce.Do(func() { close(q.closing) })
	if !q.claimed.Swap(true) {
		close(q.ended)
	}
	<-q.ended
}
