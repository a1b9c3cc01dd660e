package backup

import (
	"fmt"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/diskreserve"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/daymerge"
	"testudo/internal/platform/terminal"
)

// spareBytes is the room that a restore leaves for directories, and for the node's start.
const spareBytes = 4 << 20

// volume is a file system that a restore writes to.
type volume struct {
	dir             string
	free, blockSize int64
	added           int64
	transient       int64 // the largest replaced file, which exists twice for a moment
	getsDays        bool  // the volume gets days of alerts, archives or firewall logs
}

func (v *volume) inBlocks(size int64) int64 {
	return (size + v.blockSize - 1) / v.blockSize * v.blockSize
}

// volumes finds the file systems of directories.
type volumes struct {
	byDir    map[string]*volume
	byDevice map[uint64]*volume
}

// of returns the volume on which dir is, or would be created.
func (all volumes) of(dir string) *volume {
	if v := all.byDir[dir]; v != nil {
		return v
	}
	var stat unix.Stat_t
	if unix.Stat(dir, &stat) != nil && dir != filepath.Dir(dir) {
		return all.of(filepath.Dir(dir))
	}
	var disk unix.Statfs_t
	if unix.Statfs(dir, &disk) != nil || disk.Blocks == 0 {
		return &volume{blockSize: 1} // its size is unknown, so it isn't checked
	}
	if all.byDevice[stat.Dev] == nil {
		all.byDevice[stat.Dev] = &volume{dir: dir, free: int64(disk.Bavail) * disk.Bsize, blockSize: disk.Bsize}
	}
	all.byDir[dir] = all.byDevice[stat.Dev]
	return all.byDir[dir]
}

// checkSpace returns an error unless each file system has room for the planned files, for the
// copies of the replaced ones, and for merging the files whose sizes are in merged.
func (r *restorer) checkSpace(merged map[string]int64) error {
	all := volumes{map[string]*volume{}, map[uint64]*volume{}}
	volumeOf := func(name string) *volume { return all.of(filepath.Dir(filepath.Join(r.Dir, name))) }
	oldSizes := map[string]int64{}
	for _, name := range slices.Concat(r.replaced, r.surplus) {
		if info, err := r.root.Stat(name); err == nil {
			oldSizes[name] = info.Size()
			v := all.of(filepath.Join(r.Dir, layout.DatabaseBackupDir))
			v.added += v.inBlocks(info.Size())
		}
	}
	write := func(name string, size int64) {
		v := volumeOf(name)
		v.added += v.inBlocks(max(size-oldSizes[name], 0))
		v.getsDays = v.getsDays || daymerge.IsOfDay(name)
		v.transient = max(v.transient, min(size, oldSizes[name]))
	}
	for name := range r.pending {
		write(name, r.archive.entries[name].size)
	}
	for name, text := range r.Extra {
		write(name, int64(len(text)))
	}
	for name, size := range merged {
		write(name, 2*size) // the archive's file, and the result
	}
	for _, v := range all.byDevice {
		needed := v.added + v.transient + spareBytes
		if v.getsDays { // the node would write no alerts if old ones took its reserve
			needed += diskreserve.At(v.dir).Floor()
			if v == volumeOf(layout.Reserve) {
				needed += diskreserve.At(v.dir).MissingBallast(r.Dir)
			}
		}
		if needed > v.free {
			return fmt.Errorf("the restore needs %s of space on the disk of %s, and only %s is free; free %s or enlarge the disk",
				terminal.Size(needed), v.dir, terminal.Size(v.free), terminal.Size(needed-v.free))
		}
	}
	return nil
}
