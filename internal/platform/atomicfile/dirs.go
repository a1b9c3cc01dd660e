package atomicfile

import (
	"errors"
	"io/fs"
	"path"

	"testudo/internal/platform/confine"
)

// MakeDirs creates dir and its missing parents. Each new directory gets the mode, whatever the
// umask.
func MakeDirs(root confine.Dir, dir string, mode fs.FileMode) error {
	if _, err := root.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == "." {
		return err
	}
	if err := MakeDirs(root, path.Dir(dir), mode); err != nil {
		return err
	}
	if err := root.Mkdir(dir, mode); err != nil {
		return err
	}
	return root.Chmod(dir, mode)
}
