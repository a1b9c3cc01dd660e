// Package commit implements the queue of a group commit. Many goroutines submit
// operations and wait. One writer goroutine takes them in batches, so that they share
// the cost of a transaction or a sync.
//
// A caller that gives up is never left in doubt: either its operation will not run, or
// the writer has started it and the caller waits for the result.
package commit

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"sync/atomic"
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

// The states of a Ticket. It leaves waiting at most once.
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

// Finish lets the caller of the operation return. The writer calls it once, after it has
// stored the result. For an operation that the writer made itself it does nothing.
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

// New returns a queue in which size operations can wait. Submit returns errClosed once
// the queue is closed. If the queue is full, Submit returns errFull, or waits for space
// if errFull is nil.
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
	case isClosed(q.closing), isClosed(q.ended):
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

// Run calls writer and returns its error. writer receives from Ops until Closing is
// closed or it has its own reason to stop, and finishes every operation that it starts.
// After it returns, waiting and later operations fail as they do after Close.
//
// A queue has only one writer. A second Run returns an error, and a Run after Close
// returns nil; neither calls writer.
func (q *Queue[T]) Run(writer func() error) error {
	if q.claimed.Swap(true) {
		if isClosed(q.closing) {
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

// Fill appends the waiting operations to batch, up to a length of the queue's size. It
// yields the processor for as long as that brings more operations, so that callers that
// are about to submit join the same batch. Only the writer may call Fill.
func (q *Queue[T]) Fill(batch []T) []T {
	for {
		before := len(batch)
		runtime.Gosched()
		for len(batch) < cap(q.ops) && len(q.ops) > 0 { // only the writer receives
			batch = append(batch, <-q.ops)
		}
		if len(batch) == before || len(batch) >= cap(q.ops) {
			return batch
		}
	}
}

// Close stops the writer and waits until it has returned. Operations that it has not
// started fail, and so do all later ones. Close may be called without Run, and again.
func (q *Queue[T]) Close() {
	q.closeOnce.Do(func() { close(q.closing) })
	if !q.claimed.Swap(true) {
		close(q.ended)
	}
	<-q.ended
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
