package filetree

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/files/manifest"
)

const (
	// maxChanges limits the paths that are kept for one follower.
	maxChanges = 4096
	// Even a complete watch misses some changes, such as writes through a hard link. A follower
	// therefore examines all files again after verifyPerDirectory for each watched directory, but
	// within minVerify and maxVerify. That keeps the cost of an idle minute about constant.
	verifyPerDirectory   = 60 * time.Millisecond
	minVerify, maxVerify = time.Minute, 10 * time.Minute
)

// Changes returns the paths that may have changed since the previous call, unsorted. The path of
// a directory stands for everything below it. If all is true, the caller must examine all files
// instead: at the first call, while some directory isn't watched or is on a network file system,
// after lost events, and every few minutes.
type Changes func() (paths []string, all bool)

// Children calls c, and returns for each of dirs the names in it at or below which something has
// changed. all is also true if c is nil, or if one of dirs itself has changed.
func (c Changes) Children(dirs ...string) (names []map[string]bool, all bool) {
	paths, all := []string(nil), true
	if c != nil {
		paths, all = c()
	}
	for _, dir := range dirs {
		changed := map[string]bool{}
		for _, path := range paths {
			if below, ok := strings.CutPrefix(path, dir+"/"); ok {
				name, _, _ := strings.Cut(below, "/")
				changed[name] = true
			}
			all = all || isWithin(dir, path)
		}
		names = append(names, changed)
	}
	return names, all
}

// followers collects the changes for each result of Follow.
type followers struct {
	directories atomic.Int64 // number of watched directories
	remote      atomic.Bool  // one of them is on a network file system, where other machines cause no events

	mu   sync.Mutex
	list []*follower
}

type follower struct {
	paths    map[string]bool // nil if the follower must examine all files
	verified time.Time       // when it last did
}

// Follow returns a source of the changes that Watch sees, for one consumer. The source lasts as
// long as the tree.
func (t *Tree) Follow() Changes {
	f, own := &t.followers, &follower{}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.list = append(f.list, own)
	return func() (paths []string, all bool) {
		f.mu.Lock()
		defer f.mu.Unlock()
		interval := min(max(time.Duration(f.directories.Load())*verifyPerDirectory, minVerify), maxVerify)
		if all = own.paths == nil || !t.watched.Load() || f.remote.Load() || time.Since(own.verified) >= interval; all {
			own.verified = time.Now()
		} else {
			paths = slices.Collect(maps.Keys(own.paths))
		}
		own.paths = map[string]bool{}
		return paths, all
	}
}

// Invalidate makes the next scan, and every follower, examine these files or directories. It
// ignores paths that manifest.CheckPath refuses.
func (t *Tree) Invalidate(paths ...string) {
	for _, path := range paths {
		if manifest.CheckPath(path) == nil {
			t.notePath(path)
		}
	}
}

// SetSkipped makes scans and the watch treat a file as if it weren't synchronised, or ends that. Only one
// file can be skipped, and its item must not be recursive.
func (t *Tree) SetSkipped(path string, skip bool) {
	if skip == t.isSkipped(path) {
		return
	}
	t.skipped.Store(nil)
	if skip {
		t.skipped.Store(&path)
	}
	t.notePath(path)
}

func (t *Tree) isSkipped(path string) bool {
	skipped := t.skipped.Load()
	return skipped != nil && *skipped == path
}

func (t *Tree) notePath(path string) {
	t.followers.each(func(f *follower) {
		if len(f.paths) >= maxChanges {
			f.paths = nil
		} else if f.paths != nil {
			f.paths[path] = true
		}
	})
	t.markChanged()
}

// InvalidateAll makes the next scan, and every follower, examine all files.
func (t *Tree) InvalidateAll() {
	t.followers.each(func(f *follower) { f.paths = nil })
	t.markChanged()
}

func (f *followers) each(do func(*follower)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, follower := range f.list {
		do(follower)
	}
}
