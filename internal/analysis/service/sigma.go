package service

import (
	"context"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/spool"
)

// addFindings adds the alerts of Sigma rules to the batch of out, and returns the findings that
// trigger active responses. It flushes nothing, so that all alerts of an event are committed
// together.
func (s *Service) addFindings(out *output.Worker, ticket spool.Ticket, findings []engine.Finding) (alerts int, responding []*engine.Finding) {
	for i := range findings {
		f := &findings[i]
		if out.Add(f.Event, &f.Verdict) {
			alerts++
		}
		if s.prepareResponse(ticket, f.Event, &f.Verdict) {
			out.Mark()
			responding = append(responding, f)
		}
	}
	return alerts, responding
}

// respondTo triggers the active responses for a result of addFindings.
func (s *Service) respondTo(ctx context.Context, out *output.Worker, findings []*engine.Finding, ofCluster bool) {
	if findings == nil {
		return
	}
	positions := out.Marked()
	for i, position := range positions[len(positions)-len(findings):] { // a panic may have left earlier ones
		s.respond(ctx, out, position, findings[i].Event, &findings[i].Verdict, ofCluster)
	}
}

const (
	// closeDelay is how long the window of a correlation waits after its end for events that are
	// still on their way to it.
	closeDelay = time.Second
	// lagTime is how long windows wait for the rest of a backlog that another node is sending.
	lagTime = 5 * time.Second
)

// closeWindows raises the alerts of the correlations whose windows have ended.
func (s *Service) closeWindows(ctx context.Context) {
	c := &s.cluster
	c.mu.Lock()
	defer c.mu.Unlock()
	c.correlator.Update()
	now, delay := time.Now(), closeDelay
	if now.Before(c.lagUntil) {
		delay += max(c.lag, 0)
	}
	s.writeCorrelated(ctx, c.correlator.CloseWindows(now, delay))
	c.output.Flush()
}

// writeCorrelated adds the correlator's changes and findings to its batch, and responds. The
// caller holds s.cluster.mu.
func (s *Service) writeCorrelated(ctx context.Context, findings []engine.Finding) {
	c := &s.cluster
	c.output.Finish(nil, c.correlator.Changes())
	for _, f := range findings {
		f.Event.Received = time.Now()
	}
	_, responding := s.addFindings(c.output, spool.Ticket{}, findings)
	s.respondTo(ctx, c.output, responding, s.c.CountsCluster)
}
