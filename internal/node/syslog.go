package node

import (
	"context"
	"errors"
	"fmt"

	"testudo/internal/agents/link/syslogport"
	"testudo/internal/installation/config"
	"testudo/internal/platform/proxy"
)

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
