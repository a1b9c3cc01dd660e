// Package diskreserve keeps the disk space that a node needs to start, to serve logins and searches,
// and to take a new setting (docs/reference/disk.md#the-reserve).
//
// The reserve has two parts. Alerts and other bulk data stop at a floor of free space. A ballast
// file holds further space, for the case that another program takes the floor.
package diskreserve

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

const (
	maxFloor   = 256 << 20
	floorShare = 20 // a smaller disk gives this fraction of its size
)

// ErrReached means that only the reserve is left on a disk. It matches ENOSPC.
var ErrReached = fmt.Errorf("%w, apart from the node's reserve", unix.ENOSPC)

// Space describes a file system, in bytes. Total is 0 if it is unknown.
type Space struct{ Free, Total int64 }

// At returns the space of the file system that holds a path.
func At(path string) Space {
	var disk unix.Statfs_t
	_ = unix.Statfs(path, &disk) // the space stays unknown
	return spaceOf(&disk)
}

// Of returns the space of the file system that holds an open file.
func Of(file *os.File) Space {
	var disk unix.Statfs_t
	_ = unix.Fstatfs(int(file.Fd()), &disk) // the space stays unknown
	return spaceOf(&disk)
}

func spaceOf(disk *unix.Statfs_t) Space {
	block := uint64(disk.Bsize)
	return Space{Free: int64(disk.Bavail * block), Total: int64(disk.Blocks * block)}
}

// Floor returns the free space that events and alerts must leave.
func (s Space) Floor() int64 { return min(maxFloor, s.Total/floorShare) }

// Room returns the space that events and alerts may still take. It is negative below the floor.
func (s Space) Room() int64 { return s.Free - s.Floor() }

// AllowsMaintenance reports whether stored alerts may be compressed or indexed. That work may use half
// of the floor, because compression is a way out of a full disk.
func (s Space) AllowsMaintenance() bool { return s.Free >= s.Floor()/2 }

// Days is the number of whole days until only the reserve is left on a disk.
type Days int

// MaxDays stands for that time or longer.
const MaxDays Days = 1000

// String returns a phrase that follows "lasts".
func (d Days) String() string {
	switch {
	case d < 1:
		return "less than 1 day"
	case d == 1:
		return "about 1 day"
	case d >= MaxDays:
		return fmt.Sprintf("more than %d days", MaxDays-1)
	}
	return fmt.Sprintf("about %d days", int(d))
}
