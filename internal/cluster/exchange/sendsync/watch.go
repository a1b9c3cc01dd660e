package sendsync

import (
	"context"
	"errors"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/status"
)

// Watch sends requests through a Worker and records their failures since the last
// success. It doesn't record failures caused by a disconnected master, because the
// caller tracks the connection itself.
type Watch struct {
	ask     func(ctx context.Context, client string, request []byte) ([]byte, error)
	problem status.Tracker
}

// NewWatch returns a Watch for the requests of one component.
func (w *Worker) NewWatch() *Watch { return &Watch{ask: w.Ask} }

// Ask calls Worker.Ask and records the outcome.
func (w *Watch) Ask(ctx context.Context, client string, request []byte) ([]byte, error) {
	answer, err := w.ask(ctx, client, request)
	if err == nil || !errors.Is(ctx.Err(), context.Canceled) && !errcode.Has(err, errcode.NotConnected) {
		w.problem.Record(err)
	}
	return answer, err
}

// Problem returns the failures since the last answered request.
func (w *Watch) Problem() status.Problem { return w.problem.Problem() }
