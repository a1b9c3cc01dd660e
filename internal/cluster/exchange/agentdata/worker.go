package agentdata

import (
	"context"
	"encoding/json"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// Worker is a worker's end.
type Worker struct {
	Answer Answer

	calls fanout.Worker
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(command, session.InBackground(maxOpen, maxRequest, w.Answer))
	return w.calls.Track(s)
}

// Ask sends a question to the master. The Roll is empty if the master doesn't know the exchange.
func (w *Worker) Ask(ctx context.Context, q Question) (roll Roll, err error) {
	s := w.calls.Master()
	if s == nil {
		return roll, errcode.New(errcode.NotConnected, nil)
	}
	if !s.PeerHas(feature) {
		return roll, nil
	}

	payload, err := json.Marshal(q)
	if err != nil {
		return roll, err
	}
	timeout, _ := q.limits()
	ctx, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	reply, err := s.Request(ctx, command, payload)
	if err != nil {
		return roll, err
	}
	err = json.Unmarshal(reply, &roll)
	return roll, err
}
