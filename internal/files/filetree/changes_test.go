package filetree

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

func mustScan(t *testing.T, tree *Tree) *Scan {
	t.Helper()
	scan, err := tree.Scan(t.Context())
	check.Must(t, err)
	return scan
}

// awaitEqual waits until the scans of a watched tree give the same result as a full scan.
func awaitEqual(t *testing.T, watched, plain *Tree, notified func() bool) *Scan {
	t.Helper()
	want := mustScan(t, plain)
	var got *Scan
	check.Within(t, 30*time.Second, func() string {
		got = mustScan(t, watched)
		if d := manifest.Compare(want.Manifest, got.Manifest); !d.Empty() {
			if !notified() {
				t.Fatalf("no notification, and the scans differ by %v", d)
			}
			return fmt.Sprint("the scans differ by ", d)
		}
		if fmt.Sprint(got.Unreadable) != fmt.Sprint(want.Unreadable) { // an invalid name causes no notification
			return fmt.Sprintf("problems %v, want %v", got.Unreadable, want.Unreadable)
		}
		return ""
	})
	return got
}

func TestScan_FollowsRandomChangesWithoutFullScans(t *testing.T) {
	t.Parallel()
	h := newHome(t)
	tree, plain := h.open(), h.open()
	notified, _ := watching(h, tree)
	random := rand.New(rand.NewPCG(1, 2))
	somePath := func() string {
		path := []string{"etc/shared", "etc/shared", "etc/rules", "queue"}[random.IntN(4)]
		for range 1 + random.IntN(3) {
			path += []string{"/a", "/b", "/a.b"}[random.IntN(3)]
		}
		return h.path(path)
	}
	first := mustScan(t, tree)
	last := first
	for round := range long.Pick(20, 300) {
		for range 12 { // many of these fail, because a path is missing or of the wrong kind
			path := somePath()
			switch random.IntN(10) {
			case 0, 1, 2:
				_ = os.WriteFile(path, make([]byte, round), 0o660)
			case 3, 4:
				_ = os.MkdirAll(path, 0o770)
			case 5, 6, 7:
				_ = os.Rename(path, somePath())
			case 8:
				_ = os.RemoveAll(path)
			case 9:
				_ = os.Symlink("missing", path+".link")
				_ = os.WriteFile(path+"\n", nil, 0o660)
			}
		}
		last = awaitEqual(t, tree, plain, notified)
	}
	if full := last.FullScans - first.FullScans; full > 1 { // one may be due on a slow machine
		t.Errorf("%d full scans", full)
	}
}

// The watch finds the directory under its new path before it learns that the old one is gone.
func TestScan_FollowsDirectoryMovedIntoANewOne(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/rules/old/sub/a", "1")
	tree, plain := h.open(), h.open()
	notified, quiet := watching(h, tree)
	mustScan(t, tree)
	tree.followers.mu.Lock() // the watch waits at the next event
	h.write("etc/rules/b", "")
	check.Must(t, os.Mkdir(h.path("etc/rules/new"), 0o770))
	check.Must(t, os.Rename(h.path("etc/rules/old"), h.path("etc/rules/new/old")))
	tree.followers.mu.Unlock()
	quiet()
	awaitEqual(t, tree, plain, notified)
	h.write("etc/rules/new/old/sub/a", "22")
	awaitEqual(t, tree, plain, notified)
}

func TestScan_FindsWhatTheWatchMisses(t *testing.T) {
	t.Parallel()
	for name, reveal := range map[string]func(*Tree){
		"named by the caller":     func(tree *Tree) { tree.Invalidate("etc/shared/g") },
		"too many changes":        func(tree *Tree) { tree.Invalidate(manyPaths()...) },
		"a directory not watched": func(tree *Tree) { tree.watched.Store(false) },
		"the full scan is due": func(tree *Tree) {
			tree.followers.each(func(f *follower) { f.verified = time.Now().Add(-minVerify) })
		},
	} {
		h := newHome(t).write("etc/shared/g/a", "1")
		tree := h.open()
		tree.watched.Store(true) // as if Watch ran but saw nothing
		before := mustScan(t, tree).Manifest
		h.write("etc/shared/g/a", "22")
		if mustScan(t, tree).Manifest != before {
			t.Fatal("the scan has examined a file without a reason")
		}
		reveal(tree)
		if mustScan(t, tree).Manifest == before {
			t.Errorf("%s: the change isn't found", name)
		}
	}
}

func manyPaths() (paths []string) {
	for i := range maxChanges + 1 {
		paths = append(paths, fmt.Sprint("etc/rules/", i))
	}
	return paths
}

func TestScan_FollowsDirectoryWithTwoPaths(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/shared/lists/a", "1").remove("etc/lists")
	h.link("shared/lists", "etc/lists")
	tree := h.open()
	notified, _ := watching(h, tree)
	mustScan(t, tree)
	h.write("etc/shared/lists/a", "22")
	awaitEqual(t, tree, h.open(), notified)
}

func TestFollow_NamesExcludedFiles(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/shared/g/a", "1")
	tree := h.open()
	notified, _ := watching(h, tree)
	changes := tree.Follow()
	if _, all := changes(); !all {
		t.Error("a new follower needn't examine all files")
	}
	h.write("etc/shared/g/a.tmp", "1", "etc/ossec.conf", "", "etc/shared/g/a", "2")
	notified()
	if paths, all := changes(); all || !slices.Contains(paths, "etc/shared/g/a.tmp") || slices.Contains(paths, "etc/ossec.conf") {
		t.Errorf("changes: %v, %v", paths, all)
	}
}

// Another machine's change causes no event, so no follower may rely on the watch.
func TestFollow_ExaminesAllOnANetworkFileSystem(t *testing.T) {
	t.Parallel()
	h := newHome(t).write("etc/shared/g/a", "1")
	tree := h.open()
	tree.windows.byDev = map[uint64]time.Duration{tree.stampOfTarget("etc/shared").dev: coarseWindow}
	watching(h, tree)
	changes := tree.Follow()
	for range 2 {
		if _, all := changes(); !all {
			t.Error("the follower relies on the watch")
		}
	}
}
