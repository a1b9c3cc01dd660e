// Package engine decodes events and finds the rule that fires for each.
//
// An Engine holds what all events share: counters, ignore times, keys seen for
// the first time. A Worker holds the memory of its agents. All events of one
// agent go to the same Worker, in order.
package engine

import (
	"log/slog"
	"sync/atomic"

	"testudo/internal/analysis/ruleset"
	"testudo/internal/platform/logging"
)

// Options configure an Engine. The zero value suits a test session.
type Options struct {
	// Home is the directory below which the engine keeps queue/fts/fts-queue and
	// queue/diff. Without it both stay in memory, and nothing touches the disk.
	Home string

	UID, GID int // owner of new files and directories below Home; -1 leaves ours

	// MemoryBytes bounds the events that each worker remembers for frequency rules.
	// Rules with global_frequency have one more memory of this size. 0 means 16 MiB.
	MemoryBytes int64

	// Share gets a record for Correlator.Count of each event that rules in ClusterGroup
	// need. Workers call it concurrently and reuse the record. With nil, these rules
	// count like all others.
	Share func(record []byte)

	FTSListSize   int // analysisd.fts_list_size; 0 means 32
	FTSMinSizeStr int // analysisd.fts_min_size_for_str; 0 means 14

	// DropFirewall drops events of firewall decoders that lack one of action,
	// srcip, dstip, srcport, dstport, protocol, as analysisd.log_fw=1 does.
	DropFirewall bool

	// TestSession treats the ignore attribute of rules as the original's test
	// socket does: the rule is shown, with Verdict.Ignored set.
	TestSession bool

	Log *slog.Logger // nil for none
}

// Engine is the state that all workers share. It outlives a change of the ruleset.
type Engine struct {
	options  Options
	rules    atomic.Pointer[rules]
	memories *memories
	seen     *seen
	logs     *lastLogs
	failures logging.Recurring
}

// New returns an engine for a ruleset. It reads the keys in fts-queue.
func New(r *ruleset.Ruleset, o Options) (*Engine, error) {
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
	e := &Engine{options: o, memories: newMemories(o.MemoryBytes)}
	e.Use(r)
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

// report logs a failure that may come again with every event.
func (e *Engine) report(message string, err error) {
	e.failures.Fail(e.options.Log, slog.LevelError, message, slog.Any("error", err))
}
