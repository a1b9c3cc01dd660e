package node

import (
	"context"

	"testudo/internal/feature/heartbeat"
	"testudo/internal/installation/config"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/layout"
	"testudo/internal/node/services"
	"testudo/internal/platform/status"
)

// heartbeats holds the heartbeat's settings and state. The master's role makes the calls.
type heartbeats struct {
	service
	sender *heartbeat.Sender
}

func newHeartbeats(b *base, whyNoAlerts func(context.Context) string) *heartbeats {
	s := new(heartbeats)
	s.sender = heartbeat.New(heartbeat.Config{Settings: b.cfg.Heartbeat, WhyNot: whyNoAlerts, Log: b.taskLog("Health")})
	s.show(snapshotOf("heartbeat", s.sender.Status))
	owns := func(c *config.Config) []any { return []any{&c.Heartbeat} }
	s.applies("heartbeat", owns, func(_ context.Context, next *config.Config) error {
		s.sender.Use(next.Heartbeat)
		return nil
	})
	return s
}

func (s *roleRunner) masterHeartbeat(_ context.Context, r *role) (rolePart, error) {
	run := func(ctx context.Context) error { return s.heartbeat.Run(ctx, r.health.Scope()) }
	return rolePart{lateTasks: []task{{"heartbeat", run}}}, nil
}

// whyNoAlerts returns why an event that arrives now wouldn't become an alert, or "".
func (n *instance) whyNoAlerts(ctx context.Context) string {
	if reason := n.whyNotReady(); reason != "" {
		return reason
	}
	for _, c := range n.health.All() {
		if c.StopsAlerts && c.Severity == status.Critical {
			return "it has the problem " + c.Name
		}
	}
	disk := diskreserve.At(n.path(layout.AlertsDir))
	if disk.Total > 0 && disk.Room() <= 0 {
		return "its disk has no room for alerts" // without events, no write has failed yet
	}
	if n.analyser() != nil && !n.analyser().IsAnalysing() {
		return "its analysis makes no progress"
	}
	ctx, cancel := context.WithTimeout(ctx, services.ProbeTime)
	defer cancel()
	if n.analyser() == nil && !services.IsServed(ctx, n.cfg.Home, config.AnalysisService) {
		return "its external analysis doesn't answer"
	}
	return ""
}
