package holdings

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/confine"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Shelf  *Shelf
	Home   confine.Dir
	master atomic.Pointer[session.Session]

	mu      sync.Mutex
	outline string // the digest of the stored outline
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	handle(mux, cmdReport, maxRounds, func(ctx context.Context, payload []byte) (report, error) {
		q, err := decode[question](payload)
		if err != nil {
			return report{}, err
		}
		return w.answer(ctx, q)
	})
	return func(context.Context) { w.master.Store(s) }
}

// Flush lets the master record this node's latest alerts, before the node stops. It waits only briefly.
func (w *Worker) Flush(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, briefWait)
	defer cancel()
	if s := w.master.Load(); s != nil && s.PeerHas(feature) {
		_, _ = s.Request(ctx, cmdAskMe, nil) // the master keeps its last record
	}
}

// handle answers up to limit requests at a time, in the background. A failure goes into the
// reply, because the session would log an error in each round.
func handle(mux *session.Mux, command string, limit int, answer func(context.Context, []byte) (report, error)) {
	encode := func(r report) session.Reply {
		text, _ := json.Marshal(r) // its times come from JSON
		return session.OK(text)
	}
	open := make(chan struct{}, limit)
	mux.HandleLate(command, func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		select {
		case open <- struct{}{}:
		default:
			respond(encode(report{Failure: "earlier requests are still open"}), nil)
			return
		}
		payload = slices.Clone(payload[:min(len(payload), maxMessage+1)]) // the session reuses its buffer
		s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
			r, err := answer(ctx, payload)
			<-open
			if err != nil {
				r = report{Failure: err.Error()}
			}
			return encode(r), nil
		})
	})
}
