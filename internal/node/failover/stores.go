package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

const (
	storesFailing = "stores-failing" // name of a health condition

	checkInterval = 250 * time.Millisecond
	// failTime is how long the stores must fail before a master hands over.
	failTime = 5 * time.Second
	// avoidTime is how long a node keeps reporting its stores as failing after a failure
	// that it can't recheck as a standby. This keeps it from being chosen as the next
	// master.
	avoidTime = 10 * time.Minute
	// minFree is the free space below which a disk counts as full.
	minFree = 64 << 10
)

// storeConditions lists the health conditions that a master's stores raise while their
// writes fail. They reveal problems that probe can't detect, such as an exceeded quota or a
// bad block.
var storeConditions = []string{"keys-not-written", "agent-database-unwritable", "files-not-replicated", "users-unavailable"}

// storeWatch is the state of WatchStores.
type storeWatch struct {
	since      time.Time // start of the current failure; zero while the stores work
	nextTry    time.Time
	handedOver time.Time
	avoidUntil time.Time
	lines      logging.Recurring
}

// WatchStores checks the stores of a master-eligible node until ctx ends. An elected master
// whose stores fail for five seconds hands over to a node whose stores work
// (docs/reference/failover.md#a-master-whose-stores-fail).
func (c *Controller) WatchStores(ctx context.Context) error {
	var w storeWatch
	for lifecycle.Sleep(ctx, checkInterval) {
		c.checkStores(ctx, &w, time.Now())
	}
	return nil
}

func (c *Controller) checkStores(ctx context.Context, w *storeWatch, now time.Time) {
	own := c.Replica()
	if own == nil { // don't probe a fixed master: its files may be read-only on purpose, and its stores report failed writes
		c.cfg.Health.Clear(storesFailing)
		return
	}
	isProbed, failure := c.storeFailure()
	own.SetStoresFailing(failure != nil || now.Before(w.avoidUntil))
	switch {
	case failure == nil:
		w.since = time.Time{}
		c.cfg.Health.Clear(storesFailing)
		w.lines.Recovered(c.cfg.Log, "The node's stores work again.")
		return
	case w.since.IsZero():
		w.since, w.nextTry = now, now.Add(failTime)
	}
	if now.Before(w.nextTry) {
		return
	}
	w.nextTry = now.Add(time.Second)
	severity, effect := status.Warning, "It can't work as the master"
	if c.master.Load() {
		if own.Yield(ctx, failure) == nil {
			if !isProbed || now.Sub(w.handedOver) < avoidTime {
				w.avoidUntil = now.Add(avoidTime)
			}
			w.handedOver = now
			c.cfg.Log.Error("The master's stores have failed for five seconds; it has given up its role.", slog.Any("error", failure))
			return
		}
		severity, effect = status.Critical, "It stays the master, because no other node can take over"
	}
	const remedy = "Check the free space, the mount and the permissions of the home, and the limit of open files."
	c.cfg.Health.Raise(storesFailing, severity, fmt.Sprintf("The node's stores fail: %v. %s.", failure, effect), remedy)
	w.lines.Fail(c.cfg.Log, slog.LevelError, "The node's stores fail. "+effect+". "+remedy, slog.Any("error", failure))
}

// storeFailure returns the reason why the node can't store a master's changes, or nil.
// isProbed is true if probing the paths found the failure. It is false if the failure comes
// from a health condition, which only a running master raises.
func (c *Controller) storeFailure() (isProbed bool, failure error) {
	for _, name := range []string{layout.DatabaseDir, layout.ClusterDir, layout.Keys, layout.SharedDir, layout.MultigroupsDir, userdb.Dir, home.MastersDir} {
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
