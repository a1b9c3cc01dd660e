package service

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/analysis/alerts/agentlabels"
	"testudo/internal/platform/lifecycle"
)

// errNoDatabase is returned if Config.Database is nil.
var errNoDatabase = errors.New("there is no agent database")

// activeAgents returns one page of the ids of the agents connected to this node, in
// ascending order. It returns at most limit ids (-1 for no limit), all greater than
// last. The boolean reports whether there is another page.
func (s *Service) activeAgents(ctx context.Context, last, limit int) (ids []int, more bool, err error) {
	if s.c.Database == nil {
		return nil, false, errNoDatabase
	}
	request := fmt.Sprintf("global get-agents-by-connection-status %d active %s %d", last, s.c.NodeName, limit)
	rows, more, err := agentlabels.Rows[struct{ ID int }](ctx, s.c.Database, request)
	for _, row := range rows {
		ids = append(ids, row.ID)
	}
	return ids, more, err
}

// The counters of disconnected agents are dropped every forgetTime. Each round lists the connected
// agents, so it comes later by forgetTime for each forgetStep counters.
const forgetTime, forgetStep = 5 * time.Second, 1000

// forgetAgents periodically drops the counters of disconnected agents until ctx ends.
func (s *Service) forgetAgents(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, forgetTime*time.Duration(1+s.countedAgents()/forgetStep)) {
		if s.countedAgents() == 0 {
			continue
		}
		if err := s.forgetGone(ctx); err != nil && ctx.Err() == nil {
			s.askFailures.Fail(s.log, slog.LevelWarn, "Can't query the connected agents; keeping the counters of disconnected agents for now", slog.Any("error", err))
		}
	}
	return nil
}

func (s *Service) countedAgents() (n int) {
	for _, w := range s.workers {
		w.counter.mu.Lock()
		n += len(w.counter.agents)
		w.counter.mu.Unlock()
	}
	return n
}

func (s *Service) forgetGone(ctx context.Context) error {
	before := time.Now().Add(-forgetTime) // agents first seen after this are kept: the database may not list them as active yet
	active := map[int]bool{}
	for last, more := 0, true; more; {
		ids, due, err := s.activeAgents(ctx, last, -1)
		if err != nil {
			return err
		}
		for _, id := range ids {
			active[id] = true
			last = id
		}
		more = due && len(ids) > 0
	}
	for _, w := range s.workers {
		w.counter.forget(active, before)
	}
	return nil
}
