package bucketout

import (
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/statefile"
)

// disk is the content of layout.BucketDisk, which no backup has.
type disk struct {
	Version int    `json:"version"`
	ID      uint64 `json:"id"` // the time of its creation, in nanoseconds
}

var diskFile = statefile.File[disk]{Name: layout.BucketDisk, Mode: 0o640, Version: 1}

// diskID returns the number by which the bucket tells this home from the node's earlier ones.
func diskID(home confine.Dir) (uint64, error) {
	d, err := statefile.Load(home, diskFile)
	if err == nil {
		return d.ID, nil
	}
	d = disk{diskFile.Version, uint64(time.Now().UnixNano())}
	if statefile.MustKeep(err) {
		return d.ID, err // only for this run
	}
	return d.ID, statefile.Save(home, diskFile, d)
}

// DiskOf returns the alertbucket.Life.Disk of a home, or 0 if it has never had a bucket.
func DiskOf(home string) uint64 {
	d, _ := statefile.LoadFrom(home, diskFile) // zero after an error
	return d.ID
}

// FirstUse returns when a home first had a bucket, or the present time if it has never had one.
func FirstUse(home string) time.Time {
	if id := DiskOf(home); id != 0 {
		return time.Unix(0, int64(id))
	}
	return time.Now()
}
