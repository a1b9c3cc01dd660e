package statusview

import (
	"strconv"
	"time"

	"testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// Analysis is the status of the embedded analysis service, as /status shows it.
type Analysis struct {
	Service string  `json:"service"` // always "embedded"
	Running bool    `json:"running"` // false while the ruleset is broken
	Events  *Events `json:"events,omitempty"`

	stats     service.Statistics
	ruleset   service.RulesetState
	unsent    map[string]uint64 // messages that were dropped, by socket
	sightings map[string]uint64 // counters of the events that nodes send to the master for cluster-wide frequency rules; may be nil
}

// Events holds the counters of the embedded analysis service since it started.
type Events struct {
	Rules    int        `json:"rules"`
	Sigma    int        `json:"sigma_rules"`
	LeftOut  int        `json:"sigma_rules_left_out"`
	Loaded   *time.Time `json:"rules_loaded,omitempty"`
	Received uint64     `json:"received"`
	Analysed uint64     `json:"analysed"`
	Alerts   uint64     `json:"alerts"`  // alerts written to the log files
	Lost     uint64     `json:"lost"`    // records dropped because a log file couldn't be written
	Waiting  int        `json:"waiting"` // events currently queued
}

// AnalysisOf returns the status of the embedded analysis. unsent maps each socket to the
// number of dropped messages. sightings maps each outcome to the number of events shared
// with the master, and may be nil.
func AnalysisOf(a *service.Service, unsent, sightings map[string]uint64) *Analysis {
	c, ruleset := a.Statistics(), a.Ruleset()
	f := &c.Files
	return &Analysis{Service: config.Embedded, Running: c.Running, stats: c, ruleset: ruleset, unsent: unsent, sightings: sightings, Events: &Events{
		Rules: c.Rules, Loaded: OptionalTime(ruleset.Loaded), Received: c.Received, Analysed: c.Analysed, Alerts: f.Alerts,
		Lost: f.DroppedArchives + f.DroppedFirewall, Waiting: c.Spool.Waiting, Sigma: ruleset.Sigma, LeftOut: ruleset.LeftOut,
	}}
}

// Explain implements health.Explainer.
func (a *Analysis) Explain() health.Finding {
	if !a.Running {
		return note("No events are analysed until the ruleset is loaded.")
	}
	rules := strconv.Itoa(a.Events.Rules) + " rules"
	if a.Events.Sigma > 0 {
		rules += " and " + strconv.Itoa(a.Events.Sigma) + " Sigma rules"
	}
	return note("Events are analysed with %s. Since the start, events: %d, alerts: %d.", rules, a.Events.Received, a.Events.Alerts)
}

// Measure implements status.Measurer.
func (a *Analysis) Measure(m status.Samples) {
	s, f := &a.stats, &a.stats.Files
	m.Counter("events_received_total", "Events that the analysis received.", float64(s.Received))
	m.Counter("events_received_bytes_total", "Bytes of the messages that the analysis received.", float64(s.Bytes))
	m.Counter("events_malformed_total", "Messages to the analysis that aren't valid events.", float64(s.Malformed))
	m.Counter("events_analysed_total", "Events that were matched against the rules.", float64(s.Analysed))
	m.Counters("events_undecoded_total", "Messages of agents' modules that are malformed or couldn't be stored, by kind.", "kind", s.Undecoded)
	m.Counters("analysis_messages_lost_total", "Messages of the analysis that couldn't be sent to a local socket, by socket.", "socket", a.unsent)
	m.Counters("log_records_written_total", "Events in log files, by file (alerts, archives, firewall).", "file",
		map[string]uint64{"alerts": f.Alerts, "archives": f.Archives, "firewall": f.Firewall})
	m.Counters("log_records_lost_total", "Events dropped because a log file was unwritable for too long, by file (alerts, archives, firewall).", "file",
		map[string]uint64{"alerts": 0, "archives": f.DroppedArchives, "firewall": f.DroppedFirewall})
	m.Gauge("events_waiting", "Events waiting for the analysis.", float64(s.Spool.Waiting))
	m.Gauge("events_backlog_seconds", "How long the oldest waiting event has been in the spool.", s.Backlog.Seconds())
	m.Counter("events_spooled_total", "Events that were stored in the spool.", float64(s.Spool.Stored))
	m.Gauge("spool_bytes", "Bytes of the spool that are in use.", float64(s.Spool.Used))
	m.Gauge("spool_limit_bytes", "Limit of the spool: spool.bytes, or less if the disk is short of space.", float64(s.Spool.Limit))
	m.Counter("spool_damaged_bytes_total", "Bytes of the spool that were skipped because they are damaged.", float64(s.Spool.Damaged))
	m.Counter("events_blocked_seconds_total", "Time in which agents and programs had to wait because the analysis was behind.", s.Behind.Seconds())
	m.Counter("events_limited_seconds_total", "Time in which the limit of events a second (<eps>) held the analysis back.", s.Limited.Seconds())

	m.Counter("pattern_searches_abandoned_total", "Searches of a decoder or rule that reached their limit and counted as no match.", float64(s.GaveUp))
	m.Gauge("rules", "XML rules in use.", float64(s.Rules))
	m.Gauge("sigma_rules", "Sigma rules in use, with correlations.", float64(a.ruleset.Sigma))
	m.Gauge("sigma_rules_left_out", "Sigma rules and files that aren't in use.", float64(a.ruleset.LeftOut))
	m.Gauge("ruleset_warnings", "Warnings about the ruleset in use, such as rules that are left out.", float64(a.ruleset.Warnings))
	m.Gauge("ruleset_broken", "1 while the files of the ruleset have an error and the last good ruleset stays in use, else 0.",
		status.Bool(a.ruleset.Fault != nil))
	if p := a.ruleset.Fault; p != nil {
		m.Gauge("ruleset_error_info", "The first error of a broken ruleset.", 1,
			"file", logging.Quote(p.File), "line", strconv.Itoa(p.Line), "reason", logging.Quote(p.Text))
	}

	m.Gauge("correlation_memory_bytes", "Memory of the events that frequency rules remember.", float64(s.MemoryBytes))
	m.Gauge("correlation_memory_used_ratio", "Usage of the fullest memory of frequency rules, as a fraction of its limit.", s.MemoryUsed)
	m.Counter("correlation_evicted_total", "Events that a frequency rule forgot early because its memory was full.", float64(s.Evicted))
	m.Counters("correlation_sightings_total", "Events for the master to count over the cluster, by result (sent, dropped).", "result", a.sightings)
}
