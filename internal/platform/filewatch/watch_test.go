package filewatch

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func open(t *testing.T) *Notifier {
	need.Inotify.Require(t)
	n, err := Open()
	check.Must(t, err)
	t.Cleanup(func() { n.Close() })
	return n
}

func shell(t *testing.T, dir, script string) {
	t.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// settle skips pollTime, and checks that exactly one more poll is due.
func settle(t *testing.T, w *Watch) {
	t.Helper()
	w.n.mu.Lock()
	w.renewAt = time.Time{}
	w.n.mu.Unlock()
	if first, second := w.IsDue(), w.IsDue(); !first || second {
		t.Fatalf("the first look is due: %t; the second: %t", first, second)
	}
}

func TestIsDue(t *testing.T) {
	const tree = "mkdir -p a/b a/empty c; echo >a/b/f; echo >a/b/g; ln a/b/f hard; ln -s ../a/b c/data; " +
		"ln -s data/f c/link; ln -s $PWD/later/f c/dangling; ln -s loop c/loop; ln -s . c/self"
	n := open(t)
	for _, c := range []struct{ path, unrelated, change string }{
		{"a/b/f", "cat a/b/f; echo >>a/b/g; echo >a/b/new", "echo >>a/b/f"},
		{"a/b/f", "", "echo >hard"},
		{"a/b/f", "", "chmod 600 a/b/f"},
		{"a/b/f", "", "rm a/b/f"},
		{"a/b/f", "", "mv a/b/g a/b/f"},
		{"a/b/f", "", "mv a/b/f c"},
		{"a/b/f", "mv c d", "mv a z"},
		{"a/b/f", "", "chmod 700 a"},
		{"a/empty", "echo >a/empty/f", "rm -r a/empty"},
		{"a/x/y", "mkdir a/other", "mkdir a/x"},
		{"c/link", "", "echo >>a/b/f"},
		{"c/link", "", "ln -sfn ../a/empty c/data"}, // as Kubernetes renews a ConfigMap
		{"c/dangling", "", "mkdir later"},
		{"c/loop", "", "rm c/loop"},
		{"a/*.pid", "echo >a/x.state", "echo >a/x.pid"},
		{"a/b/*", "echo >>a/b/f", "rm a/b/g"},
		{"a/**", "echo >new", "echo >a/empty/f"},
		{"c/**", "", "echo >>a/b/g"},
	} {
		dir := t.TempDir()
		shell(t, dir, tree)
		w, other := n.Watch(filepath.Join(dir, c.path)), n.Watch(filepath.Join(dir, c.path))
		settle(t, w)
		settle(t, other)
		other.Close()
		shell(t, dir, c.unrelated)
		if w.IsDue() {
			t.Errorf("%s is due after %q", c.path, c.unrelated)
		}
		shell(t, dir, c.change)
		if !w.IsDue() {
			t.Errorf("%s isn't due after %q", c.path, c.change)
		}
		settle(t, w)
		w.Close()
	}
	if len(n.marks) > 0 {
		t.Errorf("%d inodes are still watched", len(n.marks))
	}
}

func TestIsDue_AlwaysIfTheKernelCannotTell(t *testing.T) {
	n, closed := open(t), open(t)
	n.limit = 50
	crowded := t.TempDir()
	for i := range n.limit {
		check.Must(t, os.WriteFile(filepath.Join(crowded, fmt.Sprint(i)), nil, 0o600))
	}
	orphan := closed.Watch(crowded)
	settle(t, orphan)
	check.Must(t, closed.Close())
	for name, w := range map[string]*Watch{
		"no notifier":       (*Notifier)(nil).Watch(crowded),
		"closed notifier":   orphan,
		"other file system": n.Watch("/proc/uptime"),
		"too many files":    n.Watch(crowded + "/**"),
	} {
		for range 3 {
			if !w.IsDue() {
				t.Errorf("%s: no look is due", name)
			}
		}
	}
	if len(n.marks) > 0 {
		t.Errorf("%d inodes are watched in vain", len(n.marks))
	}
}

func TestIsDue_WithoutAnEvent(t *testing.T) {
	n := open(t)
	dir := t.TempDir()
	w := n.Watch(dir)
	for name, cause := range map[string]func(){
		"retry":       w.KeepPolling,
		"other paths": func() { w.Set(dir + "/f") },
		"overflow": func() {
			n.mu.Lock()
			defer n.mu.Unlock()
			n.handleLocked(-1, "")
		},
	} {
		settle(t, w)
		cause()
		if !w.IsDue() {
			t.Errorf("%s: no look is due", name)
		}
	}
}

func TestIsDue_FollowsANewMount(t *testing.T) {
	need.Mount.Require(t)
	dir := t.TempDir()
	n := open(t)
	watches := []*Watch{n.Watch(dir + "/f"), n.Watch(dir + "/f")} // the kernel reports the mount only once
	for _, w := range watches {
		settle(t, w)
	}

	check.Must(t, unix.Mount("none", dir, "tmpfs", 0, "size=1m"))
	defer func() { check.Must(t, unix.Unmount(dir, unix.MNT_DETACH)) }()
	for _, w := range watches {
		settle(t, w)
	}
	shell(t, dir, "echo >f")
	for i, w := range watches {
		if !w.IsDue() {
			t.Errorf("watch %d misses a file on the new mount", i)
		}
	}
}

func TestIsDue_KeepsItsMarksAtARoutinePoll(t *testing.T) {
	dir := t.TempDir()
	w := open(t).Watch(dir + "/f")
	settle(t, w)
	state := func() (marks []int32, mounts uint64) {
		w.n.mu.Lock()
		defer w.n.mu.Unlock()
		return slices.Clone(w.marks), w.mounts
	}
	marks, mounts := state()

	settle(t, w)
	if later, laterMounts := state(); laterMounts == mounts && !slices.Equal(later, marks) { // another test may have mounted something
		t.Errorf("the marks %v were replaced by %v", marks, later)
	}
	shell(t, dir, "echo >f")
	if !w.IsDue() {
		t.Error("the kept marks miss a new file")
	}
}

func TestWaitTick_EndsAfterAChange(t *testing.T) {
	path := filepath.Join(t.TempDir(), "f")
	w := open(t).Watch(path)
	settle(t, w)
	written := make(chan error)
	go func() { written <- os.WriteFile(path, nil, 0o600) }()
	if !w.WaitTick(t.Context(), time.Millisecond, 1<<62) || !w.IsDue() {
		t.Error("the wait has ended before the change")
	}
	check.Must(t, <-written)
}
