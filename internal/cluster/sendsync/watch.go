package sendsync

import (
	"context"

	"testudo/internal/installation/fault"
	"testudo/internal/platform/status"
)

// Watch asks, and remembers what the questions have met since the last answer.
// That there is no master is not remembered here: whoever asks knows when there
// is one again.
type Watch struct {
	ask     func(ctx context.Context, client string, request []byte) ([]byte, error)
	problem status.Tracker
}

// NewWatch watches the questions of one part of this node.
func (w *Worker) NewWatch() *Watch { return &Watch{ask: w.Ask} }

// Ask is Worker.Ask.
func (w *Watch) Ask(ctx context.Context, client string, request []byte) ([]byte, error) {
	answer, err := w.ask(ctx, client, request)
	if err == nil || ctx.Err() == nil && !fault.Has(err, fault.NotConnected) {
		w.problem.Record(err)
	}
	return answer, err
}

// Problem returns the failures since the last answered request.
func (w *Watch) Problem() status.Problem { return w.problem.Problem() }
