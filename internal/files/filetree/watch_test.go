package filetree

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/testkit/check"
)

// watching starts Watch and returns two functions. The function notified waits for a
// notification and reports whether one came. The function quiet waits until
// notifications stop, and reports whether there were none at all.
func watching(h home, tree *Tree) (notified, quiet func() bool) {
	h.t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	changed := make(chan struct{}, 1)
	ended := make(chan error, 1)
	go func() { ended <- tree.Watch(ctx, changed) }()
	h.t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			h.t.Error(err)
		}
	})
	notified = func() bool {
		select {
		case <-changed:
			return true
		case <-time.After(5 * time.Second):
			return false
		}
	}
	quiet = func() bool {
		for silent := true; ; silent = false {
			select {
			case <-changed:
			case <-time.After(4 * debounce):
				return silent
			}
		}
	}
	// Rewrite a file until Watch reports it, which shows that Watch is ready.
	for range 1000 {
		h.write("etc/rules/ready", "")
		select {
		case <-changed:
			h.remove("etc/rules/ready")
			if !notified() {
				h.t.Fatal("the removal was not reported")
			}
			quiet()
			return notified, quiet
		case <-time.After(debounce):
		}
	}
	h.t.Fatal("not watching")
	return nil, nil
}

func TestWatch_ReportsTargetsOfLinks(t *testing.T) {
	t.Parallel()
	h, disk := newHome(t), newHome(t).write("keys", "1", "rule", "2")
	h.link(disk.path("keys"), "etc/client.keys")
	notified, quiet := watching(h, h.open())
	h.link(disk.path("rule"), "etc/rules/later")
	notified()
	for _, name := range []string{"keys", "rule"} {
		quiet()
		disk.write(name, "edited")
		if !notified() {
			t.Errorf("the change of %s was not reported", name)
		}
	}
}

func TestWatch_ReportsChanges(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/shared/g/a", "1", "etc/rules/dir/b", "2", "etc/client.keys", "3", "etc/rules/dir2/c/d", "4")
	notified, quiet := watching(h, h.open())
	disk := t.TempDir()
	for _, step := range []struct {
		name   string
		change func()
	}{
		{"a file written", func() { h.write("etc/shared/g/a", "11") }},
		{"a file in a directory below", func() { h.write("etc/rules/dir2/c/d", "44") }},
		{"client.keys", func() { h.write("etc/client.keys", "33") }},
		{"a new directory", func() { check.Must(h.t, os.MkdirAll(h.path("etc/rules/new/deep"), 0o770)) }},
		{"a file in it", func() { h.write("etc/rules/new/deep/file", "5") }},
		{"a removed file", func() { h.remove("etc/rules/dir/b") }},
		{"a file replaced by renaming", func() {
			h.write("other", "6")
			check.Must(h.t, os.Rename(h.path("other"), h.path("etc/rules/dir/b")))
		}},
		{"a removed directory", func() { h.remove("etc/rules/new") }},
		{"a directory moved in", func() {
			h.write("moved/x", "7")
			check.Must(h.t, os.Rename(h.path("moved"), h.path("etc/lists/moved")))
		}},
		{"a file in it", func() { h.write("etc/lists/moved/x", "77") }},
		{"a directory renamed", func() { check.Must(h.t, os.Rename(h.path("etc/lists/moved"), h.path("etc/lists/again"))) }},
		{"a file in it", func() { h.write("etc/lists/again/x", "777") }},
		{"a directory with subdirectories renamed", func() { check.Must(h.t, os.Rename(h.path("etc/rules/dir2"), h.path("etc/rules/dir3"))) }},
		{"a directory in a subdirectory", func() { check.Must(h.t, os.Mkdir(h.path("etc/rules/dir3/c/e"), 0o770)) }},
		{"a file in it", func() { h.write("etc/rules/dir3/c/e/f", "9") }},
		{"an item's directory moved to another disk", func() {
			check.Must(h.t, os.Rename(h.path("etc/shared"), disk+"/shared"))
			check.Must(h.t, os.Symlink(disk+"/shared", h.path("etc/shared")))
		}},
		{"a file below it", func() { h.write("etc/shared/g/a", "111") }},
		{"the link's target gone", func() { check.Must(h.t, os.Rename(disk+"/shared", disk+"/away")) }},
		{"back again", func() { check.Must(h.t, os.Rename(disk+"/away", disk+"/shared")) }},
		{"a file below it", func() { h.write("etc/shared/g/a", "1111") }},
		{"the directory above an item's replaced", func() {
			h.write("new/multigroups/m/merged.mg", "1")
			check.Must(h.t, os.Rename(h.path("var"), h.path("old")))
			check.Must(h.t, os.Rename(h.path("new"), h.path("var")))
		}},
		{"a file below it", func() { h.write("var/multigroups/m/merged.mg", "11") }},
		{"an item's directory removed", func() { h.remove("etc/decoders") }},
		{"made again", func() { check.Must(h.t, os.Mkdir(h.path("etc/decoders"), 0o770)) }},
		{"a file in it", func() { h.write("etc/decoders/x", "8") }},
	} {
		step.change()
		if !notified() {
			t.Errorf("%s: no notification", step.name)
		}
		quiet()
	}
}

func TestWatch_IsSilentAboutOtherFiles(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/rules/a", "1")
	tree := h.open()
	notified, quiet := watching(h, tree)
	began := time.Now()
	h.write("etc/ossec.conf", "x", "etc/rules/a.swp", "x", "etc/shared/ar.conf", "x", "queue/x", "x", "etc/other/x", "x")
	h.remove("etc/rules/a.swp")
	check.Must(h.t, os.Chmod(h.path("etc/rules/a"), 0o600))
	if !quiet() {
		t.Error("notified of files that are not synchronised")
	}
	if tree.Quiet(began) {
		t.Error("still quiet after a chmod")
	}
	h.write("etc/rules/a", "2")
	if !notified() {
		t.Error("no notification for a synchronised file")
	}
}

func TestWatch_DirectoriesThatComeLater(t *testing.T) {
	t.Parallel()
	h := newHome(t).remove("etc/lists").remove("var")
	notified, quiet := watching(h, h.open())
	for _, path := range []string{"etc/lists/a", "var/multigroups/g/merged.mg"} {
		check.Must(h.t, os.MkdirAll(h.path(path[:strings.LastIndexByte(path, '/')]), 0o770))
		if !notified() {
			t.Fatalf("directory of %s: no notification", path)
		}
		quiet()
		h.write(path, "1")
		if !notified() {
			t.Fatalf("%s: no notification", path)
		}
		quiet()
	}
}

func TestWatch_WhenItCannotWatch(t *testing.T) {
	h := newHome(t)
	var log check.Log
	tree := h.open(func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	var old syscall.Rlimit
	check.Must(h.t, syscall.Getrlimit(syscall.RLIMIT_NOFILE, &old))
	check.Must(h.t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 3, Max: old.Max}))
	ctx, cancel := context.WithCancel(context.Background())
	changed, ended := make(chan struct{}, 1), make(chan error, 1)
	go func() { ended <- tree.Watch(ctx, changed) }()
	<-changed
	check.Must(h.t, syscall.Setrlimit(syscall.RLIMIT_NOFILE, &old))
	select {
	case err := <-ended:
		t.Fatalf("ended: %v", err)
	default:
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if !strings.Contains(log.String(), "not watched") {
		t.Errorf("log: %s", log.String())
	}
}

// A failed watch is logged once, even if the tree has several watchers.
func TestWatch_FailureIsLoggedOnce(t *testing.T) {
	h := newHome(t)
	var log check.Log
	tree := h.open(func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	for range 3 {
		w := watch{Tree: tree, failed: map[string]struct{}{}}
		w.fail("etc/rules/a", syscall.EACCES)
		w.fail("etc/rules/b", syscall.EACCES)
	}
	if n := strings.Count(log.String(), "not watched"); n != 1 {
		t.Errorf("%d lines: %s", n, log.String())
	}
}

// An unreadable directory, such as one that root has just created, is watched as soon as it
// becomes readable.
func TestWatch_DirectoryThatBecomesReadable(t *testing.T) {
	h := newHome(t).write("etc/rules/dir/below/a", "1")
	check.Must(h.t, os.Chmod(h.path("etc/rules/dir"), 0))
	t.Cleanup(func() { check.Must(h.t, os.Chmod(h.path("etc/rules/dir"), 0o770)) })
	unprivileged(h)
	var log check.Log
	tree := h.open(func(o *Options) { o.Log = slog.New(slog.NewTextHandler(&log, nil)) })
	notified, quiet := watching(h, tree)
	if tree.Quiet(time.Now().Add(time.Hour)) {
		t.Error("quiet, but a directory is not watched")
	}
	check.Must(h.t, os.Chmod(h.path("etc/rules/dir"), 0o770))
	if !notified() {
		t.Error("no notification for a directory that became readable")
	}
	quiet()
	if !tree.Quiet(time.Now().Add(time.Hour)) {
		t.Error("not quiet, but everything is watched")
	}
	h.write("etc/rules/dir/below/a", "2")
	if !notified() {
		t.Error("a file in it: no notification")
	}
	for _, line := range []string{"etc/rules/dir ", "watched again"} {
		if n := strings.Count(log.String(), line); n != 1 {
			t.Errorf("%d times %q in the log: %s", n, line, log.String())
		}
	}
}

func TestWatch_NotifiesAfterLostEvents(t *testing.T) {
	h := newHome(t)
	w := newWatchOf(t, h)
	changed := make(chan struct{}, 1)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan struct{})
	w.subscribers.add(changed)
	go func() { w.run(ctx); close(ended) }()
	w.notify.Errors <- os.ErrDeadlineExceeded
	<-changed
	h.write("etc/rules/a", "1") // the watcher re-adds its directories after an error, so it sees this
	<-changed
	cancel()
	<-ended
	check.Must(h.t, w.notify.Close())
}

// newWatchOf returns a watch with no directories.
func newWatchOf(t *testing.T, h home) *watch {
	t.Helper()
	tree := h.open(func(o *Options) { o.Items = manifest.DefaultItems() })
	w, err := tree.newWatch()
	check.Must(h.t, err)
	return w
}

func TestWatch_QuietUntilChange(t *testing.T) {
	home := t.TempDir()
	if err := os.MkdirAll(filepath.Join(home, "etc/rules"), 0o770); err != nil {
		t.Fatal(err)
	}
	tree, err := Open(home, Options{Items: manifest.DefaultItems()})
	if err != nil {
		t.Fatal(err)
	}
	defer tree.Close()
	if tree.Quiet(time.Now()) {
		t.Error("quiet, but Watch is not running")
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	changed := make(chan struct{}, 1)
	earlier := time.Now()
	go func() { ended <- tree.Watch(ctx, changed) }()
	<-changed // the watch has started
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !tree.Quiet(time.Now()) {
		<-tick.C
	}
	before := time.Now()
	if tree.Quiet(earlier) {
		t.Error("quiet for a time before Watch started")
	}
	if err := os.WriteFile(filepath.Join(home, "etc/rules/a.xml"), []byte("a"), 0o660); err != nil {
		t.Fatal(err)
	}
	<-changed
	if tree.Quiet(before) {
		t.Error("quiet, but a file was written")
	}
	for !tree.Quiet(time.Now()) { // wait for the last event: the creation and the write cause one each
		<-tick.C
	}
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if tree.Quiet(time.Now()) {
		t.Error("quiet, but Watch has ended")
	}
}

// Quiet is false right after Apply, before Watch reports the change. Otherwise a worker
// that checks again at once would reuse an outdated scan.
func TestApply_EndsQuietAtOnce(t *testing.T) {
	p := newPair(t)
	p.master.write("etc/rules/a.xml", "a")
	p.to.watched.Store(true) // pretend that Watch is running but its events are delayed
	before := time.Now()
	if !p.to.Quiet(before) {
		t.Fatal("not quiet, but nothing has happened")
	}
	p.sync(t)
	if p.to.Quiet(before) {
		t.Error("quiet, but a file has been put into its place")
	}
}

// Watch must not deadlock when a directory is renamed and then deleted at once, as
// happens when a group is removed. In that case fsnotify sends an error while holding
// the lock that is needed to add a watch.
func TestWatch_SurvivesRenamedAndDeletedDirectories(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	notified, quiet := watching(h, h.open())
	for range 5 {
		for i := range 40 {
			h.write("etc/shared/"+strconv.Itoa(i)+"/a", "1")
		}
		quiet()
		for i := range 40 {
			dir := h.path("etc/shared/" + strconv.Itoa(i))
			check.Must(h.t, os.Rename(dir, dir+"-aside"))
			check.Must(h.t, os.RemoveAll(dir+"-aside"))
			check.Must(h.t, os.Mkdir(dir, 0o770))
		}
	}
	quiet()
	h.write("etc/shared/0/a", "2")
	if !notified() {
		t.Error("the watch is stuck")
	}
}
