// Package droppedinput counts and logs the inputs that a node drops or truncates, each with its
// sender and reason (docs/reference/dropped-inputs.md).
package droppedinput

import (
	"context"
	"log/slog"
	"sync"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

var (
	// Metrics holds the metrics of this package.
	Metrics = new(status.MetricSet)

	// The reasons that packaging/monitoring alerts on are exported from the start, because
	// Prometheus sees no increase in the first value of a series.
	total = Metrics.Counter("inputs_dropped_total", "Inputs that were dropped or cut, by reason.",
		status.By("reason", "crash", "panic", "database full", "database unwritable").Max(128))
)

// Reason says why an input was dropped or cut. Declare each as a package-level variable whose comment begins
// "NAME means that"; the reference is generated from these comments. Packages may share a Name.
type Reason struct {
	Name    string // the label of the metric, and the attribute in the log
	Subject string // for the reference: the placeholder of the text that For appends, such as "MODULE"
}

// For returns the reason with a subject appended to its name. The subject must not be text from a peer.
func (r Reason) For(subject string) Reason { return Reason{Name: r.Name + subject} }

// Panic means that a bug in Testudo has cost one event, message or change of a database. Please report it.
var Panic = Reason{Name: "panic"}

// Log records dropped inputs. It rate-limits its lines per reason and sender, so that one
// sender's flood hides neither another sender nor another reason. It is safe for concurrent
// use.
type Log struct {
	log     *slog.Logger
	metrics *status.Registry

	mu      sync.Mutex
	reasons map[string]*limits // bounded, because reasons are constants
}

type limits struct {
	senders logging.Refusals
	repeats *slog.Logger
}

// New returns a Log. Both arguments may be nil.
func New(log *slog.Logger, metrics *status.Registry) *Log {
	return &Log{log: logging.OrDiscard(log), metrics: metrics, reasons: map[string]*limits{}}
}

// Note counts one dropped input. It logs line the first time that this reason and sender
// occur, and then every ten minutes with a count.
func (l *Log) Note(level slog.Level, reason Reason, sender, line string, attrs ...slog.Attr) {
	l.note(false, level, reason.Name, sender, line, attrs)
}

// NoteEach is like Note, but also logs the repeats, within the rate of [logging.Limited].
// It is for lines whose text varies, or that operators count.
func (l *Log) NoteEach(level slog.Level, reason Reason, sender, line string, attrs ...slog.Attr) {
	l.note(true, level, reason.Name, sender, line, attrs)
}

func (l *Log) note(each bool, level slog.Level, reason, sender, line string, attrs []slog.Attr) {
	l.metrics.Inc(total, reason)
	limit := l.limitsOf(reason)
	sender = logging.Cut(sender)
	attrs = append(attrs[:len(attrs):len(attrs)], slog.String("sender", sender), slog.String("reason", reason))
	if !limit.senders.LogByKey(l.log, level, sender, line, attrs...) && each {
		limit.repeats.LogAttrs(context.Background(), level, line, attrs...)
	}
}

func (l *Log) limitsOf(reason string) *limits {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.reasons[reason] == nil {
		l.reasons[reason] = &limits{repeats: logging.Limited(l.log)}
	}
	return l.reasons[reason]
}
