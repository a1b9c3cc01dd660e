// Package member manages cluster membership: a master admits and registers its workers,
// and a worker connects and reconnects to its master (docs/internals/wire.md).
//
// Once a session is established, its messages are handled by other packages, which plug
// in through the Exchange interface.
package member

import (
	"context"

	"testudo/internal/cluster/transport/session"
)

// Exchange is one protocol between master and worker, such as file synchronisation.
type Exchange interface {
	// Offer registers this node's command handlers for one session. The returned
	// function, if not nil, runs as a task of the session once the handshake is
	// complete.
	Offer(s *session.Session, mux *session.Mux) (work func(ctx context.Context))
}

func offerAll(exchanges []Exchange, s *session.Session, mux *session.Mux) []func(context.Context) {
	var work []func(context.Context)
	for _, e := range exchanges {
		if w := e.Offer(s, mux); w != nil {
			work = append(work, w)
		}
	}
	return work
}
