package daily

import (
	"context"
	"sync"
)

// roundLock lets an operator's order interrupt a round, which may be compressing files for hours.
type roundLock struct {
	working sync.Mutex

	mu           sync.Mutex // held while somebody waits for working
	interrupt    context.CancelFunc
	wasPreempted bool
}

// take runs a round. It returns context.Canceled if preempt has interrupted it.
func (l *roundLock) take(ctx context.Context, round func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	l.mu.Lock()
	l.working.Lock()
	defer l.working.Unlock()
	l.interrupt = cancel
	l.wasPreempted = false
	l.mu.Unlock()
	err := round(ctx)
	if ctx.Err() != nil {
		return context.Canceled
	}
	return err
}

// preempt ends the running round, and holds off the next until release is called.
func (l *roundLock) preempt() (release func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.interrupt != nil {
		l.interrupt()
	}
	l.working.Lock()
	l.wasPreempted = true
	return l.working.Unlock
}

// isRoundOwed reports whether an order has changed the files since the last round began.
func (l *roundLock) isRoundOwed() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.wasPreempted
}
