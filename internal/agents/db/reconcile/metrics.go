package reconcile

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	removalsHeldBack = Metrics.Gauge("removals_held_back",
		"Removals from the database that are held back, by kind (agents, groups).", status.By("kind"))
)
