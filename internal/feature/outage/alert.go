package outage

import (
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cluster/exchange/health"
)

// How long a master waits before it announces an outage (docs/reference/health-alerts.md#outages).
const (
	clockWait  = 10 * time.Second // a wrong clock may be corrected
	workerWait = 30 * time.Second // a worker that has analysed events may connect
	// An outage above implausibleLength is more often a wrong clock, so it waits longer.
	implausibleWait   = 5 * time.Minute
	implausibleLength = 30 * 24 * time.Hour
)

// The conditions of the alerts.
const (
	outageCondition     = "cluster-outage"
	correctionCondition = "cluster-outage-corrected"
)

// delay returns how long the alert about r waits.
func (r record) delay() time.Duration {
	switch {
	case r.length() > implausibleLength:
		return implausibleWait
	case len(r.Unheard) > 0:
		return workerWait
	}
	return clockWait
}

// alert returns the event about an outage.
func (r record) alert() event.Health {
	o := r.outage()
	e := event.Health{
		State:     event.HealthHappened,
		Severity:  health.Warning.String(),
		Condition: outageCondition,
		Since:     o.From,
		Summary:   "The cluster was down " + o.Period(),
		Detail:    "No node analysed events. Agents keep only some events for later, and syslog over UDP is lost.",
		Remedy:    "Find out why the nodes were down, and check the hosts' own logs of that period.",
	}
	if len(o.Unknown) > 0 {
		e.Summary = "The cluster may have been down " + o.Period()
		e.Detail = "There is no record of " + health.ListNodes(o.Unknown) + " for that time, and no other node analysed events."
	}
	switch {
	case r.isCritical():
		e.Severity = health.Critical.String()
	case !o.IsLong() && o.Planned:
		e.Severity = health.Note.String()
		e.Remedy = ""
	}
	if o.IsLong() {
		e.Remedy += " Searches of the period are incomplete until you run '" + alertsearch.AcceptOutages + "'."
	}
	return e
}

// correction returns the event that corrects the alert about r, of which only some parts are left. It
// returns false if no alert is wrong. cause is a sentence.
func (r record) correction(left records, cause string) (_ event.Health, isDue bool) {
	periods := make([]string, len(left))
	removed := r.length()
	for i, part := range left {
		periods[i] = part.outage().Period()
		removed -= part.length()
	}
	outcome := "There was no outage."
	if len(left) > 0 {
		outcome = "The outage lasted only " + strings.Join(periods, ", and ") + "."
	}
	e := event.Health{
		State:     event.HealthHappened,
		Severity:  health.Note.String(),
		Condition: correctionCondition,
		Since:     r.From,
		Summary:   "The alert about an outage " + r.outage().Period() + " is corrected",
		Detail:    cause + " " + outcome,
	}
	return e, r.IsAnnounced && removed >= minOutage
}
