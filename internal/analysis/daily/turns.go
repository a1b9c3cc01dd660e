package daily

import (
	"context"
	"sync"
)

// turns lets an operator's order interrupt a round, which may be compressing files for hours.
type turns struct {
	working sync.Mutex

	mu        sync.Mutex // held while somebody waits for working
	interrupt context.CancelFunc
	wasSeized bool
}

// take runs a round. It returns context.Canceled if seize has interrupted it.
func (t *turns) take(ctx context.Context, round func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	t.mu.Lock()
	t.working.Lock()
	defer t.working.Unlock()
	t.interrupt = cancel
	t.wasSeized = false
	t.mu.Unlock()
	err := round(ctx)
	if ctx.Err() != nil {
		return context.Canceled
	}
	return err
}

// seize ends the running round, and holds off the next until release is called.
func (t *turns) seize() (release func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.interrupt != nil {
		t.interrupt()
	}
	t.working.Lock()
	t.wasSeized = true
	return t.working.Unlock
}

// isRoundOwed reports whether an order has changed the files since the last round began.
func (t *turns) isRoundOwed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.wasSeized
}
