// Package selfrepair restores a running node's directories, lock, pid files and sockets if
// another process deletes or replaces them (docs/reference/wazuh.md#daemons).
package selfrepair

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
)

// interval is the time between two checks of the node's files.
const interval = time.Second

// homeIncomplete means that the node can't create a deleted directory or socket again
// (docs/reference/home.md#deleted-files).
var homeIncomplete = status.Declaration{
	Name:     "home-incomplete",
	Severity: status.Critical,
	Title:    "A directory or socket can't be restored",
}

// Config configures a Keeper.
type Config struct {
	Home      confine.Dir
	Lock      *home.DirLock // may be nil
	Daemons   []string      // the daemon names for which this process keeps pid files
	Sockets   func() []Socket
	StepAside bool // if a socket is taken over, return a *TakenError instead of reclaiming it
	Log       *slog.Logger
	Health    *status.Board
	Notifier  *filewatch.Notifier // avoids polling unchanged files; may be nil
}

// Keeper restores a running node's directories, lock, pid files and sockets if another
// process deletes or replaces them.
type Keeper struct {
	mu      sync.Mutex // held during a round; guards cfg.Daemons
	cfg     Config
	dirs    []home.Directory  // the work directories that existed at the start
	missing map[string]bool   // directories that were missing at the last check
	rivals  map[string]*rival // processes that took over a socket, keyed by Socket.Daemon
	failing logging.Recurring
	files   *filewatch.Watch
}

// New returns a Keeper. It will restore only those directories that exist when New is
// called.
func New(cfg Config) *Keeper {
	dirs := slices.DeleteFunc(home.WorkDirectories(), func(d home.Directory) bool {
		_, err := cfg.Home.Stat(d.Path)
		return err != nil
	})
	return &Keeper{cfg: cfg, dirs: dirs, rivals: map[string]*rival{}, files: cfg.Notifier.Watch()}
}

// Run checks and restores the files every second until ctx ends. Its only error is a
// *TakenError.
func (k *Keeper) Run(ctx context.Context) error {
	defer k.files.Close()
	for k.files.Next(ctx, interval) {
		k.files.Set(k.paths()...)
		if err := k.round(ctx, time.Now()); err != nil {
			return err
		}
		if len(k.missing) > 0 || len(k.rivals) > 0 {
			k.files.KeepPolling()
		}
	}
	return nil
}

// paths returns the files that a round checks. It includes the directory in which a socket can be
// added without a reload.
func (k *Keeper) paths() []string {
	root := k.cfg.Home.Name()
	paths := []string{ //nolint:prealloc // it runs rarely
		filepath.Join(root, layout.Lock),
		filepath.Join(root, layout.RunDir, "*.pid"),
		filepath.Join(root, layout.SocketDir, "*"),
	}
	for _, d := range k.dirs {
		paths = append(paths, filepath.Join(root, d.Path))
	}
	for _, socket := range k.cfg.Sockets() {
		paths = append(paths, socket.Path())
	}
	return paths
}

// SetDaemons writes the pid files of the daemons, and removes those of the others.
func (k *Keeper) SetDaemons(daemons []string) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	gone := slices.DeleteFunc(slices.Clone(k.cfg.Daemons), func(daemon string) bool { return slices.Contains(daemons, daemon) })
	k.cfg.Daemons = daemons
	k.files.KeepPolling()
	return errors.Join(home.WritePIDs(k.cfg.Home, os.Getpid(), daemons...), home.RemovePIDs(k.cfg.Home.Name(), os.Getpid(), gone...))
}

// round checks the node's files once, and restores everything that is missing.
func (k *Keeper) round(ctx context.Context, now time.Time) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	settled, err := k.keepDirectories()
	if !settled {
		return nil
	}
	failures := []error{err}
	if k.cfg.Lock != nil {
		failures = append(failures, k.cfg.Lock.Renew())
	}
	failures = append(failures, home.WritePIDs(k.cfg.Home, os.Getpid(), k.cfg.Daemons...))
	for _, socket := range k.cfg.Sockets() {
		err := k.keepSocket(ctx, socket, now)
		if taken, ok := errors.AsType[*TakenError](err); ok {
			return taken
		}
		if !errors.Is(err, net.ErrClosed) { // a reload has just closed the socket
			failures = append(failures, err)
		}
	}
	k.forgetRivals(now)
	k.report(cmp.Or(failures...)) // report only the first failure, which usually causes the others
	return nil
}

// keepDirectories recreates the directories that have been missing at two checks in a
// row. Waiting for the second check gives an operator time to move a directory and
// replace it with a symbolic link. settled is false if a directory is missing for the
// first time.
func (k *Keeper) keepDirectories() (settled bool, err error) {
	before := k.missing
	k.missing, settled = map[string]bool{}, true
	var made []string
	for _, d := range k.dirs {
		_, failure := k.cfg.Home.Stat(d.Path)
		if errors.Is(failure, fs.ErrNotExist) {
			if !before[d.Path] {
				k.missing[d.Path], settled = true, false
				continue
			}
			if _, failure = d.Make(k.cfg.Home); failure == nil {
				made = append(made, d.Path)
			}
		}
		if failure != nil {
			k.missing[d.Path], err = true, cmp.Or(err, failure)
		}
	}
	if len(made) > 0 {
		k.cfg.Log.Warn("Directories of this node were deleted and have been recreated: " + strings.Join(made, ", "))
	}
	return settled, err
}

func (k *Keeper) report(err error) {
	if err == nil {
		k.cfg.Health.Clear(homeIncomplete)
		k.failing.Recovered(k.cfg.Log, "The node has its directories and sockets again.")
		return
	}
	k.files.KeepPolling()
	detail := fmt.Sprintf("The node can't restore its files: %v.", err)
	const remedy = "Remove the cause. If a directory is missing, run 'testudo init --force' as root."
	k.cfg.Health.Raise(homeIncomplete, detail, remedy)
	k.failing.Fail(k.cfg.Log, slog.LevelError, detail+" "+remedy)
}
