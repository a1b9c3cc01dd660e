// Package engine decodes events and finds the rule that fires for each.
//
// An Engine holds the state that all events share: hit counters, ignore times and
// first-time-seen keys. A Worker remembers the recent events of its agents for
// frequency rules. All events of one agent must go to the same Worker, in order. Only
// the events of agent 000, which include those of all syslog devices, may go to any Worker:
// the Engine remembers them.
package engine

import (
	"log/slog"
	"sync"
	"sync/atomic"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/decoder"
	"testudo/internal/analysis/rules/origin"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigmawindow"
	"testudo/internal/installation/config"
	"testudo/internal/platform/logging"
)

// Options configures an Engine. The zero value suits a test session.
type Options struct {
	// Home is the directory below which the engine keeps queue/fts/fts-queue and
	// queue/diff. Without it both stay in memory, and nothing touches the disk.
	Home string
	// BeforeDiff, if set, is called before check_diff reads an agent's last log. It may block.
	BeforeDiff func(agentID string)
	// Agents, if set, returns the number of enrolled agents. check_diff stores more logs for more.
	Agents func() int

	// MemoryBytes limits the memory that each worker uses to remember events for
	// frequency rules. Rules with global_frequency, and the events of agent 000, use a
	// separate store with the same limit, which all workers share, and Sigma's correlations
	// and the scenarios use one more each. 0 means 16 MiB.
	MemoryBytes int64

	// Share lets frequency rules count events across the cluster. It is called with an
	// encoded record of each event that a rule of the group ClusterGroup needs, and
	// must pass the record on to Correlator.Count. Workers call it concurrently and
	// reuse the record's buffer. If Share is nil, these rules count only this node's
	// events.
	Share func(record []byte)
	// IsShared reports whether a Correlator gets the records of Share. Sigma's correlations are
	// counted there alone, or else by this engine. Nil stands for true.
	IsShared func() bool

	// Logins, if set, lets scenarios count the logins of all nodes.
	Logins LoginSender
	// Responds, if set, reports whether a rule starts an active response. No scenario silences such a rule.
	Responds func(*event.Rule) bool

	// Zones, if set, lets late lines count by their own times. Otherwise only Event.Received counts.
	Zones *origin.Zones
	// IsAlert, if set, spares reading the time of an event whose rule raises no alert.
	IsAlert func(*event.Rule) bool

	FTSListSize   int // number of recent first-time-seen keys to compare with (analysisd.fts_list_size); 0 means 32
	FTSMinSizeStr int // bytes to which similar keys are cut (analysisd.fts_min_size_for_str); 0 means 14

	// DropFirewall drops a firewall event if it lacks any of the fields action, srcip,
	// dstip, srcport, dstport and protocol. Wazuh does this when analysisd.log_fw is 1.
	DropFirewall bool

	// TestSession makes the engine behave like Wazuh's logtest when a rule's "ignore"
	// time suppresses a repeated alert: the verdict still names the rule, and
	// Verdict.Ignored is set.
	TestSession bool

	Log *slog.Logger // nil disables logging
}

// OptionsOf returns the Options that a node's internal options decide.
func OptionsOf(o *config.AnalysisOptions) Options {
	return Options{FTSListSize: o.FTSListSize, FTSMinSizeStr: o.FTSMinSize, DropFirewall: o.LogFirewall}
}

// Engine is the state that all workers share. It survives a change of ruleset.
type Engine struct {
	options  Options
	rules    atomic.Pointer[rules]
	memories *memories
	windows  *sigmawindow.Store // windows of Sigma's correlations
	seen     *seen
	logs     *lastLogs
	failures logging.Recurring

	accumulatorMu sync.Mutex
	accumulator   *decoder.Accumulator // shared by all workers for the events of agent 000
}

// New returns an engine for a ruleset. It loads the first-time-seen keys from the
// fts-queue file.
func New(r *ruleset.Ruleset, o Options) (*Engine, error) { return NewIndexed(Index(r), o) }

// NewIndexed is like New, for a caller that makes many engines for one ruleset.
func NewIndexed(r Indexed, o Options) (*Engine, error) {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	if o.MemoryBytes == 0 {
		o.MemoryBytes = 16 << 20
	}
	if o.FTSListSize == 0 {
		o.FTSListSize = 32
	}
	if o.FTSMinSizeStr == 0 {
		o.FTSMinSizeStr = 14
	}
	e := &Engine{options: o, memories: newMemories(o.MemoryBytes), accumulator: decoder.NewAccumulator(maxAccumulated)}
	e.windows = sigmawindow.New(o.MemoryBytes, e.lateness)
	e.use(r)
	var err error
	if e.seen, err = newSeen(o); err != nil {
		return nil, err
	}
	if e.logs, err = newLastLogs(o); err != nil {
		e.seen.close()
		return nil, err
	}
	return e, nil
}

// Close closes the files of the engine. No worker may be in use.
func (e *Engine) Close() error {
	e.logs.close()
	return e.seen.close()
}

// report logs a failure that may recur with every event, without flooding the log.
func (e *Engine) report(message string, err error) {
	e.failures.Fail(e.options.Log, slog.LevelError, message, slog.Any("error", err))
}
