package alertwriter

import (
	"errors"
	"syscall"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/installation/diskreserve"
)

// This file keeps the journal out of the node's reserve of disk space, and its files small enough
// for a retention by size.

const minBuffer = 64 << 10

// bufferFor returns the default of Options.Buffer. The last write before the reserve can exceed it
// by the buffers and their commits, so a small disk gets small buffers.
func bufferFor(space diskreserve.Space) int {
	if space.Total == 0 {
		return defaultBuffer
	}
	return int(min(defaultBuffer, max(minBuffer, space.Floor()/16)))
}

// checkRoom returns diskreserve.ErrReached if f's disk has no room for records. After a failure it
// demands some more, so that a few freed blocks don't call the agents back.
func (f *file) checkRoom(hasFailed bool) error {
	space := diskreserve.Of(f.open)
	if space.Room() < 0 || hasFailed && space.Room() < space.Floor()/8 {
		return diskreserve.ErrReached
	}
	return nil
}

// checkRoomForCommit checks the disk of the alerts before their records are committed, because
// the next start would write committed records whatever the reserve. The caller holds j.io.
func (j *Journal) checkRoomForCommit() error {
	needsRoom := false
	for _, f := range j.files {
		if f.written == len(f.writing) || !j.isOnDiskOfAlerts(f) {
			continue
		}
		if f.folder.failing != nil { // complete the failed write, or its file could never be closed
			return nil
		}
		needsRoom = true
	}
	if !needsRoom {
		return nil
	}
	return j.files[0].checkRoom(j.commitErr != nil)
}

func (j *Journal) isOnDiskOfAlerts(f *file) bool {
	return f.id.Sys().(*syscall.Stat_t).Dev == j.files[0].id.Sys().(*syscall.Stat_t).Dev
}

// isDiskOfAlertsFull reports whether err, from writing f, means that alerts have no room either.
func (j *Journal) isDiskOfAlertsFull(f *file, err error) bool {
	return (errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT)) && j.isOnDiskOfAlerts(f)
}

// partSize returns the size at which f is cut for Options.SizeLimit, or 0 without a limit.
func (j *Journal) partSize(f *file) int64 {
	if j.o.SizeLimit == nil || !j.o.SizeLimit().IsSet() {
		return 0
	}
	return j.o.SizeLimit().On(diskreserve.Of(f.open).Total) / dayfile.PartsPerLimit
}

// isPartFull reports whether f must be cut for Options.SizeLimit. The caller holds j.io and j.mu.
func (j *Journal) isPartFull(f *file) bool {
	size := j.partSize(f)
	return size > 0 && f.size-f.unwritten() > size
}
