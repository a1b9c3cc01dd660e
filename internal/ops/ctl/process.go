package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/home"
	"testudo/internal/platform/unixsock"
)

// FindProcess returns the node that holds the lock of a home, or else the process
// that serves its local socket. The number comes from the kernel, because a number in
// a file may be stale, or copied with the home. pid is 0 for a process outside our
// pid namespace.
func FindProcess(ctx context.Context, dir string) (pid int, running bool, err error) {
	if pid, err = lockHolder(filepath.Join(dir, home.LockPath)); err != nil || pid > 0 && !home.WasReserved(dir) {
		return pid, pid > 0, err
	}
	peer, err := unixsock.PeerAt(ctx, filepath.Join(dir, socket))
	switch {
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EAGAIN):
		return 0, false, err
	case unixsock.IsDialError(err):
		return 0, false, ctx.Err()
	}
	return int(peer.PID), true, err
}

// lockHolder returns the process that has locked a file, 0 if there is none. It reads
// /proc/locks: trying the lock could make a node fail that starts at that moment.
func lockHolder(path string) (int, error) {
	var file unix.Stat_t
	var locks []byte
	err := unix.Stat(path, &file)
	if err == nil {
		locks, err = os.ReadFile("/proc/locks")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, fmt.Errorf("find the holder of %s: %w", path, err)
	}
	for line := range strings.Lines(string(locks)) {
		var number, pid int
		var major, minor uint32
		var inode uint64
		_, err := fmt.Sscanf(line, "%d: FLOCK ADVISORY WRITE %d %x:%x:%d", &number, &pid, &major, &minor, &inode)
		if err != nil || inode != file.Ino {
			continue
		}
		// On btrfs and overlayfs, stat reports another device than this list.
		if unix.Mkdev(major, minor) == uint64(file.Dev) || hasOpen(pid, &file) { //nolint:unconvert // not the same type everywhere
			return pid, nil
		}
	}
	return 0, nil
}

// hasOpen reports whether a process has a file open, as far as this user may know.
func hasOpen(pid int, file *unix.Stat_t) bool {
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // the pattern is valid
	for _, name := range descriptors {
		var open unix.Stat_t
		if unix.Stat(name, &open) == nil && open.Dev == file.Dev && open.Ino == file.Ino {
			return true
		}
	}
	return false
}

// Stop sends a signal to the process that holds a home and waits until it has ended,
// or ctx has. It returns the number of the process, 0 if none runs.
func Stop(ctx context.Context, dir string, signal syscall.Signal) (int, error) {
	pid, running, err := FindProcess(ctx, dir)
	if err != nil || !running {
		return 0, err
	}
	if pid == 0 {
		return 0, errors.New("its process isn't visible here; stop it in the container or on the host that runs it")
	}
	process, err := os.FindProcess(pid) // a handle, which a reused number can't redirect
	if err != nil {
		return pid, err
	}
	defer func() { _ = process.Release() }()
	if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return pid, fmt.Errorf("signal process %d: %w", pid, err)
	}
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	// SIGCONT tells whether the process exists, and lets a suspended one handle the signal.
	for process.Signal(syscall.SIGCONT) == nil && !isZombie(pid) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return pid, ctx.Err()
		}
	}
	return pid, nil
}

// isZombie reports whether all threads of a process have ended, while its parent
// hasn't collected the exit code.
func isZombie(pid int) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return err == nil && bytes.Contains(status, []byte("\nState:\tZ")) && bytes.Contains(status, []byte("\nThreads:\t1\n"))
}
