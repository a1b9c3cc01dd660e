package node

import (
	"context"

	"testudo/internal/analysis/input/agentless"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

// newAgentless builds the service that monitors agentless devices. It sends their events to
// the analysis engine, whether embedded or external.
func newAgentless(b *base, events events) *service {
	s, set := new(service), &b.cfg.Agentless
	b.warnOfUnusable("agentless-unusable", "A device isn't checked", set.Unusable)
	if !b.plan.Embeds(config.AgentlessService) || len(set.Checks) == 0 {
		return s
	}
	options := agentless.Options{
		Home: b.home, Checks: set.Checks, TimeLimit: b.cfg.Testudo.Agentless.TimeLimit, Submit: events.Submit,
		UID: b.uid, GID: b.gid, Log: b.log.With(logging.Task("Agentless")), Health: b.health, Metrics: b.metrics,
	}
	s.provide(config.AgentlessService, func(ctx context.Context) error { return agentless.Run(ctx, options) })
	sections := forward.Sections(func(name string) *jsontext.Object { return agentless.ConfigSection(set.Checks, name) })
	s.serveSettings(b, config.AgentlessService, forward.ConfigSocket(config.AgentlessService), sections.Answer)
	return s
}
