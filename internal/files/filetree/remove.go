package filetree

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
	"syscall"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/atomicfile"
)

// removeExtra deletes a.extra[i], a file that the master doesn't have. It does nothing
// if that file has already been dealt with. A missing file is not an error.
func (a *applier) removeExtra(i int) {
	if a.handled[i] {
		return
	}
	a.handled[i] = true
	e := &a.extra[i]
	item, _ := a.opts.Items.Lookup(e.ItemKey)
	if item.RemoveEmpty {
		a.emptied[path.Dir(e.Path)] = item
	}
	parent, err := a.openParent(item, e.Path, false)
	if err == nil {
		err = unlink(parent.Root, lastName(e.Path))
	}
	switch {
	case err == nil:
		a.done.Removed++
	case errors.Is(err, fs.ErrNotExist), isErrno(err, syscall.ENOTDIR, syscall.EISDIR):
		// The file is already gone, which isn't a problem.
	default:
		a.problem(ClassExtra, e.Path, err)
	}
}

// extraIndex returns the index of a path in a.extra, and whether that file is still to
// be removed.
func (a *applier) extraIndex(path string) (int, bool) {
	if a.extraAt == nil {
		a.extraAt = make(map[string]int, len(a.extra))
		for i := range a.extra {
			a.extraAt[a.extra[i].Path] = i
		}
	}
	i, ok := a.extraAt[path]
	return i, ok && !a.handled[i]
}

// unlink removes a file, link or special file. Unlike os.Root.Remove, it refuses an
// empty directory, with EISDIR.
func unlink(dir *os.Root, name string) error {
	if info, err := dir.Lstat(name); err == nil && info.IsDir() {
		return syscall.EISDIR
	}
	return withoutPath(dir.Remove(name))
}

// prune removes emptied directories, deepest first, and any parents that become empty.
func (a *applier) prune() {
	a.closeParent()
	dirs := slices.SortedFunc(maps.Keys(a.emptied), func(x, y string) int {
		return cmp.Or(strings.Count(y, "/")-strings.Count(x, "/"), strings.Compare(x, y))
	})
	for _, dir := range dirs {
		item := a.emptied[dir]
		for !a.holdsItem(dir) && a.removeEmpty(item, dir) {
			dir = path.Dir(dir)
		}
	}
	a.closeParent()
}

// removeEmpty removes a directory that is empty, or that contains only files excluded
// from synchronisation. It reports whether it did.
func (a *applier) removeEmpty(item manifest.Item, dir string) bool {
	parent, err := a.openParent(item, dir, false)
	if err != nil {
		return false
	}
	if !a.onlyExcluded(parent.Root, lastName(dir)) {
		return false
	}
	err = a.removeDisposable(parent.Root, lastName(dir), true, 0)
	if err != nil && !errors.Is(err, ErrInTheWay) && !isErrno(err, syscall.ENOTEMPTY, syscall.EEXIST, syscall.ENOENT, syscall.ENOTDIR) {
		a.log.Warn("Can't remove an emptied directory.", "directory", dir, "error", err)
	}
	return err == nil
}

// holdsItem reports whether dir is one of the configured synchronised directories, or
// contains one.
func (a *applier) holdsItem(dir string) bool {
	return slices.ContainsFunc(a.opts.Items.List, func(item manifest.Item) bool {
		return strings.HasPrefix(item.Dir()+"/", dir+"/")
	})
}

// onlyExcluded reports whether a directory contains nothing but files that are excluded
// from synchronisation.
func (a *applier) onlyExcluded(parent *os.Root, name string) bool {
	dir, err := openSubdir(parent, name)
	if err != nil {
		return false
	}
	defer dir.Close()
	f, err := dir.Open(".")
	if err != nil {
		return false
	}
	defer f.Close()
	// Read only one entry more than there are names in ExcludedFiles. If the directory
	// has that many, at least one of them is not an excluded file.
	entries, err := f.ReadDir(len(a.opts.Items.ExcludedFiles) + 1)
	return errors.Is(err, io.EOF) || err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return e.IsDir() || !slices.Contains(a.opts.Items.ExcludedFiles, e.Name())
	})
}

// removeDisposable removes a directory tree that contains nothing worth keeping: only
// directories, links, special files, and files excluded from synchronisation. It
// returns ErrInTheWay if it finds any other file. If remove is false, it only checks.
func (a *applier) removeDisposable(parent *os.Root, name string, remove bool, depth int) error {
	if depth > maxDepth {
		return ErrTooDeep
	}
	dir, err := openSubdir(parent, name)
	if err != nil {
		return err
	}
	defer dir.Close()
	entries, err := fs.ReadDir(dir.FS(), ".")
	if err != nil {
		return withoutPath(err)
	}
	for _, e := range entries {
		switch {
		case e.IsDir():
			err = a.removeDisposable(dir, e.Name(), remove, depth+1)
		case e.Type().IsRegular() && !slices.Contains(a.opts.Items.ExcludedFiles, e.Name()):
			err = fmt.Errorf("%w: %q", ErrInTheWay, e.Name())
		case remove:
			err = withoutPath(dir.Remove(e.Name()))
		}
		if err != nil {
			return err
		}
	}
	if !remove {
		return nil
	}
	return withoutPath(parent.Remove(name))
}

// temporaryName returns the name of the temporary file for name, in the same directory.
func temporaryName(name string) string {
	if len(name)+len("..tmp") > manifest.MaxName {
		name = manifest.DigestOf([]byte(name)).String()[:32]
	}
	return "." + name + ".tmp"
}

// CleanTemporary removes leftover temporary files and returns how many it removed. An
// interrupted Apply or Wazuh leaves a file .NAME.tmp next to the synchronised file
// NAME. The temporary files of atomicfile.Write are removed too. Don't call it while
// Apply, Wazuh or atomicfile.Write may be writing.
func (t *Tree) CleanTemporary(ctx context.Context) (int, error) {
	removed := 0
	var failed []error
	for _, item := range t.opts.Items.List {
		err := fs.WalkDir(t.root.FS(), item.Dir(), func(p string, d fs.DirEntry, err error) error {
			switch {
			case ctx.Err() != nil:
				return ctx.Err()
			case err != nil && errors.Is(err, fs.ErrNotExist):
				return nil
			case err != nil:
				failed = append(failed, err)
				return nil
			case d.IsDir() && p != item.Dir() && !item.Recursive:
				return fs.SkipDir
			case d.Type().IsRegular() && t.isTemporary(item, d.Name()):
				if err := t.root.Remove(p); err != nil {
					failed = append(failed, err)
					return nil
				}
				removed++
			}
			return nil
		})
		if err != nil {
			return removed, fmt.Errorf("removing temporary files: %w", err)
		}
	}
	if len(failed) > 0 {
		return removed, fmt.Errorf("removing temporary files: %w", errors.Join(failed...))
	}
	return removed, nil
}

func (t *Tree) isTemporary(item manifest.Item, name string) bool {
	if atomicfile.IsTemporary(name) {
		return true
	}
	inner, dot := strings.CutPrefix(name, ".")
	inner, tmp := strings.CutSuffix(inner, ".tmp")
	return dot && tmp && inner != "" && t.opts.Items.Accepts(item, inner)
}
