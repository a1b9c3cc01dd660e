package alertcoverage

import (
	"context"
	"encoding/json"
	"sync"
	"sync/atomic"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/confine"
)

// Worker is a worker's end of the exchange.
type Worker struct {
	Catalogue *Catalogue
	Home      confine.Dir
	Bucket    *alertsearch.Bucket // may be nil
	master    atomic.Pointer[session.Session]

	mu       sync.Mutex
	snapshot string           // the digest of the stored snapshot
	nodes    map[string]int64 // of the last snapshot; nil before the first
}

// Offer implements member.Exchange.
func (w *Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.Offer(alertsearch.FeatureOtherNodes)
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
	handler := session.InBackground(limit, maxMessage, func(ctx context.Context, payload []byte) ([]byte, error) {
		r, err := answer(ctx, payload)
		if err != nil {
			return nil, err
		}
		return json.Marshal(r)
	})
	mux.HandleLate(command, func(ctx context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		handler(ctx, s, payload, func(reply session.Reply, err error) {
			if err != nil {
				text, _ := json.Marshal(report{Failure: err.Error()}) // can't fail
				reply = session.OK(text)
			}
			respond(reply, nil)
		})
	})
}
