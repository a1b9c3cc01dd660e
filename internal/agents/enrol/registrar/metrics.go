package registrar

import (
	"time"

	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	registrationsTotal = Metrics.Counter("registrations_total",
		"Registrations of agents that this node decided or had its master decide, by outcome.", status.By("outcome"))
	registrationSeconds = Metrics.Histogram("registration_seconds", "Time from an agent's request for a key to the decision.")
	keyRemovalsTotal    = Metrics.Counter("key_removals_total",
		"Requests to remove a key, by result (ok, unknown, error).", status.By("result"))
	keyCount          = Metrics.Gauge("keys", "Agents in client.keys of this master.")
	registrationsHeld = Metrics.Gauge("registrations_held", "Registrations whose agent hasn't confirmed its key yet.")
)

func recordRegistration(r *status.Registry, outcome string, start time.Time) {
	r.Inc(registrationsTotal, outcome)
	r.Observe(registrationSeconds, time.Since(start))
}
