// Package poll waits for conditions, runs periodic work and follows growing files. The
// lab tools use it to watch nodes from outside.
package poll

import (
	"context"
	"sync"
	"time"

	"testudo/internal/platform/lifecycle"
)

// Sleep is [lifecycle.Sleep] for a step of a run, which returns an error: that of ctx, if it has ended.
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		lifecycle.Sleep(ctx, d)
	}
	return ctx.Err()
}

// Until calls check immediately and then once per interval, until check reports done or
// returns an error. It returns that error, or ctx.Err() if ctx ends first.
func Until(ctx context.Context, interval time.Duration, check func() (done bool, err error)) error {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		if done, err := check(); done || err != nil {
			return err
		}
		select {
		case <-ticker.C:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// UntilTrue is like Until, for a check that can't fail.
func UntilTrue(ctx context.Context, interval time.Duration, check func() bool) error {
	return Until(ctx, interval, func() (bool, error) { return check(), nil })
}

// Every calls do after each interval until ctx ends.
func Every(ctx context.Context, interval time.Duration, do func()) {
	ticker := time.NewTicker(interval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			do()
		case <-ctx.Done():
			return
		}
	}
}

// Start runs each task in a goroutine until stop is called; the end of ctx doesn't stop
// them. stop waits for the tasks and may be called more than once.
func Start(ctx context.Context, tasks ...func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	var running sync.WaitGroup
	for _, task := range tasks {
		running.Go(func() { task(ctx) })
	}
	return func() {
		cancel()
		running.Wait()
	}
}
