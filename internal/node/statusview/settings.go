package statusview

import (
	"time"

	"testudo/internal/platform/status"
)

// Settings is the outcome of a node's last reload.
type Settings struct {
	ReloadedAt   time.Time `json:"reloaded_at,omitzero"`
	NeedsRestart []string  `json:"needs_restart"`      // the changed settings that aren't in force
	Failures     []string  `json:"failures,omitempty"` // the changes that the node keeps trying to apply
}

// Measure implements status.Measurer.
func (s Settings) Measure(m status.Samples) {
	m.Gauge("settings_unapplied", "Changed settings that aren't in force, because they need a restart or have failed.", float64(len(s.NeedsRestart)))
}
