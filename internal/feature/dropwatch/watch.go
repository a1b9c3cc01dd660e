package dropwatch

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/internal/agents/link/listener"
	"testudo/internal/cluster/exchange/agentdrops"
	"testudo/internal/platform/lifecycle"
)

const (
	roundInterval = 10 * time.Second
	// settleRounds is the delay of a question. An agent renews its counters only every 60 s, and
	// may go on dropping lines for 5 s after it has connected.
	settleRounds = 7
	// quietRounds is the further delay after new drops, so that an overloaded agent raises few alerts.
	quietRounds = 23
	// minQueue is the smallest queue that an agent can have. An agent that has dropped lines has a
	// full queue to send.
	minQueue = 127

	maxPerRound = 500
	askAtOnce   = 100
	answerTime  = 5 * time.Second
)

// Agents gives access to a node's connected agents.
type Agents struct {
	All iter.Seq[listener.Activity]
	Ask func(ctx context.Context, id string, request []byte) ([]byte, error)
}

// Watcher asks the agents that may have dropped lines, and reports the counters that have changed.
type Watcher struct {
	Agents
	Report   func(context.Context, agentdrops.Report) error
	Interval time.Duration // between rounds; 0 for the default
	Log      *slog.Logger

	round     int
	watched   map[string]*watched // the connected agents, by ID
	reporting sync.Mutex          // the master takes only a few requests at a time
}

type watched struct {
	connection uint64 // when the latest question was planned
	events     uint64 // likewise
	answeredAt uint64 // the agent's events at its latest answer
	reported   uint64 // the fingerprint of the counters that Report has taken

	seen, due, quietUntil int // rounds; due is 0 if no question is planned
}

type question struct {
	listener.Activity
	state *watched
}

func (q question) newEvents() uint64 { return q.Events - q.state.answeredAt }

// Run asks agents until ctx ends.
func (w *Watcher) Run(ctx context.Context) error {
	w.watched = map[string]*watched{}
	interval := cmp.Or(w.Interval, roundInterval)
	for lifecycle.Sleep(ctx, lifecycle.Aligned(interval)) {
		w.round++
		var asking errgroup.Group
		asking.SetLimit(askAtOnce)
		for _, q := range w.plan() {
			asking.Go(func() error { return w.check(ctx, q) })
		}
		if err := asking.Wait(); err != nil {
			w.Log.Debug("Can't check some agents for dropped log lines; retrying later.", slog.Any("error", err))
		}
	}
	return nil
}

// plan returns this round's questions. Agents with the most events since their last answer go first.
func (w *Watcher) plan() []question {
	due := top[question]{limit: maxPerRound, weight: question.newEvents}
	for a := range w.All {
		s, isKnown := w.watched[a.ID]
		if !isKnown {
			s = new(watched)
			w.watched[a.ID] = s
		}
		s.seen = w.round
		hasConnected := !isKnown || a.Connection != s.connection
		wasBusy := a.Events-s.events >= minQueue && w.round >= s.quietUntil
		switch {
		case s.due == 0 && (hasConnected || wasBusy):
			s.connection = a.Connection
			s.events = a.Events
			s.due = w.round + settleRounds
		case s.due != 0 && s.due <= w.round:
			due.add(question{a, s})
		}
	}
	maps.DeleteFunc(w.watched, func(_ string, s *watched) bool { return s.seen != w.round })
	return due.sorted()
}

// check asks one agent. After an error, the question stays planned.
func (w *Watcher) check(ctx context.Context, q question) error {
	s := q.state
	s.due = w.round + settleRounds
	counts, err := w.counts(ctx, q.ID)
	switch sum := fingerprint(counts); {
	case errors.Is(err, errNoCounters): // ask again only after further events
	case err != nil:
		return err
	case sum != s.reported:
		if err := w.report(ctx, agentdrops.Report{ID: q.ID, Name: q.Name, Counts: counts}); err != nil {
			return err
		}
		s.reported = sum
		s.quietUntil = w.round + quietRounds
	}
	s.due = 0
	s.answeredAt = q.Events
	return nil
}

func (w *Watcher) report(ctx context.Context, r agentdrops.Report) error {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	w.reporting.Lock()
	defer w.reporting.Unlock()
	if err := ctx.Err(); err != nil { // by now, another node may have newer counters
		return err
	}
	return w.Report(ctx, r)
}

// top keeps the heaviest of the values that it is given.
type top[T any] struct {
	limit  int
	weight func(T) uint64
	values []T
}

func (t *top[T]) add(value T) {
	t.values = append(t.values, value)
	if len(t.values) == 2*t.limit {
		t.values = t.sorted()
	}
}

// sorted returns at most limit values, the heaviest first.
func (t *top[T]) sorted() []T {
	slices.SortFunc(t.values, func(a, b T) int { return cmp.Compare(t.weight(b), t.weight(a)) })
	return t.values[:min(len(t.values), t.limit)]
}
