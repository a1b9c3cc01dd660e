package dapi

import (
	"time"

	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	requestsTotal = Metrics.Counter("dapi_requests_total",
		"Requests of the distributed API that this node answered or forwarded, by function and result (ok, error, busy).", status.By("function").Max(256), status.By("result"))
	requestSeconds = Metrics.Histogram("dapi_request_seconds", "Time from a request of the distributed API to its answer.")
)

func recordRequest(r *status.Registry, function, result string, took time.Duration) {
	r.Inc(requestsTotal, function, result)
	r.Observe(requestSeconds, took)
}
