package service

import (
	"time"

	"testudo/internal/analysis/journal"
)

// Statistics are the figures of a Service since its start.
type Statistics struct {
	Running bool // events are analysed now
	Rules   int

	Received  uint64            // events
	Bytes     uint64            // of all messages
	Malformed uint64            // messages that are no events
	Analysed  uint64            // events that the rules saw
	Undecoded map[string]uint64 // events that only the archives get, by module: nothing here decodes them
	Files     journal.Stats

	Waiting int           // events that no worker has taken yet
	Behind  time.Duration // in which senders had to wait for a worker
	Limited time.Duration // in which the limit of events a second held workers back

	MemoryBytes int64   // of the events that frequency rules remember
	MemoryUsed  float64 // share of its limit that the fullest memory takes
	Evicted     uint64  // events that a rule has lost because a memory was full
}

// moduleNames are the parts of agents whose messages Modules decode.
var moduleNames = map[component]string{
	fromSyscheck: "syscheck", fromRootcheck: "rootcheck", fromSCA: "sca", fromSyscollector: "syscollector", fromHostInfo: "hostinfo",
	fromEventChannel: "eventchannel", fromDBSync: "dbsync", fromUpgrade: "upgrade", fromCISCAT: "ciscat",
}

// Running tells whether events are analysed: from the time that the ruleset is loaded
// until Run ends.
func (s *Service) Running() bool { return s.running.Load() }

// Statistics returns the figures.
func (s *Service) Statistics() Statistics {
	total := s.totals()
	st := Statistics{
		Running: s.Running(), Received: total.received, Bytes: total.bytes, Malformed: total.refused, Analysed: total.processed,
		Undecoded: make(map[string]uint64, len(moduleNames)), Behind: s.behind.Total(), Limited: s.limit.waited(),
	}
	for from, name := range moduleNames {
		for _, w := range s.workers {
			st.Undecoded[name] += w.counter.undecodedFrom(from)
		}
	}
	for _, w := range s.workers {
		waiting, _ := w.inbox.waiting()
		st.Waiting += waiting
	}
	select {
	case <-s.ready:
		st.Rules, st.Files = len(s.rules.Load().Rules.Rules), s.output.Journal().Stats()
		for _, u := range s.engine.MemoryUsage() {
			st.MemoryBytes, st.Evicted = st.MemoryBytes+u.Bytes, st.Evicted+u.Evicted
			st.MemoryUsed = max(st.MemoryUsed, float64(u.Bytes)/float64(u.Limit))
		}
	default:
	}
	return st
}
