package confine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"testudo/internal/platform/fileowner"
)

// linkDepth is the number of leading path elements that may be symbolic links to
// anywhere.
const linkDepth = 2

// linked is a Dir that follows symbolic links in the first linkDepth path elements. It
// resolves them on each call, so a subdirectory may be moved while the Dir is open.
type linked struct {
	root      *os.Root
	path      string // absolute path of root
	home      string // absolute path of the directory that Open was given
	depth     int    // linkDepth, or 0 for the result of Sub
	errEscape error  // the error that os.Root returns for a path that leads outside it
	policy    fileowner.Policy
}

// Open opens dir as a Dir. Entries in its first two levels may be symbolic links to
// other places. What root creates in it gets the owner of its directory; see With.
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
	return &linked{root: root, path: path, home: path, depth: linkDepth, errEscape: errors.Unwrap(escape)}, nil
}

// get runs op on name within d. If name leads outside d through a symbolic link in its
// first linkDepth elements, get runs op again with the link's target as the root.
func get[T any](d *linked, name string, op func(*os.Root, string) (T, error)) (T, error) {
	result, err := op(d.root, name)
	if !errors.Is(err, d.errEscape) || !fs.ValidPath(name) {
		return result, err
	}
	link, rest := "", name
	for depth := 0; depth < d.depth && rest != "" && errors.Is(err, d.errEscape); depth++ {
		var element string
		element, rest, _ = strings.Cut(rest, "/")
		link = filepath.Join(link, element)
		info, statErr := os.Lstat(filepath.Join(d.path, link))
		if statErr != nil || info.Mode().Type() != fs.ModeSymlink {
			continue
		}
		root, within, linkErr := d.openTarget(link, rest)
		if linkErr != nil {
			return result, linkErr
		}
		if _, missing := root.Lstat(within); rest == "" && missing != nil {
			err = d.broken(link, missing)
		} else {
			result, err = op(root, within)
		}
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

// follow is like get, but name itself may also be a symbolic link to a file outside the
// tree. If op writes and the process runs as root, follow applies checkOwners even to a
// link that stays within the tree.
func follow[T any](d *linked, name string, writes bool, op func(*os.Root, string) (T, error)) (result T, err error) {
	if err := d.refuseSecret(name); err != nil {
		return result, err
	}
	if !writes || os.Geteuid() != 0 {
		if result, err = get(d, name, op); !errors.Is(err, d.errEscape) && !errors.Is(err, ErrBrokenLink) {
			return result, err
		}
	}
	at, err := Locate(d, name)
	if err != nil {
		return result, err
	}
	defer at.Close()
	if !at.IsLink {
		return get(d, name, op)
	}
	if result, err = op(at.Dir.(*os.Root), at.Name); errors.Is(err, fs.ErrNotExist) {
		err = d.broken(name, err)
	}
	return result, err
}

// Sub opens the subdirectory name of d as a Dir. Files in it may be symbolic links to other
// places, but directories may not.
func Sub(d Dir, name string) (Dir, error) {
	root, err := d.OpenRoot(name)
	if err != nil {
		return nil, err
	}
	if above, ok := d.(*linked); ok {
		return &linked{
			root:      root,
			path:      filepath.Join(above.path, name),
			home:      above.home,
			errEscape: above.errEscape,
			policy:    above.policy,
		}, nil
	}
	return root, nil
}
