package forward

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/terminal"
)

// This file tells a destination which alerts it has missed in an outage
// (docs/reference/notifications.md#skipped-alerts).

const (
	// SummaryRule is the rule id of the summary of skipped alerts. No shipped rule has it.
	SummaryRule = 999998

	skippedVersion = 1 // of the format of skippedAlerts
	// maxSummaryRefusals is how often a destination may refuse the summary right after it has accepted an alert.
	maxSummaryRefusals = 3
)

// skippedAlerts describes the skipped alerts that no summary has reported yet. It is part of the saved state.
type skippedAlerts struct {
	Version int `json:"version"`
	span
	Count   int `json:"count"`
	Lowest  int `json:"lowest"` // level
	Highest int `json:"highest"`
}

func (s *skippedAlerts) isPending() bool { return s.Version == skippedVersion && s.Count > 0 }

// summaryAttempts tracks the delivery of the pending summary.
type summaryAttempts struct {
	skippedAt time.Time // of the latest skip; zero after a restart
	retryAt   time.Time
	failures  int // in a row
	refusals  int // see maxSummaryRefusals
}

// skip gives up alerts that are older than Options.MaxAge, and adds them to the summary.
func (f *Forwarder) skip(alerts Fold) {
	times := spanOf(alerts.First, alerts.Last)
	f.lose(&f.status.Skipped, loss{Alerts: alerts.Count, span: times}, skippedMessage, skippedCause)
	if f.o.Author == nil {
		return
	}
	s := &f.state.Skipped
	if !s.isPending() {
		*s = skippedAlerts{Version: skippedVersion, Lowest: alerts.Level}
	}
	s.extend(times)
	s.Count += alerts.Count
	s.Highest = max(s.Highest, alerts.Level)
	s.Lowest = min(s.Lowest, alerts.Level)
	if alerts.Noise != nil {
		s.Lowest = min(s.Lowest, alerts.Noise.LowestLevel)
	}
	f.summary.skippedAt = time.Now()
}

// sendSummaryIfDue makes one attempt to deliver the summary, whatever the filters and the hourly limit.
// While alerts wait, it first waits until no more are skipped, so that an outage gets only one.
func (f *Forwarder) sendSummaryIfDue(ctx, sending context.Context) {
	if !f.state.Skipped.isPending() || f.o.Author == nil || ctx.Err() != nil {
		return
	}
	s, _ := f.snapshot()
	isIdle := f.atEnd && s.Behind == 0
	isWorking := s.Error == ""
	isComplete := isIdle || isWorking && time.Since(f.summary.skippedAt) >= quietTime
	if !isComplete || !isWorking && time.Now().Before(f.summary.retryAt) {
		return
	}

	a, err := f.newSummary()
	if err == nil {
		err = f.d.Send(sending, []*Alert{a})
	}
	if err != nil && ctx.Err() != nil {
		return
	}
	f.reportSend(0, err)
	if err != nil && f.postponeSummary(err, isWorking) {
		return
	}
	f.state.Skipped = skippedAlerts{}
	f.summary = summaryAttempts{}
	f.save()
}

// postponeSummary plans the next attempt after err. It reports false if the destination refuses just the summary.
func (f *Forwarder) postponeSummary(err error, wasWorking bool) bool {
	attempts := &f.summary
	attempts.failures++
	pause := sendRetries.Pause(attempts.failures)
	if unavailable, ok := errors.AsType[*unavailableError](err); ok {
		pause = unavailable.delay(pause)
	} else if wasWorking {
		attempts.refusals++
	}
	if ambiguous, ok := errors.AsType[*ambiguousError](err); ok {
		pause = max(pause, ambiguous.pause)
	}
	attempts.retryAt = time.Now().Add(pause)
	if attempts.refusals < maxSummaryRefusals {
		f.save()
		return true
	}
	f.log.Warn("A destination accepts alerts, but refuses the summary of those that it has missed; the summary is discarded.", "error", err)
	return false
}

// newSummary returns the summary as an ordinary alert with the highest level of the skipped ones.
func (f *Forwarder) newSummary() (*Alert, error) {
	s := &f.state.Skipped
	links := f.o.Author.Links
	link := links.toLevels(s.Lowest, s.Highest, s.span)
	description := fmt.Sprintf("%s not delivered during an outage, up to level %d", terminal.Plural(s.Count, "alert"), s.Highest)
	text := fmt.Sprintf("Node %s skipped %s from %s to %s, up to level %d, that waited longer than %s for this destination.",
		links.Node, terminal.Plural(s.Count, "alert"), formatMilli(s.Since), formatMilli(s.Until-1), s.Highest, f.o.MaxAge)
	text += " To send them, run " + f.resendCommand(s.span) + " on that node."
	fields := []event.DynamicField{
		{Name: "skipped.count", Value: strconv.Itoa(s.Count)},
		{Name: "skipped.highest_level", Value: strconv.Itoa(s.Highest)},
		{Name: "skipped.since", Value: formatMilli(s.Since)},
		{Name: "skipped.until", Value: formatMilli(s.Until)},
	}
	if link != "" {
		text += " To read them, open " + link
		fields = append(fields, event.DynamicField{Name: "skipped.link", Value: link})
	}
	rule := &event.Rule{ID: SummaryRule, Level: s.Highest, Description: description, Groups: "testudo_skipped,"}
	records, err := f.o.Author.render(rule, "testudo-skipped-alerts", text, fields...)
	if err != nil {
		return nil, fmt.Errorf("render the summary of skipped alerts: %w", err)
	}
	a, ok := f.d.Source.Parse(records.of(f.d.Source))
	if !ok {
		return nil, errors.New("the summary of skipped alerts is malformed")
	}
	a.link = link
	return a, nil
}
