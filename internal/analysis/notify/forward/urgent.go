package forward

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/platform/status"
)

// This file enforces the hourly limit of mails, and lets urgent alerts pass the limit and a backlog
// (docs/reference/notifications.md#urgent-mail).

const (
	highLevel     = 12
	criticalLevel = 15

	// urgentPerHour is the number of deliveries beyond Destination.PerHour that need no pause, and in which
	// a critical alert may be repeated.
	urgentPerHour = 6
	// Each further delivery waits urgentPauseStep longer than the one before, up to maxUrgentPause. So a
	// flood of different break-ins causes about 100 deliveries an hour, and none waits for the next hour.
	urgentPauseStep = time.Second
	maxUrgentPause  = time.Minute

	urgentSearchDelay = 5 * time.Second // how late a delivery must be before urgent alerts overtake it
	maxSentAhead      = 10_000          // further alerts that overtake are repeated in their turn
)

// startHour resets the counts if a new clock hour has begun, and returns the end of the hour.
func (f *Forwarder) startHour() (end time.Time) {
	hour := time.Now().Truncate(time.Hour)
	if f.state.Hour != hour.Unix() {
		f.state.Hour = hour.Unix()
		f.state.Sent = 0
		f.state.Level = 0
		f.breakIns = breakIns{}
		f.urgentSearch.at = position{} // alerts that it has passed may be urgent now
	}
	return hour.Add(time.Hour)
}

// countDelivery counts a successful delivery towards the hourly limit.
func (f *Forwarder) countDelivery(alerts []*Alert) {
	if f.d.UrgentFirst {
		f.startHour()
	}
	f.state.Sent++
	f.deliveredAt = time.Now()
	for _, a := range alerts {
		f.state.Level = max(f.state.Level, a.Level)
		if f.d.UrgentFirst {
			f.breakIns.add(a)
		}
	}
}

// mustPause reports whether even an urgent delivery has to wait, because so many have exceeded the limit.
func (f *Forwarder) mustPause() bool {
	excess := f.state.Sent - f.d.PerHour - urgentPerHour
	return f.d.PerHour > 0 && time.Since(f.deliveredAt) < min(time.Duration(excess)*urgentPauseStep, maxUrgentPause)
}

// isUrgent reports whether a may exceed the hourly limit.
func (f *Forwarder) isUrgent(a *Alert) bool { return f.isUrgentAfter(&f.breakIns, a) }

// isUrgentAfter is isUrgent, if the given break-ins are known. A new one is always urgent, and so is a
// higher level, so that a flood can't use up the deliveries that they need.
func (f *Forwarder) isUrgentAfter(known *breakIns, a *Alert) bool {
	if a.Level >= highLevel && a.Level > f.state.Level || known.isNew(a) {
		return true
	}
	hasSpare := f.d.PerHour == 0 || f.state.Sent < f.d.PerHour+urgentPerHour
	return hasSpare && (a.Level >= criticalLevel || a.HealthField("severity") == status.Critical.String())
}

// waitForQuota waits until the hourly limit allows another delivery. It returns alerts, and the
// alerts that have arrived meanwhile.
func (f *Forwarder) waitForQuota(ctx, sending context.Context, alerts []*Alert) []*Alert {
	if f.d.PerHour == 0 {
		return alerts
	}
	condition := alertsHeld.For(f.d.Name)
	defer f.o.Health.Clear(condition)
	for logged := false; ctx.Err() == nil; logged = true {
		end := f.startHour()
		if f.state.Sent < f.d.PerHour || f.isFinal.Load() {
			break
		}
		if !logged {
			f.log.Info("The hourly limit is reached; further alerts are sent together in the next hour.", "limit", f.d.PerHour)
		}
		f.held = true
		alerts = f.extend(ctx, alerts)
		if !f.mustPause() && slices.ContainsFunc(alerts, f.isUrgent) {
			break
		}
		f.sendUrgent(ctx, sending, alerts)
		if !areEchoes(alerts) {
			f.o.Health.Raise(condition, "Alerts for "+f.d.Name+" wait for the next hour, because the hourly limit is reached.",
				"If that is too late, raise <email_maxperhour> or <email_alert_level>.")
		}
		f.wait(ctx, min(time.Until(end), time.Second)) // an urgent alert may arrive, or the system clock may change
	}
	return alerts
}

// urgentSearch records how far a backlog was searched for urgent alerts. It isn't saved, so a restart
// repeats the alerts that were sent ahead.
type urgentSearch struct {
	at      position
	sent    map[position]bool // the starts of the alerts to skip in their turn
	retryAt time.Time
}

// sendUrgent makes one delivery of the urgent alerts that wait behind the alerts inTurn, if there
// are any. Refused alerts keep their turn.
func (f *Forwarder) sendUrgent(ctx, sending context.Context, inTurn []*Alert) {
	if !f.d.UrgentFirst || f.atEnd || time.Now().Before(f.urgentSearch.retryAt) {
		return
	}
	f.startHour()
	if f.mustPause() || slices.ContainsFunc(inTurn, f.isUrgent) {
		return
	}
	alerts, end := f.findUrgent(ctx)
	if len(alerts) == 0 {
		f.urgentSearch.at = end
		return
	}

	err := f.d.Send(sending, alerts)
	f.reportAttempt(alerts, err)
	if _, isDown := errors.AsType[*unavailableError](err); isDown {
		f.urgentSearch.retryAt = time.Now().Add(maxPause)
		return
	}
	f.urgentSearch.at = end
	if err != nil {
		return
	}
	f.reportCuts(alerts)
	f.countDelivery(alerts)
	if f.urgentSearch.sent == nil {
		f.urgentSearch.sent = map[position]bool{}
	}
	for _, a := range alerts[:min(len(alerts), maxSentAhead-len(f.urgentSearch.sent))] {
		f.urgentSearch.sent[a.start] = true
	}
}

// findUrgent continues the search with a reader of its own. It returns the urgent alerts for one
// delivery, and where the search has ended.
func (f *Forwarder) findUrgent(ctx context.Context) (alerts []*Alert, end position) {
	order, err := orderIn(f.in.dir, f.in.source)
	if err != nil {
		return nil, f.urgentSearch.at // the reader reports the error
	}
	search := f.newLookahead()
	defer search.in.close()
	known := f.breakIns.clone() // with those of this delivery, so that repetitions don't fill it
	search.d.Wants = func(a *Alert) bool {
		if !f.isUrgentAfter(&known, a) || !f.d.Wants(a) || f.urgentSearch.sent[search.in.began] || f.o.isTooOld(a.Time) {
			return false
		}
		known.add(a)
		return true
	}
	search.held = f.held
	search.in.at = f.in.at
	if order.isBefore(f.in.at, f.urgentSearch.at) {
		search.in.at = f.urgentSearch.at
	}
	for len(alerts) == 0 && !search.atEnd && ctx.Err() == nil {
		if first := search.next(ctx); first != nil {
			alerts = search.extend(ctx, []*Alert{first})
		}
	}
	return alerts, search.in.at
}
