package member

import (
	"context"
	"testing"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/identity"
)

// future is an exchange with a command that nobody has opened to joined workers.
type future struct{}

func (future) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Handle("t_future", func(context.Context, *session.Session, []byte) (session.Reply, error) { return session.OK("done"), nil })
	return nil
}

// Row 38 of docs/internals/hostile-peers.md.
func TestRestrict_NewCommandsAreClosed(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		r, ends := newRegister(t), newSessions()
		w := newWorld(t, r.serve, future{})
		w.startWorker("joined", with(r.issue(t, nil, "joined", identity.Worker)), ends)
		if _, err := (<-ends.begun).Request(t.Context(), "t_future", nil); !errcode.Has(err, errcode.NotForWorkers) {
			t.Errorf("a joined worker: %v", err)
		}
		w.startWorker("old", func(*WorkerConfig) {}, ends)
		if answer, err := (<-ends.begun).Request(t.Context(), "t_future", nil); string(answer) != "done" {
			t.Errorf("a worker with the key: %v", err)
		}
	})
}
