package userdb

import (
	"errors"
	"io/fs"
	"os"
	"path"

	"testudo/internal/installation/home"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
	"testudo/internal/platform/sqlitedb"
)

// This file has the helpers that write, back up and remove the files in Dir. A file that is
// a symbolic link or a mount point must stay in place, so it is copied instead of renamed,
// and emptied instead of deleted.

// writeFile atomically and durably replaces a file in Dir.
func (s *Store) writeFile(name string, data []byte, mode fs.FileMode) error {
	root, err := home.Open(s.cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	if _, err := root.Stat(Dir); err != nil { // Dir is a link that leads out of the home
		target, err := confine.Open(s.path(Dir))
		if err != nil {
			return err
		}
		defer target.Close()
		root = confine.With(target, confine.PolicyOf(root))
		name = path.Base(name)
	}
	return atomicfile.Write(root, name, data, atomicfile.Options{Mode: mode, Sync: true})
}

// isElsewhere reports whether a file is a symbolic link or a mount point.
func (s *Store) isElsewhere(name string) bool {
	dir, err := confine.Open(s.path(Dir))
	if err != nil {
		return false
	}
	defer dir.Close()
	at, err := confine.Locate(dir, path.Base(name))
	if err != nil {
		return true
	}
	defer at.Close()
	return at.IsElsewhere()
}

func (s *Store) isMissing(name string) bool {
	if _, err := os.Lstat(s.path(name)); errors.Is(err, fs.ErrNotExist) {
		return true
	}
	info, err := os.Stat(s.path(name))
	return err == nil && info.Size() == 0 && s.isElsewhere(name)
}

func (s *Store) remove(name string) error {
	switch {
	case s.isMissing(name):
		return nil
	case s.isElsewhere(name):
		return s.writeFile(name, nil, 0)
	}
	if err := os.Remove(s.path(name)); err != nil {
		return err
	}
	return openfile.Sync(os.OpenFile, s.path(path.Dir(name)))
}

// setAside preserves a file under its name plus replacedSuffix. The caller then rewrites or
// removes the original.
func (s *Store) setAside(name string, mode fs.FileMode) error {
	if !s.isElsewhere(name) {
		return sqlitedb.Rename(s.path(name), s.path(name+replacedSuffix))
	}
	if err := s.copyFile(name, name+replacedSuffix, mode); !errors.Is(err, confine.ErrBrokenLink) {
		return err
	}
	return nil
}

func (s *Store) copyFile(from, to string, mode fs.FileMode) error {
	dir, err := confine.Open(s.path(Dir))
	if err != nil {
		return err
	}
	defer dir.Close()
	data, err := dir.ReadFile(path.Base(from))
	if err != nil {
		return err
	}
	return s.writeFile(to, data, mode)
}
