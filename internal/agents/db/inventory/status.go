package inventory

import (
	"time"

	"testudo/internal/platform/status"
)

// Counts holds the counters of a Store since it was opened.
type Counts struct {
	Committed uint64        `json:"committed"`  // commands from Post and Query, including refused ones
	Refused   uint64        `json:"refused"`    // posted commands that were invalid
	Lost      uint64        `json:"lost"`       // commands that were discarded because a file couldn't be written
	Unknown   uint64        `json:"unknown"`    // commands that were dropped because their agent isn't registered
	OverLimit uint64        `json:"over_limit"` // commands that were refused because a file was at its size limit
	Commits   uint64        `json:"commits"`
	Failures  uint64        `json:"failures"` // failed attempts to write a file
	Opened    uint64        `json:"opened"`   // how often a file was opened
	Blocked   time.Duration `json:"-"`        // how long calls of Post have waited, in total
}

// Status is the state of a Store, as /status shows it.
type Status struct {
	OpenFiles     int `json:"open_files"`
	QueuedBytes   int `json:"queued_bytes"`   // memory of the commands that aren't committed yet
	CachedResults int `json:"cached_results"` // number of cached results of policy checks
	Counts
}

// Status returns the current state.
func (s *Store) Status() *Status {
	s.mu.Lock()
	defer s.mu.Unlock()
	return &Status{OpenFiles: len(s.open), QueuedBytes: s.queueBytes, CachedResults: s.cachedResults, Counts: s.counts}
}

// Measure implements status.Measurer.
func (s *Status) Measure(m status.Samples) {
	m.Gauge("agent_data_open_files", "Open databases of single agents.", float64(s.OpenFiles))
	m.Gauge("agent_data_queued_bytes", "Memory of the commands that wait to be committed to the databases of single agents.", float64(s.QueuedBytes))
	m.Gauge("agent_data_cached_results", "Results of policy checks that are cached in memory.", float64(s.CachedResults))
	m.Counter("agent_data_commands_total", "Commands of the analysis that the databases of single agents have finished.", float64(s.Committed))
	m.Counter("agent_data_refused_total", "Queued commands that the database of an agent refused.", float64(s.Refused))
	m.Counter("agent_data_lost_total", "Commands dropped because the database of an agent couldn't be written.", float64(s.Lost))
	m.Counter("agent_data_unknown_total", "Commands dropped because their agent doesn't exist.", float64(s.Unknown))
	m.Counter("agent_data_over_limit_total", "Commands refused because the database of an agent had reached its size limit.", float64(s.OverLimit))
	m.Counter("agent_data_commits_total", "Transactions on the databases of single agents.", float64(s.Commits))
	m.Counter("agent_data_failures_total", "Failed attempts to write the database of an agent.", float64(s.Failures))
	m.Counter("agent_data_opened_total", "Times that the database of an agent was opened.", float64(s.Opened))
	m.Counter("agent_data_blocked_seconds_total", "Time in which the analysis had to wait because the queue of commands was full.", s.Blocked.Seconds())
}
