package filetree

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
)

// dirMode is the mode of every directory that is created.
const dirMode = 0o770

// makeDir creates a directory. It sets the mode to dirMode, regardless of the umask.
// If that fails, it removes the directory again.
func (t *Tree) makeDir(parent confine.Dir, name string) error {
	if err := fileowner.Inherit().Mkdir(parent, name, dirMode); err != nil {
		return err
	}
	dir, err := parent.OpenFile(name, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err == nil {
		err = errors.Join(dir.Chmod(dirMode), dir.Close())
	}
	if err != nil {
		return errors.Join(err, parent.Remove(name))
	}
	return nil
}

// createFile creates a new file in dir, lets write fill it, and sets its mode.
// It returns the file's stamp. After an error the caller must remove the file.
func (t *Tree) createFile(dir *os.Root, name string, mode fs.FileMode, write func(*os.File) error) (_ stamp, err error) {
	// O_NONBLOCK saves the four fcntl calls that package os makes otherwise.
	f, err := fileowner.Inherit().OpenFile(dir, name, os.O_WRONLY|os.O_CREATE|os.O_EXCL|syscall.O_NONBLOCK, 0o600)
	if err != nil {
		return stamp{}, withoutPath(err)
	}
	defer func() { err = errors.Join(err, withoutPath(f.Close())) }()
	if err := write(f); err != nil {
		return stamp{}, err
	}
	if err := withoutPath(f.Chmod(mode.Perm())); err != nil {
		return stamp{}, err
	}
	var st unix.Stat_t
	err = unix.Fstat(int(f.Fd()), &st)
	return stampOf(&st), err
}

// withoutPath strips the path from an *fs.PathError, and returns other errors
// unchanged. The path is often that of a staging directory, which has a new name every
// time, so repeats of one failure would look like different errors in the log. Callers
// add the name of the synchronised file instead.
func withoutPath(err error) error {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err
	}
	return err
}
