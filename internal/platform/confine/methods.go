package confine

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"golang.org/x/sys/unix"
)

func (d *linked) Name() string { return d.root.Name() }
func (d *linked) Close() error { return d.root.Close() }
func (d *linked) FS() fs.FS    { return fileSystem{d} }

func (d *linked) Open(name string) (*os.File, error)     { return follow(d, name, false, (*os.Root).Open) }
func (d *linked) OpenRoot(name string) (*os.Root, error) { return get(d, name, (*os.Root).OpenRoot) }
func (d *linked) ReadFile(name string) ([]byte, error) {
	return follow(d, name, false, (*os.Root).ReadFile)
}
func (d *linked) Stat(name string) (fs.FileInfo, error) {
	return follow(d, name, false, (*os.Root).Stat)
}
func (d *linked) Lstat(name string) (fs.FileInfo, error) { return get(d, name, (*os.Root).Lstat) }
func (d *linked) Remove(name string) error               { return d.do(name, (*os.Root).Remove) }
func (d *linked) RemoveAll(name string) error            { return d.do(name, (*os.Root).RemoveAll) }

func (d *linked) OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	writes := flag&(os.O_WRONLY|os.O_RDWR|os.O_CREATE) != 0
	return follow(d, name, writes, func(r *os.Root, name string) (*os.File, error) {
		return d.policy.OpenFile(r, name, flag, perm)
	})
}

func (d *linked) WriteFile(name string, data []byte, perm fs.FileMode) error {
	_, err := follow(d, name, true, func(r *os.Root, name string) (any, error) {
		return nil, d.policy.WriteFile(r, name, data, perm)
	})
	return err
}

func (d *linked) Mkdir(name string, perm fs.FileMode) error {
	return d.do(name, func(r *os.Root, name string) error { return d.policy.Mkdir(r, name, perm) })
}

func (d *linked) MkdirAll(name string, perm fs.FileMode) error {
	return d.do(name, func(r *os.Root, name string) error { return d.policy.MkdirAll(r, name, perm) })
}

func (d *linked) Chmod(name string, mode fs.FileMode) error {
	return d.do(name, func(r *os.Root, name string) error { return r.Chmod(name, mode) })
}

func (d *linked) Chown(name string, uid, gid int) error {
	return d.do(name, func(r *os.Root, name string) error { return r.Chown(name, uid, gid) })
}

func (d *linked) Lchown(name string, uid, gid int) error {
	return d.do(name, func(r *os.Root, name string) error { return r.Lchown(name, uid, gid) })
}

// Rename fails with EXDEV if the two names are on different file systems.
func (d *linked) Rename(from, to string) error {
	err := d.root.Rename(from, to)
	if !errors.Is(err, d.errEscape) || !fs.ValidPath(from) || !fs.ValidPath(to) {
		return err
	}
	fromDir, err := d.OpenFile(path.Dir(from), unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer fromDir.Close()
	toDir, err := d.OpenFile(path.Dir(to), unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer toDir.Close()
	if err := unix.Renameat(int(fromDir.Fd()), path.Base(from), int(toDir.Fd()), path.Base(to)); err != nil {
		return &os.LinkError{Op: "renameat", Old: from, New: to, Err: err}
	}
	return nil
}

// fileSystem adapts a linked directory to fs.FS.
type fileSystem struct{ dir *linked }

func (f fileSystem) Open(name string) (fs.File, error) {
	return follow(f.dir, name, false, func(r *os.Root, name string) (fs.File, error) { return r.FS().Open(name) })
}

func (f fileSystem) Stat(name string) (fs.FileInfo, error) {
	return follow(f.dir, name, false, func(r *os.Root, name string) (fs.FileInfo, error) { return fs.Stat(r.FS(), name) })
}
