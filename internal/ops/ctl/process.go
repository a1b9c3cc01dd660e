package ctl

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// FindProcess returns the pid of the node that runs in dir. That is the process that
// holds the lock file, or else the one that serves the local socket. FindProcess asks
// the kernel, because a pid file may be stale or may have been copied along with the
// directory. pid is 0 for a process outside our pid namespace.
func FindProcess(ctx context.Context, dir string) (pid int, running bool, err error) {
	if pid, err = home.LockOwner(dir); err != nil || pid > 0 && !home.WasReserved(dir) {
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

// Stop sends a signal to the node in dir and waits until its process exits or ctx ends.
// It returns the pid, or 0 if no node is running.
func Stop(ctx context.Context, dir string, signal syscall.Signal) (int, error) {
	pid, running, err := FindProcess(ctx, dir)
	if err != nil || !running {
		return 0, err
	}
	if pid == 0 {
		return 0, errors.New("its process isn't visible here; stop it in the container or on the host that runs it")
	}
	process, err := os.FindProcess(pid) // uses a pidfd, so pid reuse can't affect us
	if err != nil {
		return pid, err
	}
	defer func() { _ = process.Release() }()
	if err := process.Signal(signal); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return pid, fmt.Errorf("signal process %d: %w", pid, err)
	}
	tick := time.NewTicker(10 * time.Millisecond)
	defer tick.Stop()
	// SIGCONT tests whether the process exists, and lets a suspended process handle the
	// signal.
	for process.Signal(syscall.SIGCONT) == nil && !isZombie(pid) {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return pid, ctx.Err()
		}
	}
	return pid, nil
}

// isZombie reports whether a process has ended and its parent hasn't reaped it yet.
func isZombie(pid int) bool {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return err == nil && bytes.Contains(status, []byte("\nState:\tZ")) && bytes.Contains(status, []byte("\nThreads:\t1\n"))
}

// HasPIDFile reports whether dir has a node's pid file, which only a crash leaves behind.
func HasPIDFile(dir string) bool {
	left, _ := fs.Glob(os.DirFS(dir), layout.RunDir+"/"+home.Daemon+"-*.pid") // the pattern is valid
	return len(left) > 0
}
