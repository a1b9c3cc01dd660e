package service

import (
	"time"

	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/spool"
)

// Statistics holds the counters of a Service since its start, and its current load.
type Statistics struct {
	Running bool // the service is analysing events
	Rules   int

	Received  uint64            // number of events received
	Bytes     uint64            // total size of all messages
	Malformed uint64            // messages that couldn't be parsed
	Analysed  uint64            // events that were matched against the rules
	Undecoded map[string]uint64 // messages that are malformed or couldn't be stored, per module name
	GaveUp    uint64            // how often a decoder's or rule's pattern search gave up at its limit
	Files     alertwriter.Stats

	Spool   spool.Statistics
	Backlog time.Duration // how long the oldest waiting event has waited, in whole seconds
	Behind  time.Duration // time during which senders were blocked because the analysis was behind
	Limited time.Duration // time during which the EPS limit held workers back

	MemoryBytes int64   // size of the events stored for frequency rules
	MemoryUsed  float64 // highest usage of any event store for frequency rules, from 0 to 1
	Evicted     uint64  // stored events that were dropped early for lack of memory
}

// moduleNames names the agent modules whose messages Config.Modules decodes.
var moduleNames = map[component]string{
	fromSyscheck: "syscheck", fromRootcheck: "rootcheck", fromSCA: "sca", fromSyscollector: "syscollector", fromHostInfo: "hostinfo",
	fromEventChannel: "eventchannel", fromDBSync: "dbsync", fromUpgrade: "upgrade", fromCISCAT: "ciscat",
}

// Running reports whether the service is analysing events. It is true from when the
// ruleset is loaded until Run ends.
func (s *Service) Running() bool { return s.running.Load() }

// Statistics returns the current statistics.
func (s *Service) Statistics() Statistics {
	total := s.totals()
	st := Statistics{
		Running: s.Running(), Received: total.received, Bytes: total.bytes, Malformed: total.refused, Analysed: total.processed,
		Undecoded: make(map[string]uint64, len(moduleNames)), Behind: s.behind.Total(), Limited: s.limit.waited(), GaveUp: s.gaveUp.Load(),
		Spool: s.spool.Statistics(), Backlog: s.Backlog(),
	}
	for from, name := range moduleNames {
		for _, w := range s.workers {
			st.Undecoded[name] += w.counter.undecodedFrom(from)
		}
	}
	select {
	case <-s.ready:
		st.Rules, st.Files = len(s.rules.Load().Rules.Rules), s.output.Writer().Stats()
		for _, u := range s.engine.MemoryUsage() {
			st.MemoryBytes, st.Evicted = st.MemoryBytes+u.Bytes, st.Evicted+u.Evicted
			st.MemoryUsed = max(st.MemoryUsed, float64(u.Bytes)/float64(u.Limit))
		}
	default:
	}
	return st
}
