package keystore

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// The Guard that Lock returns keeps other writers away from client.keys. Guard.Open
// tells whether a Store has the file open.
func TestLock_BesideAStore(t *testing.T) {
	dir := t.TempDir()
	for _, below := range []string{"etc", "queue/db", "var/run"} {
		if err := os.MkdirAll(filepath.Join(dir, below), 0o750); err != nil {
			t.Fatal(err)
		}
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	guard := func() *Guard {
		t.Helper()
		g, err := Lock(t.Context(), root)
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	if g := guard(); g.Open {
		t.Error("nobody has the keys open")
	} else {
		g.Release()
	}
	s, err := Open(root, Options{})
	if err != nil {
		t.Fatal(err)
	}
	running, stop := context.WithCancel(t.Context())
	done := make(chan error, 1)
	go func() { done <- s.Run(running) }()
	g := guard()
	if !g.Open {
		t.Error("a store has the keys open")
	}
	late, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := Lock(late, root); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("%v while the lock is held", err)
	}
	if err := os.WriteFile(filepath.Join(dir, layout.Keys), []byte("005 by-hand any k\n"), 0o640); err != nil {
		t.Fatal(err)
	}
	g.Release()
	if err := s.Refresh(t.Context()); err != nil {
		t.Fatal(err)
	}
	if e, ok := s.ByID("005"); !ok || e.Name != "by-hand" {
		t.Errorf("%+v, %v", e, ok)
	}
	stop()
	if err := errors.Join(<-done, s.Close()); err != nil {
		t.Error(err)
	}
	if g := guard(); g.Open {
		t.Error("the store is closed")
	} else {
		g.Release()
	}
}

// Lock files that root creates get the owner of the home, so that a node
// running as that user can open them later.
func TestLock_OwnerOfNewFiles(t *testing.T) {
	need.Root.Require(t)
	root, dir := newUsersHome(t)
	g, err := Lock(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	g.Release()
	for _, name := range []string{layout.KeysLock, layout.KeysOpenLock} {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Fatal(err)
		}
		if o := info.Sys().(*syscall.Stat_t); o.Uid != 1234 || o.Gid != 2345 {
			t.Errorf("%s belongs to %d:%d", name, o.Uid, o.Gid)
		}
	}
}

// newUsersHome is like newHome, for a home of the user 1234 and the group 2345.
func newUsersHome(t *testing.T) (confine.Dir, string) {
	t.Helper()
	_, dir := newHome(t)
	check.Must(t, filepath.WalkDir(dir, func(path string, _ fs.DirEntry, err error) error {
		return errors.Join(err, os.Lchown(path, 1234, 2345))
	}))
	root, err := home.Open(dir)
	check.Must(t, err)
	t.Cleanup(func() { root.Close() })
	return root, dir
}
