package apitoken

import (
	"context"
	"encoding/json"
	"log/slog"
	"time"

	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/secrettoken"
	"testudo/internal/platform/wakeup"
)

// This file keeps the workers' copies (docs/internals/extensions.md#api-tokens).

const (
	feature    = "api-token-copies"
	cmdTokens  = "t_tok_set" // from the master: its tokens; the reply is a workerState
	maxMessage = 16 << 20
	sendTime   = 10 * time.Second
)

type workerState struct {
	// Removed lists the hashes of the worker's removals that the master has no record of.
	Removed []string `json:"removed"`
	Unsaved bool     `json:"unsaved"`
}

// Offer implements member.Exchange.
func (m *Master) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	return func(ctx context.Context) {
		if s.WaitPeerHas(ctx, feature) && wakeup.Wait(ctx, m.store.Opened()) {
			fanout.KeepInSync(ctx, m.nextChange, func() bool { return m.send(ctx, s) })
		}
		<-ctx.Done()
	}
}

// send gives a worker the tokens, and takes over the removals that only the worker knows. A joined
// worker gets only the removed tokens. So it knows a valid token's hash only if it has seen the
// secret, with which it could remove the token anyway. After a failure, the caller sends again.
func (m *Master) send(ctx context.Context, s *session.Session) (isStored bool) {
	ctx, cancel := context.WithTimeout(ctx, sendTime)
	defer cancel()
	all, err := m.load(ctx)
	if err != nil {
		return false
	}
	if s.PeerIsRestricted() {
		all = secrettoken.Removed(all)
	}
	payload, _ := json.Marshal(all) // can't fail
	reply, err := fanout.Send(ctx, s, cmdTokens, payload, maxMessage)
	if err != nil {
		return false
	}
	var state workerState
	if err := json.Unmarshal(reply, &state); err != nil {
		return false
	}
	if len(state.Removed) > 0 {
		if err := m.repeatRemovals(ctx, s.Name(), state.Removed); err != nil {
			return false
		}
	}
	return !state.Unsaved
}

func (m *Master) repeatRemovals(ctx context.Context, worker string, hashes []string) error {
	return m.change(ctx, func(all tokens) error {
		for _, hash := range hashes {
			if t, exists := all[hash]; exists && t.isListed() {
				all.remove(hash)
				m.cfg.Log.Info("A worker knows that an API token was removed; the token ends again.",
					slog.String("name", t.Name), slog.String("worker", worker))
			}
		}
		return nil
	})
}

// Worker is a worker's end of the exchange.
type Worker struct{ store *ledger.Store }

// NewWorker returns a Worker.
func NewWorker(tables *ledger.Tables) *Worker { return &Worker{tables.Store(Table)} }

// Offer implements member.Exchange.
func (w *Worker) Offer(_ *session.Session, mux *session.Mux) func(context.Context) {
	mux.Offer(feature)
	mux.HandleLate(cmdTokens, session.InBackground(1, maxMessage, w.receive))
	return nil
}

// receive replaces the worker's tokens with the master's, but keeps the removals that it knows.
func (w *Worker) receive(ctx context.Context, payload []byte) ([]byte, error) {
	var masters tokens
	if err := json.Unmarshal(payload, &masters); err != nil {
		return nil, err
	}
	stored, _ := w.store.Load(ctx) // the master replaces an unreadable copy
	removed := secrettoken.Removed(decode(stored))
	var state workerState
	for hash := range removed {
		if masters[hash].isListed() { // also if the master has left it out
			state.Removed = append(state.Removed, hash)
		}
	}
	next := secrettoken.Merge(masters, removed)
	state.Unsaved = w.store.Follow(ctx, ledger.EncodeJSON(next)) != nil
	return json.Marshal(state)
}
