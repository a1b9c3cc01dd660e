package statusview

import (
	"path/filepath"
	"syscall"

	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
)

// Vitals provides the metrics of the node as a whole. It adds nothing to /status.
type Vitals struct {
	Home     string           `json:"-"`
	Ready    func() bool      `json:"-"`
	Identity *identity.Holder `json:"-"`
}

// Measure implements status.Measurer.
func (v Vitals) Measure(m status.Samples) {
	m.Gauge("ready", "1 if the node is ready for agents, as at /readyz.", status.Bool(v.Ready()))
	if self, ok := v.Identity.Self(); ok && !self.Role.Votes() { // voters' certificates never lapse
		m.Gauge("identity_expiry_timestamp_seconds", "When the certificate of a joined worker expires.", float64(self.Expires.Unix()))
	}
	for _, dir := range []string{layout.AlertsDir, layout.DatabaseDir} {
		var disk syscall.Statfs_t
		if syscall.Statfs(filepath.Join(v.Home, dir), &disk) == nil {
			m.Gauge("disk_free_bytes", "Space that the node can still use on the disk of a directory.", float64(disk.Bavail)*float64(disk.Bsize), "directory", dir)
			m.Gauge("disk_size_bytes", "Size of the disk of a directory.", float64(disk.Blocks)*float64(disk.Bsize), "directory", dir)
		}
	}
}
