package agentstatus

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	agentsByState = Metrics.Gauge("agents", "Agents in this node's database, by state.", status.By("state"))
	agentsByNode  = Metrics.Gauge("agents_by_node",
		"Agents in this node's database, by the node they report to and state.", status.By("node").Max(1024), status.By("state"))
	timedOutTotal = Metrics.Counter("agents_timed_out_total", "Agents that became disconnected because no keep-alive came in time.")
)
