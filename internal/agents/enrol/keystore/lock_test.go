package keystore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/need"
)

// An addition waits while another program holds the lock on client.keys. If the store
// stops meanwhile, the addition has no effect.
func TestAdd_WaitsForTheLock(t *testing.T) {
	root, dir := newHome(t)
	s, err := Open(root, Options{CheckInterval: -1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- s.Run(ctx) }()
	release, err := lockKeys(t.Context(), root)
	if err != nil {
		t.Fatal(err)
	}
	first, second := &op{}, &op{}
	outcome := make(chan error)
	submit := func(o *op, name string) {
		a := newcomer(name, "any")
		o.add = &a
		go func() {
			_, err := s.submit(t.Context(), o)
			outcome <- err
		}()
		for !o.IsStarted() {
			runtime.Gosched()
		}
	}
	submit(first, "a")
	// The store sees what the other program wrote before releasing the lock.
	write(t, dir, layout.Keys, "005 other any k\n")
	release()
	if err := <-outcome; err != nil || first.result.ID != "006" {
		t.Error(first.result, err)
	}

	if release, err = lockKeys(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	submit(second, "b")
	cancel()
	if err := <-outcome; !errors.Is(err, ErrClosed) {
		t.Error(err)
	}
	release()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if err := s.Close(); err != nil {
		t.Error(err)
	}
	wantFile(t, dir, layout.Keys, "005 other any k\n"+lineText(first.result))
}

func TestStore_OwnerOfNewFiles(t *testing.T) {
	need.Root.Require(t)
	root, dir := newUsersHome(t)
	s, stop := start(t, root, Options{})
	e := mustAdd(t, s, newcomer("a", "any"))
	if _, err := s.Remove(t.Context(), e.ID, false); err != nil {
		t.Fatal(err)
	}
	stop()
	for _, name := range []string{layout.Keys, layout.AgentTimestamps, layout.KeysMark, layout.KeysLock, layout.KeysOpenLock} {
		info, err := os.Stat(filepath.Join(dir, name))
		if err != nil {
			t.Error(err)
			continue
		}
		if o := info.Sys().(*syscall.Stat_t); o.Uid != 1234 || o.Gid != 2345 || info.Mode() != 0o640 {
			t.Errorf("%s belongs to %d:%d, mode %v", name, o.Uid, o.Gid, info.Mode())
		}
	}
}
