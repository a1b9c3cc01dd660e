package rollout

import (
	"context"
	"encoding/json"
	"sync/atomic"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/fault"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Node Node
	// FollowState reports whether the node follows the master's settings, and State.Edition.
	FollowState func() (follows bool, edition string)
	master      atomic.Pointer[session.Session]
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.Handle(cmdNode, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		r, err := parseRequest(payload)
		if err != nil {
			return session.Reply{}, err
		}
		if r.Restart != "" {
			w.Node.Restart()
		}
		state := w.Node.State()
		follows, edition := w.FollowState()
		if state.Own, state.Edition = !follows, edition; follows {
			state.Unread = nil // a follower reads or undoes each change by itself
		}
		text, err := json.Marshal(state)
		return session.OK(text), err
	})
	return func(ctx context.Context) {
		w.master.Store(s)
		<-ctx.Done()
		w.master.CompareAndSwap(s, nil)
	}
}

// Handle passes Command on to the master.
func (w *Worker) Handle(ctx context.Context, payload []byte) ([]byte, error) {
	switch s := w.master.Load(); {
	case s == nil:
		return nil, fault.New(fault.NotConnected, nil)
	case !s.PeerHas(feature):
		return nil, fault.New(fault.RemoteText, session.UnknownCommand(Command).Error())
	default:
		return s.Request(ctx, Command, payload)
	}
}
