package filesync

import (
	"time"

	"testudo/internal/platform/status"
)

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	roundsTotal      = Metrics.Counter("integrity_rounds_total", "Rounds of the integrity check, by result.", status.By("result"))
	roundSeconds     = Metrics.Histogram("integrity_round_seconds", "Duration of a round of the integrity check.")
	manifestFiles    = Metrics.Gauge("files_in_manifest", "Files that the last scan found.")
	heldBackGauge    = Metrics.Gauge("held_back", "1 while the master holds back a change that removes too much.")
	bundleBytesTotal = Metrics.Counter("bundle_bytes_total", "Bytes of file bundles sent or received.")
	hashedBytesTotal = Metrics.Counter("hashed_bytes_total", "Bytes of files read for their digest.")
)

func recordRound(r *status.Registry, result string, took time.Duration) {
	r.Inc(roundsTotal, result)
	r.Observe(roundSeconds, took)
}
