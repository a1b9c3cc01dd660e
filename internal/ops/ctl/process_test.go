package ctl

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

func TestFindProcess_IgnoresLockOfCommand(t *testing.T) {
	dir := shortdir.New(t)
	asDaemon := func(dir string) (*home.DirLock, error) { return home.LockAs(dir, home.Daemon) }
	for i, step := range []struct {
		lock   func(string) (*home.DirLock, error)
		isNode bool
	}{{asDaemon, true}, {home.Reserve, false}, {asDaemon, true}} {
		hold, err := step.lock(dir)
		if err != nil {
			t.Fatal(err)
		}
		if _, running, err := FindProcess(t.Context(), dir); err != nil || running != step.isNode {
			t.Errorf("step %d: running is %t, %v", i, running, err)
		}
		if _, isHeld := home.LockHolder(dir); isHeld != step.isNode || home.StartedAs(dir) != home.Daemon {
			t.Errorf("step %d: held is %t, started as %q", i, isHeld, home.StartedAs(dir))
		}
		if err := hold.Release(); err != nil {
			t.Fatal(err)
		}
	}
}

// The node's account can write the lock file, and mustn't make root's commands take it for root.
func TestNodeIdentity_IgnoresRecordedPID(t *testing.T) {
	dir := t.TempDir()
	hold, err := home.Lock(dir)
	check.Must(t, err)
	defer hold.Release()
	check.Must(t, os.WriteFile(filepath.Join(dir, layout.Lock), []byte("1\n"), 0o640))
	if pid, err := home.LockOwner(dir); pid != os.Getpid() {
		t.Errorf("the lock belongs to process %d, %v", pid, err)
	}
	if uid, _, _ := home.NodeIdentity(dir); uid != os.Geteuid() {
		t.Errorf("the node runs as %d", uid)
	}
}
