package balance

import (
	"context"
	"encoding/json"
	"fmt"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Name  string
	Node  Node
	calls fanout.Worker
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	return w.calls.Offer(protocol, s, mux, func(payload []byte) ([]byte, error) {
		order, err := fanout.Parse[Order](payload)
		if err != nil {
			return nil, err
		}
		return json.Marshal(w.Node(order))
	})
}

// Handle passes Command on to the master. Without a master that knows the command, the worker
// can still drain and undrain itself.
func (w *Worker) Handle(ctx context.Context, payload []byte) ([]byte, error) {
	alone := w.calls.WhyAlone(protocol)
	if alone == "" {
		return w.calls.Relay(ctx, protocol, payload)
	}
	var order Order
	switch r, err := fanout.Parse[Request](payload); {
	case err != nil:
		return nil, err
	case r.Rebalance, r.Node != "" && r.Node != w.Name:
		return nil, fmt.Errorf("%s can drain and undrain only itself, because %s", w.Name, alone)
	case r.Drained && !r.Force:
		return nil, fmt.Errorf("it can't tell whether another node takes agents, because %s; give --force to drain it anyway", alone)
	case r.Node != "":
		order.Drained = &r.Drained
	}
	s := w.Node(order)
	s.Node = w.Name
	if order.Drained != nil {
		if err := s.failure(*order.Drained); err != nil {
			return nil, err
		}
	}
	return json.Marshal(Report{Nodes: []State{s}, Alone: alone, NoRecall: alone})
}
