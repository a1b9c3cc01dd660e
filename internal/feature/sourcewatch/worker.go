package sourcewatch

import (
	"context"
	"errors"

	"testudo/internal/analysis/input/source"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
)

// maxQuestions is how many of the master's questions a worker answers at a time.
const maxQuestions = 8

// Worker is a worker's end of the exchange.
type Worker struct {
	Node
	calls fanout.Worker
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(protocol.Feature)
	handle := session.InBackground(maxQuestions, fanout.MaxRequest, operator.Handle(nodeCommand, w.answer))
	mux.HandleLate(nodeCommand.Name, quietIfExternal(handle))
	return w.calls.Track(s)
}

// quietIfExternal sends errExternal to the master without logging it. An external analysis is
// no fault, and the master asks in every round.
func quietIfExternal(handle session.LateHandler) session.LateHandler {
	return func(ctx context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		handle(ctx, s, payload, func(reply session.Reply, err error) {
			if errors.Is(err, errExternal) {
				reply, err = session.ErrorReply(err), nil
			}
			respond(reply, err)
		})
	}
}

// Handle answers Command. If the master can't or won't answer a Query, it lists this node's sources.
func (w *Worker) Handle(ctx context.Context, r Request) (source.List, error) {
	whyAlone := w.calls.WhyAlone(protocol)
	if master := w.calls.Master(); whyAlone == "" && master != nil && master.PeerHas(session.FeatureGuarded) {
		whyAlone = "a joined worker needs a user's login for the others; use --url, or the master"
	}
	if whyAlone == "" || r.Source != "" {
		relay := func(ctx context.Context, payload []byte) ([]byte, error) {
			return w.calls.Relay(ctx, protocol, payload)
		}
		return operator.Call(ctx, relay, Command, r)
	}
	c := w.takeSnapshot(ctx, &fanout.Cluster{Self: w.Name})
	gap := source.Gap{Node: w.Name, Reason: "it lists only its own sources, without their states, because " + whyAlone}
	return c.list(ctx, c.items(), r.Query, localUser, []source.Gap{gap}), nil
}
