package noderestart

import (
	"context"
	"encoding/json"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Node Node
	// FollowState reports whether the node follows the master's settings, and State.Edition.
	FollowState func() (follows bool, edition string)
	calls       fanout.Worker
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	return w.calls.Offer(protocol, s, mux, func(payload []byte) ([]byte, error) {
		r, err := fanout.Parse[Request](payload)
		if err != nil {
			return nil, err
		}
		if r.Restart != "" {
			w.Node.Restart()
		}
		state := w.Node.State()
		follows, edition := w.FollowState()
		state.Own = !follows
		state.Edition = edition
		if follows {
			state.Unread = nil // a follower reads or undoes each change by itself
		}
		return json.Marshal(state)
	})
}
