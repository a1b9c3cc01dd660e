package alertwriter

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	alertDelay = Metrics.Histogram("alert_delay_seconds",
		"Time from the arrival of an event until its alert is in the file: the longest of each write.")
)
