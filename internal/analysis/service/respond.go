package service

import (
	"context"
	"fmt"
	"log/slog"
	"time"

	"testudo/internal/analysis/alerts/output"
	"testudo/internal/analysis/event"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/spool"
	"testudo/internal/installation/config"
)

// prepareResponse reports whether an event triggers active responses. If so, it notes the event
// in the spool, so that a crash can't lose them in silence. Call it before the event is written.
func (s *Service) prepareResponse(ticket spool.Ticket, e *event.Event, v *event.Verdict) bool {
	if !s.responds(v) {
		return false
	}
	if err := s.spool.NoteResponse(ticket, describeResponse(e, v)); err != nil {
		s.diskFailures.Fail(s.log, slog.LevelWarn, "Can't note an active response; a crash could lose it without a message.", slog.Any("err", err))
	}
	return true
}

func (s *Service) responds(v *event.Verdict) bool {
	return s.c.Responses != nil && !v.Dropped && s.c.Responses.Selects(v.Rule)
}

func describeResponse(e *event.Event, v *event.Verdict) string {
	return fmt.Sprintf("rule %d for agent %s at %s", v.Rule.ID, e.AgentID, e.Received.Format(time.DateTime+".000"))
}

// respond triggers the active responses for an alert that out has flushed to the given position.
// ofCluster is set for the alert of a cluster-wide rule. It commits the event first, so that a
// crash can't repeat a response.
func (s *Service) respond(ctx context.Context, out *output.Worker, position int64, e *event.Event, v *event.Verdict, ofCluster bool) {
	if !s.output.Writer().Secure() {
		s.log.Warn("The node is stopping and can't write alerts; an active response may be lost.", slog.String("alert", describeResponse(e, v)))
		return
	}
	verdict := *v // a copy, so that the caller's verdict stays on the stack
	s.c.Responses.Respond(ctx, &response.Alert{Event: e, Verdict: &verdict, Position: position, Render: out.Render, OfCluster: ofCluster})
}

// responseSettings returns the settings that define the active responses in use.
func (s *Service) responseSettings() *config.Analysis {
	if s.c.Responses == nil {
		return s.settings.Load()
	}
	return s.c.Responses.Settings()
}
