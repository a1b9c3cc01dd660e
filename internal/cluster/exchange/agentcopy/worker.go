package agentcopy

import (
	"bytes"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
)

// WorkerStore is the worker's database. agentdb.Store implements it, and describes the methods.
type WorkerStore interface {
	Reader
	FollowCopies(ctx context.Context, copies []agentreport.Copy) (agentreport.Outcome, error)
	AssumeAlerted(ctx context.Context, age time.Duration, all bool) error
}

// Worker is the worker's end of the exchange.
type Worker struct {
	Store WorkerStore
	// Declines is set if the database must hold no states of other nodes' agents.
	Declines bool
	// AlertAge is how long a silence lasts until a master raises its alert.
	AlertAge time.Duration
}

// Offer implements member.Exchange.
func (w Worker) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	if !w.Declines {
		mux.Offer(feature)
		mux.HandleLate(cmdSums, inBackground(w.compare))
		mux.HandleLate(cmdCopies, inBackground(w.store))
	}
	return func(ctx context.Context) {
		if w.Declines || !s.PeerHas(feature) {
			w.assumeAlerts(ctx, s.Log().With(logging.Task(task)))
		}
	}
}

// inBackground returns a handler that answers one request at a time, without blocking the session.
func inBackground(answer func(context.Context, []byte) (reply, error)) session.LateHandler {
	var busy atomic.Bool
	return func(_ context.Context, s *session.Session, payload []byte, respond func(session.Reply, error)) {
		if !busy.CompareAndSwap(false, true) {
			respond(session.Reply{}, session.PlainError("the previous states are still being stored"))
			return
		}
		payload = bytes.Clone(payload)
		s.GoRespond(respond, func(ctx context.Context) (session.Reply, error) {
			defer busy.Store(false)
			r, err := answer(ctx, payload)
			if err != nil {
				return session.Reply{}, session.PlainError(err.Error())
			}
			r.Clock = time.Now().UnixMilli()
			text, err := json.Marshal(r)
			return session.OK(text), err
		})
	}
}

func (w Worker) compare(_ context.Context, payload []byte) (r reply, err error) {
	sums, err := parseJSON[map[int32]uint64](payload)
	if err != nil {
		return r, err
	}
	if len(sums) > maxSums {
		return r, errTooLarge
	}
	for first, sum := range sums {
		if w.Store.BlockSum(agent.ID(first), 0) != sum {
			r.Differ = append(r.Differ, agent.ID(first))
		}
	}
	return r, nil
}

func (w Worker) store(ctx context.Context, payload []byte) (reply, error) {
	copies, err := agentreport.ParseCopies(payload)
	if err != nil {
		return reply{}, err
	}
	o, err := w.Store.FollowCopies(ctx, copies)
	if err != nil {
		return reply{}, err
	}
	newer, rest, err := w.Store.WholeCopies(ctx, o.Newer, rowBytes)
	return reply{
		NeedRow: o.NeedRow,
		NotYet:  slices.Concat(o.NotYet, rest),
		Newer:   agentreport.AppendCopies(nil, newer...),
	}, err
}

const (
	assumeInterval = 10 * time.Second
	// partingTime bounds the work at the end of a session, which delays a takeover.
	partingTime = 200 * time.Millisecond
)

// assumeAlerts runs for a session in which the master doesn't say which silent agents have raised
// their alerts. It assumes that all have, so that this node won't repeat them as a master.
func (w Worker) assumeAlerts(ctx context.Context, log *slog.Logger) {
	var failing logging.Recurring
	for lifecycle.Sleep(ctx, lifecycle.Aligned(assumeInterval)) {
		if err := w.Store.AssumeAlerted(ctx, w.AlertAge, false); err == nil {
			failing.Recovered(log, "Silent agents are recorded again.")
		} else if ctx.Err() == nil {
			failing.Fail(log, slog.LevelWarn, "Can't record silent agents; as a master, this node may repeat their alerts. Retrying.",
				slog.Any("error", err))
		}
	}
	parting, cancel := context.WithTimeout(context.WithoutCancel(ctx), partingTime)
	defer cancel()
	_ = w.Store.AssumeAlerted(parting, w.AlertAge, true) // at worst, the latest alerts are repeated
}
