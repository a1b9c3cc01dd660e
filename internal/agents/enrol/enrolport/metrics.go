package enrolport

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	connectionsOpen = Metrics.Gauge("enrol_connections", "Open connections at the enrolment port.")
	refusedTotal    = Metrics.Counter("enrol_connections_refused_total",
		"Connections at the enrolment port that were closed without a request, by reason (too often, too many, evicted, no tls, silent).", status.By("reason"))
	requestsTotal = Metrics.Counter("enrol_requests_total",
		"Requests at the enrolment port, by result (key, refused, error, lost, unknown).", status.By("result"))
	requestSeconds = Metrics.Histogram("enrol_request_seconds", "Time from accepting a connection at the enrolment port to the answer.")
)
