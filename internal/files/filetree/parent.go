package filetree

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"testudo/internal/files/manifest"
)

// dirHandle is a directory that is open both as an os.Root and as an os.File. The
// latter provides a descriptor for two operations that os.Root lacks: renaming from one
// root into another, and syncfs.
type dirHandle struct {
	*os.Root
	file *os.File
}

// newDirHandle takes ownership of root, and closes it on failure.
func newDirHandle(root *os.Root) (*dirHandle, error) {
	file, err := root.Open(".")
	if err != nil {
		return nil, errors.Join(withoutPath(err), root.Close())
	}
	return &dirHandle{root, file}, nil
}

func (d *dirHandle) fd() int { return int(d.file.Fd()) }

func (d *dirHandle) Close() error { return errors.Join(d.file.Close(), d.Root.Close()) }

// openSubdir opens the directory name in parent. It refuses all symbolic links, even
// those that os.Root would follow because they stay inside parent. The error is ENOTDIR
// for links and all other non-directories.
func openSubdir(parent *os.Root, name string) (*os.Root, error) {
	entry, err := parent.Lstat(name)
	if err != nil {
		return nil, withoutPath(err)
	}
	if !entry.IsDir() {
		return nil, syscall.ENOTDIR
	}
	// Guard against the directory being replaced after Lstat: the suffix "/." keeps
	// OpenRoot from blocking on a FIFO, and the SameFile check below detects a link.
	dir, err := parent.OpenRoot(name + "/.")
	if err != nil {
		return nil, withoutPath(err)
	}
	opened, err := dir.Stat(".")
	if err == nil && !os.SameFile(entry, opened) {
		err = syscall.ENOTDIR
	}
	if err != nil {
		return nil, errors.Join(withoutPath(err), dir.Close())
	}
	return dir, nil
}

// itemDir opens the top of the synchronised directory that item describes. If create is
// true, it creates the directory when it is missing.
func (a *applier) itemDir(item manifest.Item, create bool) (*os.Root, error) {
	if dir := a.itemDirs[item.Key]; dir != nil {
		return dir, nil
	}
	info, err := a.root.Stat(item.Dir())
	switch {
	case create && errors.Is(err, fs.ErrNotExist):
		err = a.makeItemDir(item.Dir())
	case err == nil && !info.IsDir(): // don't call OpenRoot on a non-directory: it would block on a FIFO
		err = &fs.PathError{Op: "openat", Path: item.Dir(), Err: syscall.ENOTDIR}
	}
	if err != nil {
		return nil, err
	}
	dir, err := a.root.OpenRoot(item.Dir())
	a.itemDirs[item.Key] = dir
	return dir, err
}

// makeItemDir creates dir, which is relative to the installation directory, and its
// missing parents.
func (a *applier) makeItemDir(dir string) error {
	err := a.makeDir(a.root, dir)
	if errors.Is(err, fs.ErrNotExist) && path.Dir(dir) != "." {
		if err = a.makeItemDir(path.Dir(dir)); err == nil {
			err = a.makeDir(a.root, dir)
		}
	}
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// openParent opens the directory that contains file. If create is true, it creates
// missing directories and removes files that are in their way, as [Stage.Apply]
// describes. The directory stays open until the next call, or until closeParent.
func (a *applier) openParent(item manifest.Item, file string, create bool) (*dirHandle, error) {
	parent := path.Dir(file)
	if a.parent != nil && a.parentPath == parent {
		return a.parent, nil
	}
	a.closeParent()
	top, err := a.itemDir(item, create)
	if err != nil {
		return nil, err
	}
	dir, err := top.OpenRoot(".")
	for at := item.Dir(); err == nil && len(at) < len(parent); {
		name, _, _ := strings.Cut(parent[len(at)+1:], "/")
		at += "/" + name
		above := dir
		dir, err = a.openChild(above, at, create)
		above.Close()
	}
	if err != nil {
		return nil, err
	}
	a.parent, err = newDirHandle(dir)
	a.parentPath = parent
	return a.parent, err
}

func (a *applier) closeParent() {
	if a.parent != nil {
		a.parent.Close()
	}
	a.parent = nil
}

// openChild opens a direct subdirectory of parent. dir is its path relative to the
// installation directory.
func (a *applier) openChild(parent *os.Root, dir string, create bool) (*os.Root, error) {
	name := lastName(dir)
	child, err := openSubdir(parent, name)
	if err == nil || !create {
		return child, err
	}
	if errors.Is(err, syscall.ENOTDIR) {
		err = a.clearFile(parent, dir)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := a.makeDir(parent, name); err != nil {
		return nil, withoutPath(err)
	}
	return openSubdir(parent, name)
}

// clearFile removes a file that is in the way of a directory that must be created. A
// regular file is removed only if the master has listed it for deletion ("extra").
func (a *applier) clearFile(parent *os.Root, file string) error {
	info, err := parent.Lstat(lastName(file))
	if err != nil {
		return withoutPath(err)
	}
	i, extra := a.extraIndex(file)
	if info.Mode().IsRegular() && !extra {
		return fmt.Errorf("%w: file %q", ErrInTheWay, file)
	}
	if err := unlink(parent, lastName(file)); err != nil {
		return err
	}
	if extra {
		a.handled[i] = true
		a.done.Removed++
	}
	return nil
}

// clearDirectory removes a directory that is in the way of a file that must be written.
// It first deletes the files in it that the master has listed for deletion ("extra").
// If other files remain, it keeps the directory and fails.
func (a *applier) clearDirectory(item manifest.Item, dir string) error {
	if a.holdsItem(dir) {
		return fmt.Errorf("%w: directory %q", ErrInTheWay, dir)
	}
	for i := range a.extra {
		if strings.HasPrefix(a.extra[i].Path, dir+"/") {
			a.removeExtra(i)
		}
	}
	parent, err := a.openParent(item, dir, false)
	if err != nil {
		return err
	}
	if err := a.removeDisposable(parent.Root, lastName(dir), false, 0); err != nil {
		return fmt.Errorf("directory %q: %w", dir, err)
	}
	return a.removeDisposable(parent.Root, lastName(dir), true, 0)
}
