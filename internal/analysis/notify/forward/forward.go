package forward

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/installation/trustedtime"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/status"
)

// Destination describes a receiver of alerts. One goroutine calls its functions.
type Destination struct {
	// Name appears in logs and metrics. If several destinations have the same name, Pool.Use
	// numbers them. The first word is the destination's kind, such as "syslog".
	Name   string
	Source Source

	// Settings distinguishes the saved positions of destinations with the same name. It
	// may contain secrets, because only a hash of it is used.
	Settings string

	// Config holds the destination's settings. Files lists the files that it reads only when
	// it connects. If they change, a Pool replaces the destination.
	Config any
	Files  []string

	// WantsRule is a cheap first filter, applied before an alert is parsed. Wants then
	// filters the remaining alerts.
	WantsRule func(id, level int, mail bool) bool
	Wants     func(*Alert) bool

	// AgentGroups lists the groups of agents by which Wants selects, if it does. Wants can then rely on
	// Alert.AgentGroups.
	AgentGroups []string
	// FoldsNoise makes bots' alerts share one message an hour, in the mode Folded; see isNoise.
	FoldsNoise bool

	// Send delivers one alert, or several if Group or PerHour is set. After an error it
	// is called again up to Retries times; see also Unavailable, Rejected and Ambiguous. It
	// must call MarkSending.
	Send    func(ctx context.Context, alerts []*Alert) error
	Retries int
	Close   func() // called after the last Send; may be nil

	// Answer returns the server's latest answer, such as "200 OK", without secrets. It may
	// be nil.
	Answer func() string

	// RunsProgram reports whether Send would run a program at present. It may be nil.
	RunsProgram func() bool

	// Resolves reports whether Send resolves an incident when it gets the end of a Problem. Such an alert
	// then passes all filters and never expires, because any node may have opened the incident. It may be nil.
	Resolves func() bool

	// Mode returns how the destination takes alerts at present. If it is nil, that is InOrder.
	Mode func() Mode

	// SendBatch is needed for the mode Batched. It delivers the first alerts, as many as fit into
	// one request, and returns how many were accepted. Without an error that is at least one. An
	// error after some alerts is the refusal of the next one.
	SendBatch func(ctx context.Context, alerts []*Alert) (accepted int, err error)

	// PollAcks, unless nil, asks the destination whether it has stored the alerts that it has
	// accepted. The result is valid after an error too.
	PollAcks func(context.Context) (Acks, error)

	// Verify returns an error if the destination takes alerts, but can't make use of them. Try calls
	// it after the sample. It may be nil.
	Verify func() error

	// Bulk, if set, takes the place of the filters, Send and the options below.
	Bulk Bulk
	// Mirror, if set, replaces the same fields as Bulk.
	Mirror Mirror

	// Unconfirmed, unless nil, reports whether the destination has to repeat deliveries that
	// it took for successful. If no alert is waiting, Send is then called without any.
	Unconfirmed func() bool

	Group   bool          // send all waiting alerts together
	Delay   time.Duration // how long to wait for more alerts before a delivery
	PerHour int           // deliveries in one clock hour, besides those of urgent alerts; 0 means no limit

	UrgentFirst bool // urgent alerts overtake a backlog

	// Splits makes a Rejected group go out in halves, even beyond PerHour. An alert that is
	// rejected alone is marked as Withheld, and Send must then deliver a notice in its place.
	// If the destination rejects the notice too, it counts as Unavailable.
	Splits bool
}

// Mode says how a destination gets the alerts that wait for it. With Folded and Batched, a
// delivery that a crash has interrupted is repeated, because it may stand for many alerts.
type Mode int

// The modes.
const (
	InOrder Mode = iota // Send gets every alert
	Folded              // Send gets a backlog's highest level first, and one alert for many alike; see Fold
	Batched             // SendBatch gets every alert, and Send the refused ones
)

// expires reports whether Options.MaxAge applies.
func (d *Destination) expires() bool { return d.Bulk == nil && d.Mirror == nil }

func (d *Destination) mode() Mode {
	if d.Mode == nil {
		return InOrder
	}
	return d.Mode()
}

// Unavailable marks an error of Send as a problem of the destination, not of the alerts,
// such as a refused connection. Send is then retried until the alerts exceed
// Options.MaxAge. pause is the minimum delay before the next attempt.
func Unavailable(err error, pause time.Duration) error { return &unavailableError{err, pause} }

type unavailableError struct {
	error
	pause time.Duration
}

func (e *unavailableError) Unwrap() error { return e.error }

// delay returns the time until the next attempt, which is at least backoff.
func (e *unavailableError) delay(backoff time.Duration) time.Duration {
	return max(backoff, min(e.pause, time.Hour))
}

// Rejected marks an error from Send as permanent, so that the delivery isn't retried.
func Rejected(err error) error { return &rejectedError{err} }

type rejectedError struct{ error }

func (e *rejectedError) Unwrap() error { return e.error }

// WithRemedy adds a sentence for the operator to an error of Send or Flush. It replaces the
// general remedy of the health condition.
func WithRemedy(err error, remedy string) error { return &remedyError{err, remedy} }

type remedyError struct {
	error
	remedy string
}

func (e *remedyError) Unwrap() error { return e.error }

// Remedy returns what an operator can do about an error of Send or Flush.
func Remedy(err error) string {
	if e, ok := errors.AsType[*remedyError](err); ok {
		return e.remedy
	}
	return "Check the destination's server; 'testudo destinations list' shows its settings."
}

// Options configures the delivery to all destinations.
type Options struct {
	Home   confine.Dir
	MaxAge time.Duration // older alerts are skipped
	Log    *slog.Logger
	Health *status.Board      // may be nil
	Clock  *trustedtime.Clock // may be nil

	// Author describes the node in the summaries of skipped alerts. If it is nil, none are sent.
	Author *Author

	// Groups finds the groups of an agent whose alert doesn't name them. It may be nil.
	Groups GroupFinder

	// HasUnusable says that a destination is off because of a mistake in its settings. Pool.Use
	// then deletes no position, so that the destination finds its backlog once it is mended.
	HasUnusable bool

	Notifier *filewatch.Notifier // avoids polling unchanged files; may be nil
}

// Numbered returns a copy of destinations with the unique names that a node gives them.
func Numbered(destinations []Destination) []Destination {
	destinations = slices.Clone(destinations)
	byName := map[string]int{}
	for i := range destinations {
		d := &destinations[i]
		byName[d.Name]++
		if byName[d.Name] > 1 {
			d.Name = fmt.Sprintf("%s #%d", d.Name, byName[d.Name])
		}
	}
	return destinations
}

func newForwarders(o Options, destinations []Destination) (all forwarders) {
	bySettings := map[[2]string]int{}
	for i, numbered := range Numbered(destinations) {
		key := [2]string{destinations[i].Name, destinations[i].Settings}
		bySettings[key]++
		f := newForwarder(o, numbered)
		f.stateFile = stateFile(destinations[i], bySettings[key])
		all = append(all, f)
	}
	return all
}

func newForwarder(o Options, d Destination) *Forwarder {
	o.Health = o.Health.Scope()
	f := &Forwarder{o: o, d: d, log: o.Log.With("destination", d.Name), reduced: map[string]time.Time{}, batchSize: maxBatchAlerts}
	f.finishing = make(chan struct{}, 1)
	f.in = reader{dir: filepath.Join(o.Home.Name(), d.Source.dir()), source: d.Source, lost: f.reportGap}
	return f
}
