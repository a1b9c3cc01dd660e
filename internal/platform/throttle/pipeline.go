package throttle

import (
	"context"
	"errors"
	"io"
	"runtime"
	"sync"
	"time"
)

// Stage is a step that each item of a Pipeline passes.
type Stage[T any] struct {
	Do func(*T) error
	// IsParallel lets several items be in this stage at once. Otherwise they pass it in their order.
	IsParallel bool
}

// Pipeline passes items through stages, on up to half of the processors. next fills in an item, and
// returns io.EOF when there are no more. Items are reused, so they can hold buffers. The first error
// ends the work. p may be nil.
//
// One goroutine takes an item through all stages, so its data stays in one processor's cache.
func Pipeline[T any](ctx context.Context, p *Pacer, next func(*T) error, stages ...Stage[T]) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	stages = append([]Stage[T]{{Do: endingOnce(next)}}, stages...)
	lanes := make([]lane[T], max(runtime.GOMAXPROCS(0)/2, 1))
	for i := range lanes {
		lanes[i] = lane[T]{pacer: p, stages: stages, follower: &lanes[(i+1)%len(lanes)]}
		for range stages {
			lanes[i].turns = append(lanes[i].turns, make(chan struct{}, 1))
		}
	}

	for _, first := range lanes[0].turns {
		first <- struct{}{}
	}

	var running sync.WaitGroup
	for i := range lanes {
		running.Go(func() {
			if err := lanes[i].run(ctx); !errors.Is(err, errNoItem) {
				fail(err)
			}
		})
	}
	running.Wait()
	return context.Cause(ctx)
}

var errNoItem = errors.New("no item is left")

// endingOnce wraps next, so that it isn't called again after io.EOF.
func endingOnce[T any](next func(*T) error) func(*T) error {
	var err error
	return func(item *T) error {
		if err == nil {
			err = next(item)
		}
		if errors.Is(err, io.EOF) {
			return errNoItem
		}
		return err
	}
}

// lane is one goroutine of a Pipeline. The lanes form a ring, and take the items in turn.
type lane[T any] struct {
	pacer    *Pacer
	stages   []Stage[T]
	turns    []chan struct{} // for each stage; receives once the previous item has passed it
	follower *lane[T]
	item     T
	worked   time.Duration // since the last rest
}

func (l *lane[T]) run(ctx context.Context) error {
	for i := 0; ctx.Err() == nil; i = (i + 1) % len(l.stages) {
		if err := l.pass(ctx, i); err != nil {
			return err
		}
		if l.worked >= turn {
			since := time.Now().Add(-l.worked)
			l.pacer.Rest(ctx, &since)
			l.worked = 0
		}
	}
	return ctx.Err()
}

// pass takes the item through a stage. After a failure, no later item enters an ordered stage.
func (l *lane[T]) pass(ctx context.Context, stage int) error {
	isOrdered := !l.stages[stage].IsParallel
	if isOrdered {
		select {
		case <-l.turns[stage]:
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	start := time.Now()
	err := l.stages[stage].Do(&l.item)
	l.worked += time.Since(start)
	if isOrdered && (err == nil || errors.Is(err, errNoItem)) {
		l.follower.turns[stage] <- struct{}{}
	}
	return err
}
