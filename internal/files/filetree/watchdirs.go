package filetree

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// renew replaces all watches.
func (w *watch) renew() {
	w.moved = false
	w.renamed = false
	fresh, err := w.newWatch()
	if err != nil {
		w.fail(".", err)
		return
	}
	w.notify.Close()
	w.notify, w.dirs = fresh.notify, fresh.dirs
	w.addRoots()
}

// renewBelow replaces the watches at and below a path whose directory has moved. They have moved
// with it, but would keep reporting the old paths.
func (w *watch) renewBelow(rel string) {
	w.renamed = true
	for dir := range w.dirs {
		if isWithin(dir, rel) {
			_ = w.notify.Remove(filepath.Join(w.home, dir)) // fails only if the watch is gone already
			delete(w.dirs, dir)
		}
	}
	maps.DeleteFunc(w.polled, func(path string, _ stamp) bool { return isWithin(path, rel) })
	for dir := range w.failed {
		if isWithin(dir, rel) {
			w.clearFailure(dir)
		}
	}
	if info, err := os.Lstat(filepath.Join(w.home, rel)); err == nil && info.IsDir() {
		w.addBelow(rel)
	}
}

// restoreLost watches the directories that a rename has left without a watch. A directory that is
// added under its new path while the old one is still watched shares that watch, and loses it too.
func (w *watch) restoreLost() {
	w.renamed = false
	watched := w.notify.WatchList()
	if w.hasAllDirs(watched) {
		return
	}
	isWatched := map[string]bool{}
	for _, path := range watched {
		isWatched[path] = true
	}
	for rel := range w.dirs {
		path := filepath.Join(w.home, rel)
		if isWatched[path] {
			continue
		}
		if info, err := os.Lstat(path); err == nil && info.IsDir() && w.addBelow(rel) {
			w.notePath(rel)
		}
	}
}

// hasAllDirs reports whether paths names every directory of w.dirs. It allocates nothing, because
// it runs after each rename, and so whenever a group is removed.
func (w *watch) hasAllDirs(paths []string) bool {
	found := 0
	for _, path := range paths {
		rel, _ := filepath.Rel(w.home, path) // can't fail: each path begins with the home
		if _, ok := w.dirs[rel]; ok {
			found++
		}
	}
	return found == len(w.dirs)
}

// linkMended reports whether the target of a dangling link has appeared. This must be
// polled, because it causes no event in a watched directory.
func (w *watch) linkMended() bool {
	return slices.ContainsFunc(w.dangling, func(link string) bool {
		_, err := os.Stat(link)
		return err == nil
	})
}

// addRoots watches each synchronised directory, and its subdirectories if it is
// recursive. It also watches the ancestors, to notice when a synchronised directory is
// created or replaced.
func (w *watch) addRoots() {
	failed := !w.complete()
	clear(w.failed)
	clear(w.polled)
	w.followers.remote.Store(false)
	w.failedOverflow, w.dangling = false, nil
	for _, item := range w.opts.Items.List {
		if exists := w.addPath(item.Dir()); exists && item.Recursive {
			w.addBelow(item.Dir())
		} else if exists {
			entries, _ := os.ReadDir(filepath.Join(w.home, item.Dir())) // ignore the error: the next scan reports it
			for _, e := range entries {
				w.pollIfElsewhere(item.Dir()+"/"+e.Name(), e.Type())
			}
		}
	}
	w.aliased = len(w.notify.WatchList()) < len(w.dirs)
	if w.complete() {
		w.markComplete(failed)
	} else {
		w.markChanged()
	}
}

// addPath watches every directory from the installation directory down to rel. It
// reports whether rel exists.
func (w *watch) addPath(rel string) bool {
	if rel != "." && !w.addPath(filepath.Dir(rel)) {
		return false
	}
	path := filepath.Join(w.home, rel)
	info, err := os.Stat(path)
	if err == nil && info.IsDir() {
		w.add(rel)
		return true
	}
	if _, linkErr := os.Readlink(path); err != nil && linkErr == nil {
		w.dangling = append(w.dangling, path)
	}
	return false
}

// markComplete records that all directories are watched. It also marks the tree as
// changed, because events may have been missed before.
func (w *watch) markComplete(again bool) {
	w.InvalidateAll()
	w.watched.Store(true)
	if again && w.warned.Swap(false) {
		w.log.Info("All synchronised directories are watched again.")
	}
}

// addBelow watches a directory and its subdirectories, without following links. It
// returns false and does nothing if the directory isn't synchronised.
func (w *watch) addBelow(rel string) bool {
	if !w.inside(rel) {
		return false
	}
	if !w.add(rel) {
		return true
	}
	entries, err := os.ReadDir(filepath.Join(w.home, rel))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.fail(rel, err)
	}
	for _, e := range entries {
		sub := rel + "/" + e.Name()
		if e.IsDir() && len(sub) <= manifest.MaxPath && strings.Count(sub, "/") < maxDepth {
			w.addBelow(sub)
		} else if !e.IsDir() {
			w.pollIfElsewhere(sub, e.Type())
		}
	}
	return true
}

func (w *watch) add(rel string) bool {
	err := w.notify.Add(filepath.Join(w.home, rel))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		w.fail(rel, err)
		return false
	}
	w.clearFailure(rel)
	if err == nil {
		w.dirs[rel] = struct{}{}
		w.followers.directories.Store(int64(len(w.dirs)))
		if w.isRemote(rel) {
			w.followers.remote.Store(true)
		}
	}
	return err == nil
}

// isRemote reports whether other machines may change a directory.
func (w *watch) isRemote(rel string) bool {
	fd, err := openat(int(w.dir.Fd()), rel, openDirFlags&^unix.O_NOFOLLOW)
	if err != nil {
		return false // the scan reports the directory
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	return unix.Fstat(fd, &st) == nil && w.windows.coarse(stampOf(&st).dev, fd)
}

// readableNow retries a failed watch after a change of permissions, as when root
// creates a directory and then gives it to the node's user. It reports whether the
// retry worked.
func (w *watch) readableNow(rel string) bool {
	if _, failed := w.failed[rel]; !failed {
		return false
	}
	w.addBelow(rel)
	_, failed := w.failed[rel]
	return !failed
}

// maxFailed limits the number of unwatchable directories that are remembered.
const maxFailed = 256

// complete reports whether every directory is watched.
func (w *watch) complete() bool { return len(w.failed) == 0 && !w.failedOverflow }

// fail records that a directory can't be watched. Only the first failure is logged: the
// usual cause is the inotify limit, which makes all further directories fail too.
func (w *watch) fail(rel string, err error) {
	w.warnOnce("A synchronised directory is not watched; the periodic scan finds its changes.", "directory", rel, "error", err)
	if len(w.failed) < maxFailed {
		w.failed[rel] = struct{}{}
	} else {
		w.failedOverflow = true
	}
	w.watched.Store(false)
}

// clearFailure removes a directory from the set of failed ones, because it is watched
// after all or has been deleted. If no failures remain, it records that all directories
// are watched.
func (w *watch) clearFailure(rel string) {
	if _, failed := w.failed[rel]; !failed {
		return
	}
	delete(w.failed, rel)
	if w.complete() {
		w.markComplete(true)
	}
}
