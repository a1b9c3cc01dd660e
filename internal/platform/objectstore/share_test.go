package objectstore

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/testkit/check"
)

func newDirectory(t *testing.T) *directory {
	root, err := filepath.EvalSymlinks(t.TempDir())
	check.Must(t, err)
	return openDirectory(Config{Private: true}, storeconfig.Location{Path: root})
}

func addText(ctx context.Context, d *directory, name string) error {
	return d.Add(ctx, name, strings.NewReader("text"), 4)
}

func TestDirectory_NoticesAMissingShare(t *testing.T) {
	missing, listed, seen := newDirectory(t), newDirectory(t), newDirectory(t)
	listed.fstab = filepath.Join(t.TempDir(), "fstab")
	mount := "nas:/x " + strings.ReplaceAll(listed.root, " ", `\040`) + "/ nfs4 defaults 0 0\n"
	check.Must(t, os.WriteFile(listed.fstab, []byte(mount), 0o600))
	check.Must(t, os.Remove(missing.root))
	seen.mount.Store(&seen.root)
	for i, d := range []*directory{missing, listed, seen} {
		_, readErr := d.Read(t.Context(), "a/b", Range{})
		var listErr error
		for _, err := range d.List(t.Context(), Query{}) {
			listErr = err
		}
		for _, err := range []error{addText(t.Context(), d, "a/b"), readErr, listErr, Probe(t.Context(), d, "a")} {
			if CauseOf(err) != Unmounted {
				t.Errorf("case %d: got %v", i, err)
			}
		}
		if entries, _ := os.ReadDir(d.root); len(entries) > 0 {
			t.Errorf("case %d: the local disk has %v", i, entries)
		}
	}
}

func TestDirectory_WorksWithoutLinks(t *testing.T) {
	d := newDirectory(t)
	d.link = func(string, string) error { return syscall.EOPNOTSUPP }
	left := filepath.Join(d.root, unfinishedPrefix+"1")
	old := time.Now().Add(-2 * abandonedAge)
	check.Must(t, os.WriteFile(left, nil, 0o600))
	check.Must(t, os.Chtimes(left, old, old))
	check.Must(t, d.AddStream(t.Context(), "a", strings.NewReader("first")))
	if err := addText(t.Context(), d, "a"); !errors.Is(err, ErrExists) {
		t.Errorf("adding again: %v", err)
	}
	entries, _ := os.ReadDir(d.root)
	info, err := os.Stat(filepath.Join(d.root, "a"))
	if err != nil || len(entries) != 1 || info.Size() != 5 || info.Mode() != 0o600 {
		t.Errorf("got %v, %v, %v", entries, info, err)
	}
}

func TestDirectory_AbandonsAHangingShare(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		d := newDirectory(t)
		returns := make(chan struct{})
		blocked := make(chan struct{}, 2*maxCalls)
		d.create = func(name string, flag int, mode os.FileMode) (*os.File, error) {
			blocked <- struct{}{}
			<-returns
			return os.OpenFile(name, flag, mode)
		}
		ctx, stop := context.WithCancel(t.Context())
		time.AfterFunc(time.Second, stop)
		began := time.Now()
		if err := addText(ctx, d, "a"); !errors.Is(err, context.Canceled) || time.Since(began) > time.Second+cleanupTime {
			t.Errorf("a stop took %s: %v", time.Since(began), err)
		}
		for range maxCalls + 5 {
			if err := addText(t.Context(), d, "a"); CauseOf(err) != Unreachable {
				t.Errorf("got %v", err)
			}
		}
		if len(blocked) != maxCalls {
			t.Errorf("%d calls hang", len(blocked))
		}
		close(returns)
		synctest.Wait()
		check.Must(t, addText(t.Context(), d, "a"))
		if entries, _ := os.ReadDir(d.root); len(entries) != 1 {
			t.Errorf("the share has %v", entries)
		}
	})
}
