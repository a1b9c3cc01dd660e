package masterport

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	refusedTotal = Metrics.Counter("masters_port_refused_total",
		"Connections that the port of a master-eligible node closed, by reason.", status.By("reason"))
	relayedNow = Metrics.Gauge("relayed_connections", "Workers' connections that this node relays to the master.")
)
