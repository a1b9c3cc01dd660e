package forward

import (
	"bytes"
	"errors"
	"slices"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/status"
)

// An echo is a health alert about the delivery of alerts. It is delivered, counted and logged like
// any alert, but its own refusal, expiry or delay raises no condition. Otherwise each echo could
// cause the next one, at the same destination or at another.

// echoed lists the conditions that an attempt to deliver an alert can raise.
var echoed = []status.Declaration{alertsUndelivered, alertsBehind, alertsHeld, alertsReduced, alertsLost}

func (a *Alert) isEcho() bool {
	condition := a.HealthField("condition")
	return slices.ContainsFunc(echoed, func(d status.Declaration) bool { return strings.HasPrefix(condition, d.Name) })
}

func countEchoes(alerts []*Alert) (n int) {
	for _, a := range alerts {
		if a.isEcho() {
			n++
		}
	}
	return n
}

func areEchoes(alerts []*Alert) bool { return countEchoes(alerts) == len(alerts) }

// reportAttempt is reportSend, except that the refusal of echoes raises no condition. An
// unavailable destination always does, because other alerts wait behind the echoes.
func (f *Forwarder) reportAttempt(alerts []*Alert, err error) {
	_, isDown := errors.AsType[*unavailableError](err)
	if err != nil && !isDown && areEchoes(alerts) {
		f.countError(err)
		return
	}
	f.reportSend(len(alerts), err)
}

// loseAlerts is lose for alerts that may be echoes.
func (f *Forwarder) loseAlerts(counter *uint64, alerts []*Alert, message, cause string) {
	for _, a := range alerts {
		if a.isEcho() {
			f.countLoss(counter, 1, message, cause)
		} else {
			f.lose(counter, loss{Alerts: 1, span: spanOf(a.Time, a.Time)}, message, cause)
		}
	}
}

// FaultsOf returns the lists in which a Bulk notes a fault of the given JSON record.
func (o *Outcome) FaultsOf(record []byte) *Faults {
	if !bytes.Contains(record, []byte(event.HealthSource)) { // spares a flood of faults the parsing
		return &o.Faults
	}
	if a, ok := JSON.Parse(string(record)); ok && a.isEcho() {
		return &o.Echoes
	}
	return &o.Faults
}
