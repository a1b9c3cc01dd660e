package agentdrops

import (
	"context"
	"encoding/json"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Name    string
	Sample  Sampler
	Tracker *Tracker // used under a master that keeps none

	calls fanout.Worker
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(protocol.Feature)
	fanout.HandleSlow(mux, protocol.NodeCommand, fanout.MaxRequest, func(ctx context.Context, _ []byte) ([]byte, error) {
		return json.Marshal(w.Sample(ctx))
	})
	return w.calls.Track(s)
}

// Report has an agent's new drops announced. It fails without a master, because only the master
// knows which drops other nodes have reported. Repeating a report is safe.
func (w *Worker) Report(ctx context.Context, r Report) error {
	master := w.calls.Master()
	switch {
	case master == nil:
		return errcode.New(errcode.NotConnected, nil)
	case !master.PeerHas(protocol.Feature):
		return w.Tracker.enter(ctx, w.Name, r)
	}
	payload, _ := json.Marshal(r) // can't fail
	_, err := master.Request(ctx, reportCommand, payload)
	return err
}

// Handle answers Command. It needs the master only for other nodes.
func (w *Worker) Handle(ctx context.Context, r Request) (Survey, error) {
	if r.Node == w.Name {
		return Survey{Nodes: []Sample{w.Sample.of(ctx, w.Name)}}, nil
	}
	relay := func(ctx context.Context, payload []byte) ([]byte, error) {
		return w.calls.Relay(ctx, protocol, payload)
	}
	return operator.Call(ctx, relay, Command, r)
}
