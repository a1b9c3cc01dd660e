package localsock

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	connectionsOpen = Metrics.Gauge("local_connections", "Open connections of local programs.")
	requestsTotal   = Metrics.Counter("local_requests_total", "Requests of local programs.")
	closedTotal     = Metrics.Counter("local_connections_closed_total",
		"Connections of local programs that the node closed, by reason (too many, evicted, idle, slow, failed).", status.By("reason"))
)
