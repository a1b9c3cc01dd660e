package confine

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// linkDepth is the number of leading path elements that may be symbolic links to
// anywhere.
const linkDepth = 2

// linked is a Dir that follows symbolic links in the first linkDepth path elements. It
// resolves them on each call, so a subdirectory may be moved while the Dir is open.
type linked struct {
	root      *os.Root
	path      string // absolute path of root
	errEscape error  // the error that os.Root returns for a path that leads outside it
}

// Open opens dir as a Dir. Entries in its first two levels may be symbolic links to
// other places.
func Open(dir string) (Dir, error) {
	path, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	_, escape := root.Lstat("..") // obtain os.Root's "path escapes" error, which package os doesn't export
	return &linked{root: root, path: path, errEscape: errors.Unwrap(escape)}, nil
}

// get runs op on name within d. If name leads outside d through a symbolic link in its
// first linkDepth elements, get runs op again with the link's target as the root.
func get[T any](d *linked, name string, op func(*os.Root, string) (T, error)) (T, error) {
	result, err := op(d.root, name)
	if !errors.Is(err, d.errEscape) || !fs.ValidPath(name) {
		return result, err
	}
	link, rest := d.path, name
	for depth := 0; depth < linkDepth && rest != "" && errors.Is(err, d.errEscape); depth++ {
		var element string
		element, rest, _ = strings.Cut(rest, "/")
		link = filepath.Join(link, element)
		info, statErr := os.Lstat(link)
		if statErr != nil || info.Mode().Type() != fs.ModeSymlink {
			continue
		}
		root, within, linkErr := openTarget(link, info, rest)
		if linkErr != nil {
			return result, linkErr
		}
		result, err = op(root, within)
		root.Close()
	}
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		p.Path = name
	}
	return result, err
}

// do is like get, for an operation that returns only an error.
func (d *linked) do(name string, op func(*os.Root, string) error) error {
	_, err := get(d, name, func(root *os.Root, name string) (struct{}, error) { return struct{}{}, op(root, name) })
	return err
}

// openTarget resolves a symbolic link. rest is the part of the path that follows the
// link, and is empty for the link's target itself. openTarget returns an open root and
// the path to use within it.
func openTarget(link string, info fs.FileInfo, rest string) (root *os.Root, within string, err error) {
	target, err := filepath.EvalSymlinks(link)
	if err != nil {
		// The error is not wrapped, because an unmounted disk must not look like
		// fs.ErrNotExist.
		return nil, "", fmt.Errorf("%s is a broken link (%s); mount its disk or correct the link", link, err.Error())
	}
	targetInfo, err := os.Stat(target)
	if err != nil {
		return nil, "", err
	}
	// When running as root, don't follow a link that an unprivileged user owns if its
	// target belongs to someone else. The user could be using the link to gain access
	// to the target.
	if os.Geteuid() == 0 && owner(info) != 0 && owner(info) != owner(targetInfo) {
		return nil, "", fmt.Errorf("%w: the link %s and its target have different owners; if you made the link, run: chown -h root %[2]s",
			fs.ErrPermission, link)
	}
	if !targetInfo.IsDir() && rest == "" {
		target, rest = filepath.Split(target)
	}
	root, err = os.OpenRoot(target)
	return root, cmp.Or(rest, "."), err
}

func owner(info fs.FileInfo) uint32 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Uid
	}
	return 0
}
