package node

import (
	"testudo/internal/agents/listener"
	"testudo/internal/agents/syslogport"
	"testudo/internal/agents/traffic"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/metrics"
)

// measureEvents publishes the figures of the listener and of the analysis.
func (n *Node) measureEvents() {
	if n.line.listener != nil {
		n.metrics.ReadAgentPort(n.line.figures)
	}
	if len(n.line.syslog) > 0 {
		n.metrics.ReadSyslogPorts(n.line.syslogFigures)
	}
	if n.analysis.service != nil {
		n.metrics.ReadAnalysis(n.analysis.figures)
	}
}

func (l *line) figures() metrics.AgentPort {
	s, c := l.listener.Statistics(), &l.counts
	sent, failed := l.files.Pushes()
	p := metrics.AgentPort{
		Connections: s.Connections, Agents: l.connected(), ReceivedBytes: s.ReceivedBytes, SentBytes: s.SentBytes,
		Received: map[string]uint64{
			"event": s.Events, "ping": s.Pings, "startup": c.Total(traffic.Startup), "shutdown": c.Total(traffic.Shutdown),
			"keepalive": c.Total(traffic.Keepalive), "answer": c.Total(traffic.Answer),
		},
		Refused: make(map[string]uint64),
		Sent: map[string]uint64{
			"ack": c.Total(traffic.Ack), "active response": c.Total(traffic.ActiveResponse), "request": c.Total(traffic.Request),
			"policy": c.Total(traffic.PolicyDump), "file": c.Total(traffic.File),
		},
		Unsent: s.Unsent, Lost: map[string]uint64{"dropped by the system": s.Drops}, AcceptFailures: s.AcceptFailures,
		Pushes: map[string]uint64{"ok": sent, "failed": failed},
	}
	for reason, count := range s.Refused {
		p.Refused[listener.Reason(reason).String()] = count
	}
	for reason, count := range s.Lost {
		p.Lost[listener.Loss(reason).String()] = count
	}
	return p
}

func (l *line) syslogFigures() metrics.SyslogPorts {
	p := metrics.SyslogPorts{Lost: make(map[string]uint64)}
	for _, port := range l.syslog {
		s := port.Statistics()
		p.Messages += s.Messages
		p.Refused += s.Refused
		p.TooMany += s.TooMany
		p.Lost["dropped by the system"] += s.Drops
		for reason, count := range s.Lost {
			p.Lost[syslogport.Loss(reason).String()] += count
		}
	}
	return p
}

func (a *analysis) figures() metrics.Analysis {
	s := a.service.Statistics()
	f, rules := &s.Files, a.service.Ruleset()
	figures := metrics.Analysis{
		Received: s.Received, Bytes: s.Bytes, Malformed: s.Malformed, Analysed: s.Analysed, Undecoded: s.Undecoded,
		Written: map[string]uint64{"alerts": f.Alerts, "archives": f.Archives, "firewall": f.Firewall},
		Lost:    map[string]uint64{"alerts": f.DroppedAlerts, "archives": f.DroppedArchives, "firewall": f.DroppedFirewall},
		Waiting: s.Waiting, Behind: s.Behind, Limited: s.Limited, Rules: s.Rules, Warnings: rules.Warnings,
		MemoryBytes: s.MemoryBytes, MemoryUsed: s.MemoryUsed, Evicted: s.Evicted,
	}
	if p := rules.Fault; p != nil {
		figures.Fault = &metrics.RulesetFault{File: logging.Quote(p.File), Line: p.Line, Reason: logging.Quote(p.Text)}
	}
	if a.sightings != nil {
		sent, dropped := a.sightings.Counts()
		figures.Sightings = map[string]uint64{"sent": sent, "dropped": dropped}
	}
	return figures
}
