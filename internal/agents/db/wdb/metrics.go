package wdb

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	requestsTotal = Metrics.Counter("wdb_requests_total", "Requests on the database socket, by actor.", status.By("actor"))
	errorsTotal   = Metrics.Counter("wdb_errors_total",
		"Requests on the database socket answered with an error, by actor.", status.By("actor"))
	requestSeconds     = Metrics.Histogram("wdb_request_seconds", "Time from a request on the database socket to its answer.")
	unknownAgentsTotal = Metrics.Counter("wdb_external_unknown_agent_total", "Requests that an external wazuh-db refused because it doesn't know the agent.")
	connectionsOpen    = Metrics.Gauge("wdb_connections", "Open connections to the database socket.")
)
