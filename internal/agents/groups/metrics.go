package groups

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	mergedFilesTotal = Metrics.Counter("merged_files_written_total", "merged.mg files written for groups and multigroups.")
)
