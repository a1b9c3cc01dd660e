// Package fileowner creates files so that root leaves nothing behind that a directory's user can't
// use. Its functions are like those of package os, but what root creates gets the owner and group
// of its directory. A Policy can name another owner. An existing file never changes its owner.
package fileowner

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// Dir is where files are created. *os.Root implements it.
type Dir interface {
	OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error)
	Mkdir(name string, perm fs.FileMode) error
	Stat(name string) (fs.FileInfo, error)
	Remove(name string) error
}

// anywhere is the Dir whose names are paths.
type anywhere struct{}

func (anywhere) OpenFile(name string, flag int, perm fs.FileMode) (*os.File, error) {
	return os.OpenFile(name, flag, perm)
}
func (anywhere) Mkdir(name string, perm fs.FileMode) error { return os.Mkdir(name, perm) }
func (anywhere) Stat(name string) (fs.FileInfo, error)     { return os.Stat(name) }
func (anywhere) Remove(name string) error                  { return os.Remove(name) }

// OpenFile is like os.OpenFile.
func OpenFile(path string, flag int, perm fs.FileMode) (*os.File, error) {
	return Inherit().OpenFile(anywhere{}, path, flag, perm)
}

// WriteFile is like os.WriteFile.
func WriteFile(path string, data []byte, perm fs.FileMode) error {
	return Inherit().WriteFile(anywhere{}, path, data, perm)
}

// Mkdir is like os.Mkdir.
func Mkdir(path string, perm fs.FileMode) error { return Inherit().Mkdir(anywhere{}, path, perm) }

// MkdirAll is like os.MkdirAll.
func MkdirAll(path string, perm fs.FileMode) error { return Inherit().MkdirAll(anywhere{}, path, perm) }

// CreateTemp is like os.CreateTemp.
func CreateTemp(dir, pattern string) (*os.File, error) {
	file, err := os.CreateTemp(dir, pattern)
	if err != nil {
		return nil, err
	}
	return Inherit().finish(anywhere{}, file.Name(), file)
}

// MkdirTemp is like os.MkdirTemp.
func MkdirTemp(dir, pattern string) (string, error) {
	path, err := os.MkdirTemp(dir, pattern)
	if err != nil {
		return "", err
	}
	return path, Inherit().adopt(anywhere{}, path, fs.FileInfo.IsDir)
}

// AdoptSocket sets the owner of a socket that this process has just bound.
func AdoptSocket(path string) error {
	return Inherit().adopt(anywhere{}, path, func(info fs.FileInfo) bool {
		return info.Mode().Type() == fs.ModeSocket
	})
}

// OpenFile opens a file in d. If that creates the file, it gets the owner that p chooses.
func (p Policy) OpenFile(d Dir, name string, flag int, perm fs.FileMode) (*os.File, error) {
	if flag&os.O_CREATE == 0 || !p.applies() {
		return d.OpenFile(name, flag, perm)
	}
	file, err := d.OpenFile(name, flag|os.O_EXCL, perm)
	if errors.Is(err, fs.ErrExist) && flag&os.O_EXCL == 0 {
		return d.OpenFile(name, flag, perm)
	} else if err != nil {
		return nil, err
	}
	return p.finish(d, name, file)
}

// finish sets the owner of a new, open file. After an error, the file is closed.
func (p Policy) finish(d Dir, name string, file *os.File) (*os.File, error) {
	err := p.adopt(d, name, func(found fs.FileInfo) bool {
		created, err := file.Stat()
		return err == nil && os.SameFile(created, found)
	})
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// WriteFile is like os.WriteFile in d, with the owner that p chooses.
func (p Policy) WriteFile(d Dir, name string, data []byte, perm fs.FileMode) error {
	file, err := p.OpenFile(d, name, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, perm)
	if err != nil {
		return err
	}
	_, err = file.Write(data)
	return errors.Join(err, file.Close())
}

// Mkdir is like os.Mkdir in d, with the owner that p chooses.
func (p Policy) Mkdir(d Dir, name string, perm fs.FileMode) error {
	if err := d.Mkdir(name, perm); err != nil {
		return err
	}
	return p.adopt(d, name, fs.FileInfo.IsDir)
}

// MkdirAll is like os.MkdirAll in d, with the owner that p chooses.
func (p Policy) MkdirAll(d Dir, name string, perm fs.FileMode) error {
	name = filepath.Clean(name)
	err := checkDir(d, name)
	parent := filepath.Dir(name)
	if !errors.Is(err, fs.ErrNotExist) || parent == name {
		return err
	}
	if err := p.MkdirAll(d, parent, perm); err != nil {
		return err
	}
	err = p.Mkdir(d, name, perm)
	if errors.Is(err, fs.ErrExist) && checkDir(d, name) == nil {
		return nil // another caller was faster
	}
	return err
}

func checkDir(d Dir, name string) error {
	info, err := d.Stat(name)
	if err == nil && !info.IsDir() {
		return &fs.PathError{Op: "mkdir", Path: name, Err: syscall.ENOTDIR}
	}
	return err
}
