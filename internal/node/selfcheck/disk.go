package selfcheck

import (
	"fmt"
	"path/filepath"
	"syscall"

	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/status"
	"testudo/internal/platform/terminal"
)

var (
	// diskLow means that the file system of a directory has less than 5 % free, or less than both
	// 10 % and 1 GiB.
	diskLow = status.Declaration{
		Name:     "disk-low:",
		Subject:  "DIRECTORY",
		Severity: status.Warning,
		Title:    "Little disk space is left",
	}
	// inodesLow means that the file system has less than 5 % of its inodes free, or less than both 10 % and 10,000.
	inodesLow = status.Declaration{
		Name:     "inodes-low:",
		Subject:  "DIRECTORY",
		Severity: status.Warning,
		Title:    "The disk has room for few more files",
	}
)

const freeSpace = "Free disk space: look at other programs' files, and at old files below logs/ and backup/."

// The free amounts below which a file system is short, or nearly full, if their share is small too.
const (
	fewBytes, lastBytes = 1 << 30, 64 << 20
	fewInodes           = 10_000
	lastInodes          = 500
)

// Room is the free and the total amount of bytes or inodes. Total is 0 if it is unknown.
type Room struct{ Free, Total int64 }

func (r Room) isBelow(percent float64) bool { return float64(r.Free) < float64(r.Total)*percent/100 }

func (r Room) isShort(few int64) bool { return r.isBelow(5) || r.Free < few && r.isBelow(10) }

func (r Room) isNearlyFull(few, last int64) bool {
	return r.Free < last && r.isBelow(5) || r.Free < few && r.isBelow(1)
}

// Disk is a file system to which a node writes.
type Disk struct {
	Dir           string // its first directory, relative to the home
	Bytes, Inodes Room
	Stored        int64             // the size of the alerts, archives and firewall logs on it
	Lasts         *diskreserve.Days // nil if unknown

	device uint64
}

// listDisks is like Disks, without the forecasts.
func listDisks(home string) (disks []Disk) {
	seen := map[uint64]bool{}
	dirs := []string{
		".", "etc", "queue", layout.DatabaseDir, layout.ClusterDir, layout.EventSpoolDir,
		"logs", layout.AlertsDir, layout.ArchivesDir, layout.FirewallDir, layout.DatabaseBackupDir,
	}
	for _, dir := range dirs {
		path := filepath.Join(home, dir)
		var file syscall.Stat_t
		if syscall.Stat(path, &file) != nil || seen[file.Dev] {
			continue
		}
		var fs syscall.Statfs_t
		if syscall.Statfs(path, &fs) != nil {
			continue
		}
		seen[file.Dev] = true
		size := uint64(fs.Bsize)
		disks = append(disks, Disk{
			Dir:    dir,
			device: file.Dev,
			Bytes:  Room{Free: int64(fs.Bavail * size), Total: int64(fs.Blocks * size)},
			Inodes: Room{Free: int64(fs.Ffree), Total: int64(fs.Files)},
		})
	}
	return disks
}

// String says how much space is left, and for how long.
func (d Disk) String() string {
	text := fmt.Sprintf("%s has %s of %s left.", d.name(), terminal.Size(d.Bytes.Free), terminal.Size(d.Bytes.Total))
	switch {
	case d.Lasts == nil, d.Bytes.Free == 0:
		return text
	case diskreserve.Space(d.Bytes).Room() <= 0:
		return text + " That is only the node's reserve."
	}
	return fmt.Sprintf("%s It lasts %s.", text, *d.Lasts)
}

func (d Disk) name() string {
	if d.Dir == "." {
		return "The file system of the home"
	}
	return "The file system of " + d.Dir
}

// Conditions returns the warnings about a disk that is short of space or inodes.
func (d Disk) Conditions() (found status.Conditions) {
	subject := d.Dir
	if subject == "." {
		subject = "home"
	}
	if d.Bytes.isShort(fewBytes) {
		found = append(found, diskLow.For(subject).With(d.String(), d.remedy()))
	} else if d.Lasts != nil && *d.Lasts < fewDays {
		found = append(found, diskFilling.For(subject).With(d.String(), d.remedy()))
	}
	if d.Inodes.isShort(fewInodes) {
		text := fmt.Sprintf("%s has room for %d more files of %d.", d.name(), d.Inodes.Free, d.Inodes.Total)
		found = append(found, inodesLow.For(subject).With(text, freeSpace))
	}
	return found
}

// IsNearlyFull reports whether writes may fail at any moment.
func (d Disk) IsNearlyFull() bool {
	return d.Bytes.isNearlyFull(fewBytes, lastBytes) || d.Inodes.isNearlyFull(fewInodes, lastInodes)
}
