package fanout

import (
	"context"

	"testudo/internal/cluster/transport/operator"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
)

// Relayed is the master's end for the commands that workers pass on. An exchange that must know
// which worker sent a command handles that command itself, and must come before Relayed.
type Relayed operator.Handlers

// Offer implements member.Exchange.
func (r Relayed) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	for name, answer := range r {
		if !mux.Handles(name) {
			HandleSlow(mux, name, MaxRequest, answer)
		}
	}
	return nil
}

// HandleSlow answers a peer's requests of up to maxBytes in the background, a few at a time.
func HandleSlow(mux *session.Mux, name string, maxBytes int, answer operator.Handler) {
	mux.HandleLate(name, session.InBackground(maxRelayed, maxBytes, answer))
}

// Relay is a worker's end for the commands that it passes on unchanged. The zero value is ready to use.
type Relay struct{ calls Worker }

// Offer implements member.Exchange.
func (r *Relay) Offer(s *session.Session, _ *session.Mux) func(context.Context) {
	return r.calls.Track(s)
}

// Handler returns a handler that sends the named command to the master.
func (r *Relay) Handler(name string) operator.Handler {
	return func(ctx context.Context, payload []byte) ([]byte, error) {
		switch s := r.calls.Master(); {
		case s == nil:
			return nil, errcode.New(errcode.NotConnected, nil)
		case !s.PeerIsTestudo():
			return nil, operator.Unknown(name)
		default:
			return s.Request(ctx, name, payload)
		}
	}
}
