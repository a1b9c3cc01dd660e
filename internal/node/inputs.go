package node

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/agents/link/syslogport"
	"testudo/internal/analysis/input/agentless"
	"testudo/internal/analysis/input/localfile"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/descriptors"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/proxy"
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

// maxOpenLogs is the maximum number of log files that a node keeps open.
const maxOpenLogs = 256

// newLocalLogs builds the reader of this machine's logs. Its events go to the embedded or the
// external analysis.
func newLocalLogs(b *base, to *analysis) *service {
	s := new(service)
	if !b.plan.Embeds(config.LocalLogService) {
		return s
	}
	options := localfile.Options{
		Home: b.home, Files: &b.cfg.LocalFiles, Submit: to.events.Submit,
		UID: b.uid, GID: b.gid, Log: b.log.With(logging.Task("Local logs")), Health: b.health, Metrics: b.metrics,
	}
	if to.analyser != nil { // an external analysis needs no Flush: events written to its socket survive a crash of this process
		options.Flush = to.analyser.Flush
	}
	hasLogs := len(b.cfg.LocalFiles.List) > 0
	if hasLogs {
		options.MaxOpen = b.budget.Claim("local_logs", descriptors.Medium, maxOpenLogs).Limit()
	}
	collector := localfile.New(options)
	if hasLogs {
		s.provide(config.LocalLogService, collector.Run)
	}
	s.serveSettings(b, config.LocalLogService, forward.ConfigSocket(config.LocalLogService), collector.Answer)
	return s
}

// syslogPorts receives syslog from devices without an agent. It is a part of services.listener.
type syslogPorts struct {
	service
	ports []*syslogport.Port
}

// newSyslog opens a port for each <remote> section with the connection "syslog".
func newSyslog(b *base, events events) (*syslogPorts, error) {
	s := &syslogPorts{service: service{stage: stageListener}}
	if !b.plan.Embeds(config.ListenerService) {
		return s, nil
	}
	gate := b.proxyGate("syslog", "Syslog")
	for i := range b.cfg.Remote.Syslog {
		port, err := openSyslog(b, &b.cfg.Remote.Syslog[i], gate)
		if errors.Is(err, syslogport.ErrNobodyAllowed) {
			b.taskLog("Syslog").Error(err.Error())
			return s, nil
		}
		if err != nil {
			return s, fmt.Errorf("receive syslog: %w%s", err, listenerHint(err))
		}
		s.ports = append(s.ports, port)
		s.onClose(always(port.Close))
		s.run("syslog at "+port.Addr().String(), func(ctx context.Context) error { return port.Run(ctx, events) })
	}
	return s, nil
}

func openSyslog(b *base, section *config.RemotePort, gate *proxy.Gate) (*syslogport.Port, error) {
	secure, err := syslogport.SectionTLS(b.cfg, section)
	if err != nil {
		return nil, err
	}
	return syslogport.New(syslogport.Config{
		Address: section.Address(), UDP: section.UDP, IPv6: section.IPv6, TLS: secure,
		Allowed: b.cfg.Remote.Allowed, Denied: b.cfg.Remote.Denied, Proxy: gate, Descriptors: b.budget, Health: b.health, Log: b.taskLog("Syslog"),
	})
}
