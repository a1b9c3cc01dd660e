package statusview

import (
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/push"
	"testudo/internal/agents/link/syslogport"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
)

// Listener is the status of the embedded listener, which receives events from
// agents and syslog devices.
type Listener struct {
	Service string   `json:"service"` // always "embedded": the listener runs in this node, not in wazuh-remoted
	Running bool     `json:"running"`
	Port    *Port    `json:"port,omitempty"`   // nil if no agent port is configured
	Syslog  []Syslog `json:"syslog,omitempty"` // one entry per syslog port
}

// Port describes the port that agents connect to. Its counters are totals since
// the node started.
type Port struct {
	Address     string `json:"address"`
	Connections int    `json:"connections"` // open TCP connections
	Agents      int    `json:"agents"`      // number of agents that are currently connected
	Events      uint64 `json:"events"`
	Refused     uint64 `json:"refused"` // rejected messages
	Lost        uint64 `json:"lost"`    // dropped events

	turnsAway            string
	stats                listener.Statistics
	traffic              *traffic.Counts
	pushed, pushesFailed uint64
}

// Syslog describes one syslog port.
type Syslog struct {
	Address  string `json:"address"`
	Protocol string `json:"protocol"` // UDP, TCP or TLS
	Messages uint64 `json:"messages"`
	Refused  uint64 `json:"refused"`
	Lost     uint64 `json:"lost"`

	stats syslogport.Statistics
}

// PortOf returns the status of the agents' port.
func PortOf(l *listener.Listener, files *push.Pusher, counts *traffic.Counts) *Port {
	c := l.Statistics()
	p := &Port{
		Address: l.Addr().String(), Connections: c.Connections,
		Events: c.Events, Refused: c.Unknown, Lost: c.Discarded + c.Drops, stats: c, traffic: counts, turnsAway: l.WhyTurnsAway(),
	}
	p.pushed, p.pushesFailed = files.Pushes()
	l.Connected(func(listener.Peer) bool {
		p.Agents++
		return true
	})
	return p
}

// ListenerOf returns the status of the embedded listener. agents may be nil.
func ListenerOf(running bool, agents *Port, syslog []*syslogport.Port) Listener {
	s := Listener{Service: config.Embedded, Running: running, Port: agents}
	for _, port := range syslog {
		c := port.Statistics()
		lost, refused := c.Totals()
		s.Syslog = append(s.Syslog, Syslog{
			Address: port.Addr().String(), Protocol: port.Protocol(), Messages: c.Messages, Refused: refused, Lost: lost, stats: c,
		})
	}
	return s
}

// Explain implements health.Explainer.
func (s Listener) Explain() health.Finding {
	switch {
	case s.Port == nil:
		return note("Agents don't connect to this node: etc/ossec.conf has no section <remote> for them.")
	case s.Port.turnsAway != "":
		return note("The port for agents, %s, is closed, because %s; %d are still connected.", s.Port.Address, s.Port.turnsAway, s.Port.Agents)
	case s.Running:
		return note("Agents connect at %s; %d are connected.", s.Port.Address, s.Port.Agents)
	}
	return note("The port for agents, %s, is not served yet.", s.Port.Address)
}

// Measure implements status.Measurer.
func (s Listener) Measure(m status.Samples) {
	if s.Port != nil {
		s.Port.measure(m)
	}
	if len(s.Syslog) > 0 {
		measureSyslog(m, s.Syslog)
	}
}

// droppedBySystem is the value of the "reason" metric label for datagrams that the
// kernel dropped.
const droppedBySystem = "dropped by the system"

func (p *Port) measure(m status.Samples) {
	s, total := &p.stats, p.traffic.Total
	refused, lost := map[string]uint64{}, map[string]uint64{droppedBySystem: s.Drops}
	for reason, count := range s.Refused {
		refused[listener.Reason(reason).String()] = count
	}
	for reason, count := range s.Lost {
		lost[listener.Loss(reason).String()] = count
	}
	m.Gauge("agent_connections", "Open TCP connections at the agents' port.", float64(p.Connections))
	m.Gauge("agents_connected", "Agents that are connected to this node now.", float64(p.Agents))
	m.Counter("agent_received_bytes_total", "Bytes received from agents.", float64(s.ReceivedBytes))
	m.Counter("agent_sent_bytes_total", "Bytes sent to agents.", float64(s.SentBytes))
	m.Counters("agent_messages_received_total", "Messages of agents, by kind.", "kind", map[string]uint64{
		"event": s.Events, "ping": s.Pings, "startup": total(traffic.Startup), "shutdown": total(traffic.Shutdown),
		"keepalive": total(traffic.Keepalive), "answer": total(traffic.Answer),
	})
	m.Counters("agent_messages_refused_total", "Messages that were refused at the agents' port, by reason.", "reason", refused)
	m.Counters("agent_messages_sent_total", "Messages to agents, by kind.", "kind", map[string]uint64{
		"ack": total(traffic.Ack), "active response": total(traffic.ActiveResponse), "request": total(traffic.Request),
		"policy": total(traffic.PolicyDump), "file": total(traffic.File),
	})
	m.Counter("agent_messages_unsent_total", "Messages to agents that were lost because the agent reads too slowly.", float64(s.Unsent))
	m.Counters("agent_events_lost_total", "Events of agents that were lost before the analysis, by reason.", "reason", lost)
	m.Counter("agent_accept_failures_total", "Failed attempts to accept an agent's connection, for example for lack of file descriptors.",
		float64(s.AcceptFailures))
	m.Counters("agent_file_pushes_total", "Sent merged.mg files of groups, by result (ok, failed).", "result",
		map[string]uint64{"ok": p.pushed, "failed": p.pushesFailed})
}

// measureSyslog reports the sums over all syslog ports.
func measureSyslog(m status.Samples, ports []Syslog) {
	var messages uint64
	refused, lost := map[string]uint64{}, map[string]uint64{}
	for i := range ports {
		s := &ports[i].stats
		messages += s.Messages
		for reason, count := range s.Lost {
			if why := syslogport.Loss(reason); why.IsRefusal() {
				refused[why.String()] += count
			} else {
				lost[why.String()] += count
			}
		}
	}
	m.Counter("syslog_messages_total", "Syslog messages of devices that went to the analysis.", float64(messages))
	m.Counters("syslog_messages_lost_total", "Syslog messages of devices that were lost or cut, by reason.", "reason", lost)
	m.Counters("syslog_refused_total", "Syslog datagrams and connections that were refused, by reason.", "reason", refused)
}
