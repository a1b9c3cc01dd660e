package daily

import (
	"fmt"
	"os"
	"time"

	"testudo/internal/platform/status"
)

var lagBytes = Metrics.Gauge("compression_lag_bytes",
	"Text of past days' alerts, archives and firewall logs that waits to be compressed.")

// behindCondition means that the compression of past days takes, or will take, over 12 hours
// (docs/reference/alerts.md#old-files).
var behindCondition = status.Declaration{
	Name:     "compression-behind",
	Severity: status.Warning,
	Title:    "The compression of old alerts is behind",
}

const (
	maxCompressionTime = 12 * time.Hour
	// sampleTime is how long the compression runs before its total time is estimated.
	sampleTime = 10 * time.Minute
)

// lag is the progress of a round's compression.
type lag struct {
	start      time.Time
	done, left int64 // bytes
}

// measureLag resets w.lag to the size of past days' uncompressed files, and clears the warning.
func (w *worker) measureLag(st stock) {
	w.lag = lag{start: time.Now()}
	for _, l := range st {
		for _, d := range l.past {
			w.lag.left += w.uncompressedBytes(d)
		}
	}
	w.Metrics.Set(lagBytes, float64(w.lag.left))
	w.Health.Clear(behindCondition)
}

func (w *worker) uncompressedBytes(d *day) (size int64) {
	if !w.Settings.Compress || !d.hasPlain() {
		return 0
	}
	for _, name := range d.names() {
		if info, err := os.Stat(w.path(name)); err == nil {
			size += info.Size()
		}
	}
	return size
}

// noteProgress is the stage that counts a block as compressed. The warning stays until the round ends.
func (w *worker) noteProgress(b *block) error {
	l := &w.lag
	l.done += int64(len(b.text))
	l.left = max(l.left-int64(len(b.text)), 0)
	w.Metrics.Set(lagBytes, float64(l.left))

	spent := time.Since(l.start)
	total := float64(l.done + l.left)
	hours := spent.Hours() * total / float64(l.done)
	if spent >= sampleTime && hours > maxCompressionTime.Hours() {
		w.Health.Raise(behindCondition,
			fmt.Sprintf("Compressing the %.1f GiB of past days takes about %.0f hours. Above 24 hours for one day, the node never catches up.",
				total/(1<<30), hours),
			"Give the node more processors or fewer agents, or write less: set <alerts_log> or <logall> to no in etc/ossec.conf.")
	}
	return nil
}
