package member

import (
	"time"

	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	refusedTotal = Metrics.Counter("connections_refused_total", "Connections that were refused, by reason.", status.By("reason"))
	workerInStep = Metrics.Gauge("worker_in_step",
		"1 when the worker has the master's files, else 0.", status.By("worker").Max(1024))
	workerLag = Metrics.Gauge("worker_lag_seconds",
		"Seconds since the worker was last known to have the master's files.", status.By("worker").Max(1024))
)

// RecordLag sets the metrics that say whether a connected worker has the master's
// files, and how long ago it was last known to have them. The Master deletes both
// series when the worker leaves.
func RecordLag(r *status.Registry, worker string, inStep bool, lag time.Duration) {
	r.Set(workerInStep, status.Bool(inStep), worker)
	r.Set(workerLag, lag.Seconds(), worker)
}
