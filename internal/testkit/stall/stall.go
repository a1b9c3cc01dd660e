// Package stall makes writes hang without root: opening a FIFO waits for its other end.
package stall

import (
	"context"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"testudo/internal/platform/diskwatch"
	"testudo/internal/testkit/check"
)

// File replaces a file, so that opening it for writing hangs until release is called or the test
// ends. release then deletes it.
func File(t testing.TB, path string) (release func()) {
	t.Helper()
	check.Must(t, syscall.Mkfifo(path+".fifo", 0o660))
	check.Must(t, os.Rename(path+".fifo", path))
	var otherEnd *os.File // stays open for a writer that has looked up the FIFO, but isn't blocked yet
	release = sync.OnceFunc(func() {
		var err error
		otherEnd, err = os.OpenFile(path, os.O_RDWR, 0)
		check.Must(t, err)
		check.Must(t, os.Remove(path))
	})
	t.Cleanup(func() {
		release()
		otherEnd.Close()
	})
	return release
}

// Watch returns a running watch whose only file system doesn't answer.
func Watch(t testing.TB) *diskwatch.Watch {
	t.Helper()
	dir := t.TempDir()
	release := File(t, filepath.Join(dir, "probe"))
	w := diskwatch.New("probe", dir)
	ctx, stop := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { w.Run(ctx, func() {}) })
	t.Cleanup(func() {
		stop()
		release()
		running.Wait()
	})
	return w
}
