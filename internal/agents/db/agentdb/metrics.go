package agentdb

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	commitSeconds = Metrics.Histogram("agentdb_commit_seconds", "Duration of a commit of the agent database.")
	writesTotal   = Metrics.Counter("agentdb_writes_total", "Writes to the agent database, by result (ok, error).", status.By("result"))
	writesWaiting = Metrics.Gauge("agentdb_queue_depth", "Writes that wait for the next commit of the agent database.")
)
