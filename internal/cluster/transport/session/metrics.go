package session

import "testudo/internal/platform/status"

// Metrics declares the metrics of this package.
var Metrics = new(status.MetricSet)

var (
	sessionsOpen       = Metrics.Gauge("sessions", "Open sessions with other nodes.")
	receivedBytesTotal = Metrics.Counter("received_bytes_total", "Bytes received from other nodes.")
	sentBytesTotal     = Metrics.Counter("sent_bytes_total", "Bytes sent to other nodes.")
	framesTotal        = Metrics.Counter("frames_total",
		"Frames exchanged with other nodes, by direction (in, out).", status.By("direction", "in", "out"))
)

// RefusedFrames counts refused frames. That includes frames on the local socket, which uses
// the same format.
var RefusedFrames = Metrics.Counter("refused_frames_total", "Frames of other nodes that were refused, by reason.", status.By("reason"))
