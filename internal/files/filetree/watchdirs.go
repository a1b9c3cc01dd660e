package filetree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/files/manifest"
)

// renew replaces all watches. A watch follows its directory and keeps reporting the old
// path, so after a move the watches of all directories below are wrong.
func (w *watch) renew() {
	w.moved = false
	fresh, err := w.newWatch()
	if err != nil {
		w.fail(".", err)
		return
	}
	w.notify.Close()
	w.notify, w.dirs = fresh.notify, fresh.dirs
	w.addRoots()
}

// linkMended returns whether a dangling link has got its target. No watch reports that.
func (w *watch) linkMended() bool {
	return slices.ContainsFunc(w.dangling, func(link string) bool {
		_, err := os.Stat(link)
		return err == nil
	})
}

// addRoots watches every item's directory, with the directories below if it is recursive.
// It also watches the directories above, where the item's may appear or be replaced.
func (w *watch) addRoots() {
	failed := !w.complete()
	clear(w.failed)
	w.uncounted, w.dangling = false, nil
	for _, item := range w.opts.Items.List {
		if w.addPath(item.Dir()) && item.Recursive {
			w.addBelow(item.Dir())
		}
	}
	if w.complete() {
		w.rely(failed)
	} else {
		w.hear()
	}
}

// addPath watches the directories from the home down to rel. It returns whether rel exists.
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

// rely takes down that everything is watched. Of what happened before nothing was
// heard.
func (w *watch) rely(again bool) {
	w.hear()
	w.watched.Store(true)
	if again && w.warned.Swap(false) {
		w.log.Info("All synchronised directories are watched again.")
	}
}

// addBelow watches a directory and all below it, if it belongs to a recursive
// item. It follows no link.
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
	w.succeed(rel)
	if err == nil {
		w.dirs[rel] = struct{}{}
	}
	return err == nil
}

// readableNow retries a failed watch after a change of rights, as when root makes a
// directory and then gives it to the account. It returns whether the retry worked.
func (w *watch) readableNow(rel string) bool {
	if _, failed := w.failed[rel]; !failed {
		return false
	}
	w.addBelow(rel)
	_, failed := w.failed[rel]
	return !failed
}

// mostFailed bounds the directories that are remembered for not being watched.
const mostFailed = 256

// complete tells whether every directory is watched.
func (w *watch) complete() bool { return len(w.failed) == 0 && !w.uncounted }

// fail tells the first failure only: mostly the limit of watches is reached, and
// the others fail alike.
func (w *watch) fail(rel string, err error) {
	w.warnOnce("A synchronised directory is not watched, its changes are found by the periodic scan.", "directory", rel, "error", err)
	if len(w.failed) < mostFailed {
		w.failed[rel] = struct{}{}
	} else {
		w.uncounted = true
	}
	w.watched.Store(false)
}

// succeed takes down that a directory is watched or gone. With the last one that
// was not, the watch can be relied upon again.
func (w *watch) succeed(rel string) {
	if _, failed := w.failed[rel]; !failed {
		return
	}
	delete(w.failed, rel)
	if w.complete() {
		w.rely(true)
	}
}
