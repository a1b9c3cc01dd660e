package metrics

import (
	"strconv"
	"time"
)

// AgentPort is what a node publishes of the port that agents connect to. The keys of
// its maps are from fixed lists. Numbers count since the start unless they say "now".
type AgentPort struct {
	Connections int // over TCP, now
	Agents      int // that can be sent messages, now

	ReceivedBytes, SentBytes uint64
	Received                 map[string]uint64 // messages by kind
	Refused                  map[string]uint64 // messages by reason
	Sent                     map[string]uint64 // messages by kind
	Unsent                   uint64            // messages to agents that read too slowly
	Lost                     map[string]uint64 // events by reason
	AcceptFailures           uint64
	Pushes                   map[string]uint64 // merged.mg by result
}

// ReadAgentPort has the figures of the agents' port read for each answer to /metrics.
// It is called once.
func (s *Set) ReadAgentPort(read func() AgentPort) {
	if s == nil {
		return
	}
	type t = AgentPort
	s.Registry.MustRegister(readings[t]{read: read, series: []reading[t]{
		gauged("agent_connections", "TCP connections at the agents' port that are open now.", func(p *t) int { return p.Connections }),
		gauged("agents_connected", "Agents that are connected to this node now.", func(p *t) int { return p.Agents }),
		counted("agent_received_bytes_total", "Bytes received from agents.", func(p *t) uint64 { return p.ReceivedBytes }),
		counted("agent_sent_bytes_total", "Bytes sent to agents.", func(p *t) uint64 { return p.SentBytes }),
		countedBy("kind", "agent_messages_received_total", "Messages of agents, by kind.", func(p *t) map[string]uint64 { return p.Received }),
		countedBy("reason", "agent_messages_refused_total", "Messages that were refused at the agents' port, by reason.", func(p *t) map[string]uint64 { return p.Refused }),
		countedBy("kind", "agent_messages_sent_total", "Messages to agents, by kind.", func(p *t) map[string]uint64 { return p.Sent }),
		counted("agent_messages_unsent_total", "Messages to agents that were lost because the agent reads too slowly.", func(p *t) uint64 { return p.Unsent }),
		countedBy("reason", "agent_events_lost_total", "Events of agents that were lost before the analysis, by reason.", func(p *t) map[string]uint64 { return p.Lost }),
		counted("agent_accept_failures_total", "Attempts to accept a connection of an agent that failed, for want of file descriptors for instance.",
			func(p *t) uint64 { return p.AcceptFailures }),
		countedBy("result", "agent_file_pushes_total", "Sent merged.mg files of groups, by result (ok, failed).", func(p *t) map[string]uint64 { return p.Pushes }),
	}})
}

// SyslogPorts is what a node publishes of the ports for devices without an agent.
type SyslogPorts struct {
	Messages uint64            // given to the analysis
	Lost     map[string]uint64 // by reason
	Refused  uint64            // from addresses that aren't allowed
	TooMany  uint64            // connections closed because there were too many
}

// ReadSyslogPorts has the figures of the syslog ports read for each answer to /metrics.
// It is called once.
func (s *Set) ReadSyslogPorts(read func() SyslogPorts) {
	if s == nil {
		return
	}
	type t = SyslogPorts
	s.Registry.MustRegister(readings[t]{read: read, series: []reading[t]{
		counted("syslog_messages_total", "Syslog messages of devices that went to the analysis.", func(p *t) uint64 { return p.Messages }),
		countedBy("reason", "syslog_messages_lost_total", "Syslog messages of devices that were lost, by reason.", func(p *t) map[string]uint64 { return p.Lost }),
		countedBy("reason", "syslog_refused_total", "Syslog datagrams and connections that were refused, by reason (address, too many).",
			func(p *t) map[string]uint64 { return map[string]uint64{"address": p.Refused, "too many": p.TooMany} }),
	}})
}

// Analysis is what a node publishes of the analysis of events. Numbers count since the
// start unless they say "now".
type Analysis struct {
	Received  uint64            // events
	Bytes     uint64            // of all messages
	Malformed uint64            // messages that are no events
	Analysed  uint64            // events that the rules saw
	Undecoded map[string]uint64 // events by kind that only the archives get

	Written map[string]uint64 // events by log file
	Lost    map[string]uint64 // the same, for want of room

	Waiting int           // events, now
	Behind  time.Duration // in which senders had to wait for the analysis
	Limited time.Duration // in which the limit of events a second held the analysis back

	Rules    int           // now
	Warnings int           // about the ruleset in use
	Fault    *RulesetFault // nil unless the files of the ruleset have an error now

	MemoryBytes int64             // of frequency rules, now
	MemoryUsed  float64           // share of its limit that the fullest memory takes now
	Evicted     uint64            // events that a rule has lost because a memory was full
	Sightings   map[string]uint64 // events for the master to count, by result
}

// RulesetFault is an error in a file of the ruleset. Its texts are valid UTF-8.
type RulesetFault struct {
	File   string
	Line   int
	Reason string
}

// ReadAnalysis has the figures of the analysis read for each answer to /metrics. It is
// called once.
func (s *Set) ReadAnalysis(read func() Analysis) {
	if s == nil {
		return
	}
	type t = Analysis
	s.Registry.MustRegister(readings[t]{read: read, series: []reading[t]{
		counted("events_received_total", "Events that the analysis received.", func(a *t) uint64 { return a.Received }),
		counted("events_received_bytes_total", "Bytes of the messages that the analysis received.", func(a *t) uint64 { return a.Bytes }),
		counted("events_malformed_total", "Messages to the analysis that are no events.", func(a *t) uint64 { return a.Malformed }),
		counted("events_analysed_total", "Events that the rules saw.", func(a *t) uint64 { return a.Analysed }),
		countedBy("kind", "events_undecoded_total", "Events of kinds that have no decoder here, by kind: only the archives get them.",
			func(a *t) map[string]uint64 { return a.Undecoded }),
		countedBy("file", "log_records_written_total", "Events in log files, by file (alerts, archives, firewall).", func(a *t) map[string]uint64 { return a.Written }),
		countedBy("file", "log_records_lost_total", "Events missing in log files because these couldn't be written for too long, by file (alerts, archives, firewall).",
			func(a *t) map[string]uint64 { return a.Lost }),
		gauged("events_waiting", "Events that wait for the analysis now.", func(a *t) int { return a.Waiting }),
		lasted("events_blocked_seconds_total", "Time in which agents and programs had to wait because the analysis was behind.", func(a *t) time.Duration { return a.Behind }),
		lasted("events_limited_seconds_total", "Time in which the limit of events a second (<eps>) held the analysis back.", func(a *t) time.Duration { return a.Limited }),
		gauged("rules", "Rules in use.", func(a *t) int { return a.Rules }),
		gauged("ruleset_broken", "1 while the files of the ruleset have an error and the last good ruleset stays in use, else 0.", func(a *t) int {
			if a.Fault != nil {
				return 1
			}
			return 0
		}),
		labelled([]string{"file", "line", "reason"}, "ruleset_error_info", "The first error of a broken ruleset.", func(a *t) []string {
			if a.Fault == nil {
				return nil
			}
			return []string{a.Fault.File, strconv.Itoa(a.Fault.Line), a.Fault.Reason}
		}),
		gauged("ruleset_warnings", "Warnings about the ruleset in use, such as rules that are left out.", func(a *t) int { return a.Warnings }),
		gauged("correlation_memory_bytes", "Memory of the events that frequency rules remember.", func(a *t) int64 { return a.MemoryBytes }),
		gauged("correlation_memory_used_ratio", "Share of its limit that the fullest memory of frequency rules takes.", func(a *t) float64 { return a.MemoryUsed }),
		counted("correlation_evicted_total", "Events that a frequency rule forgot early because its memory was full.", func(a *t) uint64 { return a.Evicted }),
		countedBy("result", "correlation_sightings_total", "Events for the master to count over the cluster, by result (sent, dropped).",
			func(a *t) map[string]uint64 { return a.Sightings }),
	}})
}

// AlertDelay records how long the oldest alert of a write took from the arrival of its
// event to the file.
func (s *Set) AlertDelay(d time.Duration) {
	if s != nil {
		s.alertDelay.Observe(d.Seconds())
	}
}
