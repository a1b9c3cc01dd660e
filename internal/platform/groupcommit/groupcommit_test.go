package groupcommit

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

var (
	errClosed = errors.New("closed")
	errFull   = errors.New("full")
)

type testOp struct {
	Ticket
	ran bool
}

// submit submits a new operation in a goroutine, and waits until that goroutine blocks
// or ends.
func submit(ctx context.Context, q *Queue[*testOp]) <-chan error {
	result := make(chan error, 1)
	go func() { result <- q.Submit(ctx, new(testOp)) }()
	synctest.Wait()
	return result
}

func expect(t *testing.T, result <-chan error, want error) {
	t.Helper()
	if err := <-result; !errors.Is(err, want) {
		t.Errorf("got %v, want %v", err, want)
	}
}

func TestSubmit_FullQueueRefuses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[*testOp](1, errClosed, errFull)
		first := submit(t.Context(), q)
		expect(t, submit(t.Context(), q), errFull)
		q.Close()
		expect(t, first, errClosed)
		expect(t, submit(t.Context(), q), errClosed)
	})
}

func TestSubmit_FullQueueWaits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[*testOp](1, errClosed, nil)
		ctx, cancel := context.WithCancel(t.Context())
		first, cancelled := submit(t.Context(), q), submit(ctx, q)
		second, third := submit(t.Context(), q), submit(t.Context(), q)
		cancel()
		expect(t, cancelled, context.Canceled)
		batch := q.Fill(nil)
		if len(batch) != 1 || q.Len() != 1 {
			t.Fatalf("%d in the batch and %d in the queue, want 1 and 1", len(batch), q.Len())
		}
		batch[0].Start()
		batch[0].Finish()
		expect(t, first, nil)
		q.Close()
		expect(t, second, errClosed)
		expect(t, third, errClosed)
	})
}

func TestSubmit_ContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[*testOp](2, errClosed, nil)
		ctx, cancel := context.WithCancel(t.Context())
		running, queued := submit(ctx, q), submit(ctx, q)
		batch := q.Fill(nil)
		batch[0].Start()
		cancel()
		expect(t, queued, context.Canceled)
		if batch[1].Start() {
			t.Error("an abandoned operation was started")
		}
		synctest.Wait()
		if len(running) > 0 || !batch[0].Start() {
			t.Error("a started operation was abandoned")
		}
		batch[0].Finish()
		expect(t, running, nil)
		expect(t, submit(ctx, q), context.Canceled)
	})
}

func TestRun_OnlyOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := New[*testOp](1, errClosed, errFull)
		queued := submit(t.Context(), q)
		failure := errors.New("failure")
		writer := func() error { return failure }
		if err := q.Run(writer); !errors.Is(err, failure) {
			t.Errorf("first Run: %v", err)
		}
		expect(t, queued, errClosed)
		if err := q.Run(writer); err == nil || errors.Is(err, failure) {
			t.Errorf("second Run: %v", err)
		}
		q.Close()
		q.Close()
		if err := q.Run(writer); err != nil {
			t.Errorf("Run after Close: %v", err)
		}
	})
}

// Even when callers cancel and the queue closes concurrently, Submit returns nil for
// exactly those operations that ran.
func TestSubmit_ResultMatchesEffect(t *testing.T) {
	q := New[*testOp](8, errClosed, nil)
	var ran, succeeded atomic.Int64
	var all sync.WaitGroup
	all.Go(func() {
		_ = q.Run(func() error {
			for {
				select {
				case <-q.Closing():
					return nil
				case first := <-q.Ops():
					for _, op := range q.Fill([]*testOp{first}) {
						if op.Start() {
							op.ran = true
							ran.Add(1)
							op.Finish()
						}
					}
				}
			}
		})
	})
	for range 16 {
		all.Go(func() {
			for i, err := 0, error(nil); !errors.Is(err, errClosed); i++ {
				ctx, cancel := context.WithCancel(t.Context())
				if i%2 == 1 { // cancel only half, so that enough succeed to end the test
					all.Go(cancel)
				}
				op := new(testOp)
				err = q.Submit(ctx, op)
				cancel()
				if op.ran != (err == nil) {
					t.Errorf("ran is %t, but Submit returned %v", op.ran, err)
				}
				if err == nil && succeeded.Add(1) == 2000 {
					q.Close()
				}
			}
		})
	}
	all.Wait()
	if ran.Load() != succeeded.Load() {
		t.Errorf("%d operations ran, %d succeeded", ran.Load(), succeeded.Load())
	}
}
