package engine

import (
	"errors"
	"io/fs"
	"os"
)

// owner is the user and group of new files. An id of -1 leaves the file's user or group
// unchanged.
type owner struct{ uid, gid int }

// chown changes the owner of files, using os.Lchown or os.Root.Lchown.
func (o owner) chown(chown func(name string, uid, gid int) error, names ...string) error {
	if o.uid < 0 && o.gid < 0 {
		return nil
	}
	for _, name := range names {
		if err := chown(name, o.uid, o.gid); err != nil {
			return err
		}
	}
	return nil
}

// makeDir creates a directory and its parents if the directory doesn't exist.
func (o owner) makeDir(path string, mode os.FileMode) error {
	if _, err := os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	if err := os.MkdirAll(path, mode); err != nil {
		return err
	}
	return o.chown(os.Lchown, path)
}
