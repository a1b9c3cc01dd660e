package node

import (
	"context"
	"fmt"

	"testudo/internal/agents/link/syslogport"
	"testudo/internal/analysis/input/agentless"
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/realip"
	"testudo/internal/platform/status"
)

// agentlessUnusable means that a device isn't checked, because its section has a mistake
// (docs/get-logs-in.md#check-a-device-with-a-script).
var agentlessUnusable = status.Declaration{
	Name:     "agentless-unusable",
	Severity: status.Warning,
	Title:    "The settings of an agentless check have a mistake",
}

// newAgentless builds the service that monitors agentless devices. It sends their events to
// the analysis engine, whether embedded or external.
func newAgentless(b *base, events events) *service {
	return rebuildable{
		name:     "agentless checks",
		owns:     func(c *config.Config) []any { return []any{&c.Agentless, &c.Testudo.Agentless} },
		unusable: func(c *config.Config) []config.Problem { return c.Agentless.Unusable },
		build: func(s *service, cfg *config.Config, health *status.Board) {
			set := &cfg.Agentless
			warnOfUnusable(health, agentlessUnusable, "A device isn't checked", set.Unusable)
			if !b.plan.Embeds(config.AgentlessService) || len(set.Checks) == 0 {
				return
			}
			options := agentless.Options{
				Home: b.home, Checks: set.Checks, TimeLimit: cfg.Testudo.Agentless.TimeLimit, Submit: events.Submit,
				Log: b.taskLog("Agentless"), Health: health, Metrics: b.metrics,
			}
			s.provide(config.AgentlessService, func(ctx context.Context) error { return agentless.Run(ctx, options) })
			sections := forward.Sections(func(name string) *jsontext.Object { return agentless.ConfigSection(set.Checks, name) })
			s.serveSettings(b, config.AgentlessService, forward.ConfigSocket(config.AgentlessService), sections.Answer)
		},
	}.service(b)
}

// maxOpenLogs is the maximum number of log files that a node keeps open.
const maxOpenLogs = 256

// newLocalLogs builds the reader of this machine's logs. Its events go to the embedded or the
// external analysis.
func newLocalLogs(b *base, to *analysis) *service {
	if !b.plan.Embeds(config.LocalLogService) {
		return new(service)
	}
	var collector *localfile.Collector
	return rebuildable{
		name:     "local logs",
		owns:     func(c *config.Config) []any { return []any{&c.LocalFiles} },
		unusable: func(c *config.Config) []config.Problem { return c.LocalFiles.Unusable },
		build: func(s *service, cfg *config.Config, health *status.Board) {
			options := localfile.Options{
				Home: b.home, Files: &cfg.LocalFiles, Submit: to.events.Submit, Previous: collector, Losses: b.losses,
				Log: b.taskLog("Local logs"), Health: health, Metrics: b.metrics, Notifier: b.notifier,
			}
			if to.analyser != nil {
				options.Spool = to.analyser.Spool()
			}
			hasLogs := len(cfg.LocalFiles.List) > 0
			if hasLogs {
				options.MaxOpen = b.budget.Claim("local_logs", descriptors.Medium, maxOpenLogs).Limit()
			}
			collector = localfile.New(options)
			if hasLogs {
				s.provide(config.LocalLogService, collector.Run)
			}
			s.serveSettings(b, config.LocalLogService, forward.ConfigSocket(config.LocalLogService), collector.Answer)
		},
	}.service(b)
}

// syslogPorts receives syslog from devices without an agent. It is a part of services.listener.
type syslogPorts struct {
	service
	ports ports[*syslogport.Port]
}

// newSyslog opens a port for each <remote> section with the connection "syslog".
func newSyslog(b *base, events events) (*syslogPorts, error) {
	s := &syslogPorts{stage: stageListener}
	if !b.cfg.Runs(config.ListenerService) {
		return s, nil
	}
	s.ports.parts = s.newParts(b, "syslog ports")
	gate := b.proxyGate("syslog", "Syslog")
	use := func(_ context.Context, cfg *config.Config) error { return s.use(b, cfg, gate, events) }
	s.applies("syslog ports", func(c *config.Config) []any { return []any{&c.Remote.Syslog, &c.Remote.Allowed, &c.Remote.Denied} }, use)
	if err := s.use(b, b.cfg, gate, events); err != nil {
		return s, fmt.Errorf("receive syslog: %w%s", err, listenerHint(err))
	}
	return s, nil
}

// use switches to the ports of cfg. An unchanged port keeps its connections.
func (s *syslogPorts) use(b *base, cfg *config.Config, gate *realip.Gate, events events) error {
	sections := cfg.Remote.Syslog
	if len(sections) > 0 && len(cfg.Remote.Allowed) == 0 {
		b.taskLog("Syslog").Error(syslogport.ErrNobodyAllowed.Error())
		sections = nil
	}
	wanted, settings := make([]*port[*syslogport.Port], len(sections)), make([]syslogport.Config, len(sections))
	for i, section := range sections {
		secure, err := syslogport.SectionTLS(cfg, &section)
		if err != nil {
			return err
		}
		settings[i] = syslogport.Config{
			Address:     section.Address(),
			UDP:         section.UDP,
			IPv6:        section.IPv6,
			TLS:         secure,
			Allowed:     cfg.Remote.Allowed,
			Denied:      cfg.Remote.Denied,
			Proxy:       gate,
			Sockets:     b.options.Sockets,
			Losses:      b.losses,
			Descriptors: b.budget,
			Suspended:   b.suspendsSyslog,
			Health:      b.health.Scope(),
			Log:         b.taskLog("Syslog"),
		}
		key := [...]any{section.Address(), section.UDP, section.IPv6, section.TLS}
		wanted[i] = &port[*syslogport.Port]{number: section.Port, udp: section.UDP, settings: key, open: func(part *service) (*syslogport.Port, error) {
			p, err := syslogport.New(settings[i])
			if err == nil {
				part.onClose(always(settings[i].Health.ClearOwn))
				part.onClose(always(p.Close))
				part.run("syslog at "+p.Addr().String(), func(ctx context.Context) error { return p.Run(ctx, events) })
			}
			return p, err
		}}
	}
	if err := s.ports.use(wanted); err != nil {
		return err
	}
	for i, p := range s.ports.servers() {
		p.Use(settings[i])
	}
	return nil
}
