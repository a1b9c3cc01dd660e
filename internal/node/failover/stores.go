package failover

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/layout"
)

// minFree is the free space below which a disk counts as full.
const minFree = 64 << 10

// storeConditions lists the health conditions that a master's stores raise while their
// writes fail. They reveal problems that probe can't detect, such as an exceeded quota or a
// bad block.
var storeConditions = []string{
	"keys-not-written", "agent-database-unwritable", "files-not-replicated",
	"users-unavailable", filesync.ConditionUndistributed.Name,
}

// storeFailure returns the reason why the node can't store a master's changes, or nil.
// isProbed is true if probing the paths found the failure. It is false if the failure comes
// from a health condition, which only a running master raises.
func (c *Controller) storeFailure() (isProbed bool, failure error) {
	stores := []string{
		layout.DatabaseDir, layout.ClusterDir, layout.SpoolDir, layout.Keys,
		layout.SharedDir, layout.MultigroupsDir, userdb.Dir, layout.MastersDir,
	}
	for _, name := range stores {
		if err := probe(c.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) { // a missing path is no failure, because the node recreates it
			return true, fmt.Errorf("can't write %s: %w", name, err)
		}
	}
	for _, raised := range c.cfg.Health.All() {
		if slices.Contains(storeConditions, raised.Name) {
			return false, errors.New(strings.TrimSuffix(raised.Detail, "."))
		}
	}
	return false, nil
}

// probe returns an error if a write to path would fail for lack of descriptors, space or
// permission. It writes nothing, because that would wake the watchers of the home's files.
func probe(path string) error {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var disk unix.Statfs_t
	if err := cmp.Or(unix.Access(path, unix.W_OK), unix.Fstatfs(fd, &disk)); err != nil {
		return err
	}
	if os.Geteuid() == 0 {
		disk.Bavail = disk.Bfree
	}
	if disk.Blocks > 0 && uint64(disk.Bavail)*uint64(disk.Bsize) < minFree || disk.Files > 0 && disk.Ffree == 0 { //nolint:unconvert // the types differ between systems
		return syscall.ENOSPC
	}
	return nil
}
