package filewatch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// walker resolves paths as the kernel does, and marks each inode that the result depends on.
type walker struct {
	w     *Watch
	steps map[string]string // the results of step; they also end loops of links
	trees map[string]bool   // the directories that markTree has seen
}

func markPaths(w *Watch) error {
	k := walker{w: w, steps: map[string]string{}, trees: map[string]bool{}}
	for _, path := range w.paths {
		if err := k.markPath(path); err != nil {
			return err
		}
	}
	return nil
}

func (k walker) markPath(path string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	dir, err := k.resolve("/", filepath.Dir(path))
	if dir == "" || err != nil {
		return err
	}

	name := filepath.Base(path)
	if name == "**" {
		return k.markTree(dir)
	}
	_, err = k.step(dir, name) // a pattern is marked like a missing entry
	return err
}

func (k walker) markTree(dir string) error {
	if dir == "" || k.trees[dir] {
		return nil
	}
	k.trees[dir] = true
	if err := k.mark(dir, "*"); err != nil {
		return err
	}

	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	for _, entry := range entries {
		below, err := k.step(dir, entry.Name())
		if err != nil {
			return err
		}
		if err := k.markTree(below); err != nil {
			return err
		}
	}
	return nil
}

// resolve follows path from dir. It returns the real path of the directory there, or "" if there is none.
func (k walker) resolve(dir, path string) (_ string, err error) {
	if filepath.IsAbs(path) {
		dir = "/"
	}
	for name := range strings.SplitSeq(path, "/") {
		if dir, err = k.step(dir, name); dir == "" || err != nil {
			return "", err
		}
	}
	return dir, nil
}

// step is like resolve, for a single name.
func (k walker) step(dir, name string) (string, error) {
	path := filepath.Join(dir, name)
	if name == "" || name == "." || name == ".." {
		return path, nil
	}
	if found, isKnown := k.steps[path]; isKnown {
		return found, nil
	}

	k.steps[path] = ""
	kind, err := k.markEntry(dir, name)
	if err != nil {
		return "", err
	}
	switch kind {
	case fs.ModeDir:
		k.steps[path] = path
	case fs.ModeSymlink:
		target, err := os.Readlink(path)
		if err != nil {
			return "", err
		}
		if k.steps[path], err = k.resolve(dir, target); err != nil {
			return "", err
		}
	}
	return k.steps[path], nil
}

// markEntry marks an entry of a directory, and returns its type. For a file it marks the inode.
// That catches writes through hard links and bind mounts, and ignores the directory's other files.
func (k walker) markEntry(dir, name string) (kind fs.FileMode, err error) {
	path := filepath.Join(dir, name)
	switch kind = typeOf(path); kind {
	case unknown:
		err = errUnwatchable
	case missing, fs.ModeDir, fs.ModeSymlink:
		err = k.mark(dir, name)
	default:
		err = k.mark(path, "")
	}
	if typeOf(path) != kind {
		k.w.KeepPolling()
	}
	return kind, err
}

// typeOf returns these values if Lstat fails.
const missing, unknown fs.FileMode = 1, 2

func typeOf(path string) fs.FileMode {
	info, err := os.Lstat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return missing
	case err != nil:
		return unknown
	}
	return info.Mode().Type()
}

// mark is like Notifier.mark, but refuses a file system that can change without this kernel's knowledge.
func (k walker) mark(path, entry string) error {
	const zfsMagic = 0x2fc12fc1
	var system unix.Statfs_t
	if err := unix.Statfs(path, &system); err != nil {
		return err
	}
	switch uint32(system.Type) {
	case unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, zfsMagic,
		unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, unix.SQUASHFS_MAGIC, unix.EROFS_SUPER_MAGIC_V1:
		return k.w.n.mark(k.w, path, entry)
	}
	return errUnwatchable
}
