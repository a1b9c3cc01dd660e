// Package hungdisk reports that a node's disk hangs, and decides whether the node keeps its agents and other
// senders meanwhile (docs/reference/disk.md#a-disk-that-hangs). Nothing in it waits for a disk.
package hungdisk

import (
	"context"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/status"
)

// Reason is why a node with a hanging disk isn't ready, and sends its agents away.
const Reason = "its disk hangs"

// Remedy is the advice for the operator.
const Remedy = "Check that volume and the kernel's log on its machine, and thaw it if a snapshot has frozen it. " +
	"The node recovers by itself when the disk returns. Don't restart it: that would lose the events that it holds in memory."

// Condition means that a write to one of the node's file systems hasn't returned for 12 s
// (docs/reference/disk.md#a-disk-that-hangs).
var Condition = status.Declaration{
	Name:        "disk-hung",
	Severity:    status.Critical,
	Title:       "The node's disk hangs",
	StopsAlerts: true,
}

// NewWatch returns a watch of the file systems to which the node of a home writes. It leaves out the
// backups' file system, because a node works without it.
func NewWatch(home string) *diskwatch.Watch {
	// The probe's file goes into a file system's first directory, so unwatched directories come first.
	dirs := []string{
		"queue", layout.DatabaseDir, layout.MastersDir, layout.ClusterDir,
		"logs", layout.AlertsDir, layout.ArchivesDir, layout.FirewallDir,
		layout.RunDir, "etc", ".",
	}
	for i, dir := range dirs {
		dirs[i] = filepath.Join(home, dir)
	}
	return diskwatch.New(layout.DiskProbe, dirs...)
}

// Verdict says what a node does about its disks. The zero value means that none hangs.
type Verdict struct {
	IsHung bool
	// SendsAway is set if agents and devices must go to another node. If no other node takes them,
	// they lose less by staying.
	SendsAway bool
	// Refuses is set if the HTTP input and syslog over TCP must refuse events.
	Refuses bool
}

// Config configures Run.
type Config struct {
	Home      string
	Watch     *diskwatch.Watch // from NewWatch
	HasOthers func() bool      // reports whether another node takes agents; nil on a witness
	Apply     func(Verdict)    // is called when the verdict changes; may be nil
	Health    *status.Board
	Log       *slog.Logger
}

// Run watches the disks until ctx ends.
func Run(ctx context.Context, cfg Config) error {
	var last Verdict
	cfg.Watch.Run(ctx, func() {
		hung := strings.Join(cfg.Watch.Hung(), " and ")
		verdict := cfg.judge(hung != "")
		if verdict.IsHung {
			cfg.Health.Raise(Condition, cfg.describe(hung, verdict), Remedy)
		} else {
			cfg.Health.Clear(Condition)
		}

		if verdict != last && cfg.Apply != nil {
			cfg.Apply(verdict)
		}
		switch { // log last, because the log may be on the hanging disk
		case verdict.IsHung && !last.IsHung:
			cfg.Log.Error("The node's disk hangs, so the node isn't ready. "+Remedy, slog.String("directory", hung))
		case last.IsHung && !verdict.IsHung:
			cfg.Log.Info("The node's disk answers again.")
		}
		last = verdict
	})
	return nil
}

func (cfg Config) judge(isHung bool) Verdict {
	if !isHung {
		return Verdict{}
	}
	hasOthers := cfg.HasOthers != nil && cfg.HasOthers()
	isSpoolHung := cfg.Watch.IsHungAt(filepath.Join(cfg.Home, layout.DatabaseDir))
	return Verdict{IsHung: true, SendsAway: hasOthers, Refuses: hasOthers || isSpoolHung}
}

func (cfg Config) describe(dirs string, v Verdict) string {
	text := fmt.Sprintf("A write to %s hasn't returned for over %.0f s", dirs, diskwatch.HangTime.Seconds())
	switch {
	case cfg.HasOthers == nil:
		return text + "."
	case v.SendsAway:
		return text + ", so the node sends its agents to other nodes."
	}
	return text + ". The node keeps its agents, because no other node takes them; their alerts may wait."
}
