package service

import (
	"context"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/installation/config"
)

// respond triggers the active responses for an event that has just been written to out.
// ofCluster is set for the alert of a cluster-wide rule. It commits the event first, so that a
// crash can't repeat a response.
func (s *Service) respond(ctx context.Context, out *output.Worker, e *event.Event, v *event.Verdict, ofCluster bool) {
	if r := s.c.Responses; r != nil && !v.Dropped && r.Selects(v.Rule) {
		verdict := *v // a copy, so that the caller's verdict stays on the stack
		if position := out.Position(); s.output.Journal().Commit() {
			r.Respond(ctx, &response.Alert{Event: e, Verdict: &verdict, Position: position, Render: out.Render, OfCluster: ofCluster})
		}
	}
}

// responseSettings returns the settings that define the active responses in use.
func (s *Service) responseSettings() *config.Analysis {
	if s.c.Responses == nil {
		return s.settings.Load()
	}
	return s.c.Responses.Settings()
}
