package confine

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// maxLinks limits the links in one path, as the kernel does.
const maxLinks = 40

// Place is the real location of a file, after following links. The file need not exist.
type Place struct {
	Dir    Dir
	Name   string // relative to Dir
	IsLink bool   // the file was reached through a link
}

// Locate returns the real location of the file name in d. It follows a symbolic link to a
// regular file, or to a missing file in an existing directory. If d is a plain *os.Root, it
// follows no links. The caller must close the Place.
func Locate(d Dir, name string) (Place, error) {
	itself := Place{Dir: d, Name: name}
	home, follows := d.(*linked)
	if !follows || !fs.ValidPath(name) {
		return itself, nil
	}
	if info, err := d.Lstat(name); err != nil || info.Mode().Type() != fs.ModeSymlink {
		return itself, nil //nolint:nilerr // the caller's own operation reports the error
	}
	if info, err := os.Stat(filepath.Join(home.path, name)); err == nil && !info.Mode().IsRegular() || errors.Is(err, syscall.ELOOP) {
		return itself, nil // don't follow a link loop, or a link to anything but a regular file
	}
	if err := home.refuseSecret(name); err != nil {
		return itself, err
	}
	root, within, err := home.openTarget(name, "")
	return Place{Dir: root, Name: within, IsLink: err == nil}, err
}

// Path returns the absolute path of the file, without links in its directories.
func (p Place) Path() string {
	path := filepath.Join(p.Dir.Name(), p.Name)
	if d, ok := p.Dir.(*linked); ok {
		path = filepath.Join(d.path, p.Name)
	}
	if dir, err := filepath.EvalSymlinks(filepath.Dir(path)); err == nil {
		return filepath.Join(dir, filepath.Base(path))
	}
	return path
}

// Close closes the directory of the link's target, if Locate opened one.
func (p Place) Close() {
	if p.IsLink {
		p.Dir.Close()
	}
}

// openTarget resolves the symbolic link name, and returns an open root and the path to use
// within it. rest is the part of the path after the link, or "" for the link's target
// itself. The target may be missing, but its directory must exist.
func (d *linked) openTarget(name, rest string) (root *os.Root, within string, err error) {
	target, owners, err := resolve(d.path, name)
	if err != nil {
		return nil, "", d.broken(name, err)
	}
	dir, base := target, "."
	if info, err := os.Stat(target); rest == "" && (err != nil || !info.IsDir()) {
		dir, base = filepath.Split(target)
		rest = base
	} else if rest == "" {
		rest = "."
	}
	if root, err = os.OpenRoot(dir + "/."); errors.Is(err, fs.ErrNotExist) {
		return nil, "", d.broken(name, err)
	} else if err != nil {
		return nil, "", err
	}
	// Stat through the open directory, so that nobody can swap the target after the check.
	info, err := root.Lstat(base)
	if errors.Is(err, fs.ErrNotExist) {
		info, err = root.Lstat(".")
	}
	if err == nil {
		err = checkOwners(owners, info)
	}
	if err != nil {
		root.Close()
		return nil, "", err
	}
	return root, rest, nil
}

// broken returns the error for a link without a target. It doesn't wrap the cause, because
// an unmounted disk must not look like fs.ErrNotExist.
func (d *linked) broken(name string, cause error) error {
	link := filepath.Join(d.path, name)
	if cover := CoverOf(link); cover != "" {
		return fmt.Errorf("%s is a %w, because %s. %s", link, ErrBrokenLink, cover.Cause(), cover.Remedy(true))
	}
	return fmt.Errorf("%s is a %w (%s); mount its disk or correct the link", link, ErrBrokenLink, cause.Error())
}

// checkOwners prevents privilege escalation in a process that runs as root. It returns an
// error if an unprivileged user owns one of the links but doesn't own the target.
func checkOwners(links map[string]uint32, target fs.FileInfo) error {
	for link, uid := range links {
		if os.Geteuid() == 0 && uid != 0 && uid != owner(target) {
			return fmt.Errorf("%w: the link %s and its target have different owners; if you made the link, run: chown -h root %[2]s",
				fs.ErrPermission, link)
		}
	}
	return nil
}

// resolve returns the path of name below dir without any links, and the owner of each link
// on the way. The last element may be missing.
func resolve(dir, name string) (path string, owners map[string]uint32, err error) {
	if path, err = filepath.EvalSymlinks(dir); err != nil {
		return "", nil, err
	}
	owners = map[string]uint32{}
	for left, links := strings.Split(name, "/"), 0; len(left) > 0; {
		next := filepath.Join(path, left[0])
		left = left[1:]
		info, err := os.Lstat(next)
		if err != nil && (len(left) > 0 || !errors.Is(err, fs.ErrNotExist)) {
			return "", nil, err
		}
		if err != nil || info.Mode().Type() != fs.ModeSymlink {
			path = next
			continue
		}
		target, err := os.Readlink(next)
		if err != nil {
			return "", nil, err
		}
		links++
		if links > maxLinks {
			return "", nil, syscall.ELOOP
		}
		if filepath.IsAbs(target) {
			path = "/"
		}
		owners[next], left = owner(info), slices.Concat(strings.Split(target, "/"), left)
	}
	return path, owners, nil
}

func owner(info fs.FileInfo) uint32 {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return stat.Uid
	}
	return 0
}
