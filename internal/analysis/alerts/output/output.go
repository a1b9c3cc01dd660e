// Package output decides which files get the result of an event: alerts, archives, the firewall log
// and the statistics.
//
// Each analysis worker has its own Worker, which renders records without locking and
// passes them to the alert writer in batches.
package output

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/alertwriter"
	"testudo/internal/analysis/alerts/statistics"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/analysis/event"
	"testudo/internal/platform/lifecycle"
)

// Options configures an Output. The comments name the corresponding settings in
// ossec.conf and internal_options.conf.
type Options struct {
	Alert      alert.Options
	Files      alertwriter.Options // its field Use is ignored: Open derives it from the settings below
	Statistics statistics.Options

	AlertsLog, AlertsJSON     bool // alerts_log, jsonout_output
	ArchivesLog, ArchivesJSON bool // logall, logall_json
	Firewall                  bool // analysisd.log_fw
	StatsLevel                int  // <stats>: level of the alert for an unusually busy hour; 0 disables it

	Labels Labels // nil: no agent has labels
}

// Labels looks up the labels of agents.
type Labels interface {
	// Labels returns the labels of an agent, or nil if it has none. now is the event's
	// arrival time.
	Labels(agent string, now time.Time) *alert.Labels
}

// Output writes events. It is safe for concurrent use.
type Output struct {
	o          Options
	use        alertwriter.Files
	rules      statistics.Rules
	renderer   *alert.Renderer
	writer     *alertwriter.Writer
	statistics *statistics.Statistics
	excessive  *event.Rule
	opened     time.Time

	mu      sync.Mutex
	workers []*Worker
}

// excessiveID is the rule id of the alert about an excessive number of events.
const excessiveID = 11

// Open opens the files. The statistics read their hit counts from rules, which is
// normally an engine.Engine.
func Open(o Options, rules statistics.Rules) (*Output, error) {
	now := time.Now()
	out := &Output{o: o, rules: rules, use: o.files(), renderer: alert.New(o.Alert), opened: now}
	if o.StatsLevel > 0 {
		out.excessive = ExcessiveRule(o.StatsLevel)
	}
	var err error
	o.Statistics.Averages = o.StatsLevel > 0
	if out.statistics, err = statistics.Open(o.Statistics, now); err != nil {
		return nil, err
	}
	o.Files.Use = out.use
	if out.writer, err = alertwriter.Open(o.Files, now); err != nil {
		return nil, fmt.Errorf("open log files: %w", err)
	}
	return out, nil
}

// files returns the files that receive records.
func (o *Options) files() (use alertwriter.Files) {
	for file, on := range map[alertwriter.Files]bool{
		alertwriter.AlertsLog: o.AlertsLog || o.Alert.Custom != "", alertwriter.AlertsJSON: o.AlertsJSON,
		alertwriter.ArchivesLog: o.ArchivesLog, alertwriter.ArchivesJSON: o.ArchivesJSON, alertwriter.FirewallLog: o.Firewall,
	} {
		if on {
			use |= file
		}
	}
	return use
}

// Use flushes the workers and switches to other options, except for those of the statistics.
// Nobody may use a Worker or the Renderer meanwhile. After an error nothing has changed.
func (o *Output) Use(next Options) error {
	for _, w := range o.workers {
		w.Flush()
	}
	next.Files.Use = next.files()
	if err := o.writer.Use(next.Files, o.rotationTime()); err != nil {
		return fmt.Errorf("open log files: %w", err)
	}
	o.use, o.renderer, o.o.Labels = next.Files.Use, alert.New(next.Alert), next.Labels
	return nil
}

// Run writes the hourly statistics and rotates the files until ctx ends. It checks once
// a second, using the arrival time of the latest event as its clock.
func (o *Output) Run(ctx context.Context) error {
	for lifecycle.WaitTick(ctx, time.Second) {
		if last := o.lastArrival(); !last.IsZero() {
			o.statistics.Advance(last, o.rules)
		}
		o.writer.Rotate(o.rotationTime())
	}
	return nil
}

// quietDelay is how long after midnight the files are rotated if no new event arrives to
// trigger the rotation. Package daily can sign and compress a day's files only after they
// are rotated.
const quietDelay = time.Minute

// rotationTime returns the arrival time of the latest event, or the current time if that
// event is of an earlier day or in the future.
func (o *Output) rotationTime() time.Time {
	clock := o.lastArrival()
	if clock.IsZero() {
		clock = o.opened
	}
	if time.Until(clock) > quietDelay { // the latest event is in the future, so the system clock was set back
		return time.Now()
	}
	now := time.Now().Add(-quietDelay)
	zone := cmp.Or(o.o.Files.Zone, time.Local)
	isOtherDay := dayfile.DayOf(now.In(zone)) != dayfile.DayOf(clock.In(zone))
	if now.After(clock) && isOtherDay {
		return now
	}
	return clock
}

func (o *Output) lastArrival() time.Time {
	o.mu.Lock()
	defer o.mu.Unlock()
	last := int64(0)
	for _, w := range o.workers {
		last = max(last, w.last.Load())
	}
	if last == 0 {
		return time.Time{}
	}
	return time.Unix(0, last)
}

// Writer returns the alert writer, which has the record counters and the position of the
// last alert.
func (o *Output) Writer() *alertwriter.Writer { return o.writer }

// Renderer returns the renderer used for events.
func (o *Output) Renderer() *alert.Renderer { return o.renderer }

// CountConsumed counts an event that a built-in decoder handled completely, so that it
// reaches neither the rules nor a Worker. The kind is the first byte of the event's
// message.
func (o *Output) CountConsumed(kind byte) { o.statistics.CountConsumed(kind) }

// Close writes the buffered records and closes the files. Flush all workers first.
func (o *Output) Close() error {
	if err := o.writer.Close(); err != nil {
		return fmt.Errorf("close log files: %w", err)
	}
	return nil
}

// ExcessiveRule returns the rule of the alert for an unusually busy hour.
func ExcessiveRule(level int) *event.Rule {
	return &event.Rule{ID: excessiveID, Level: level, Groups: "stats,", Description: "Excessive number of events (above normal)."}
}
