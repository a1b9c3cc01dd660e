package sigmaimport

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	fileMode = 0o660
	dirMode  = 0o770

	// The new directory is written below outerStaging, which isn't synchronised. If etc/rules is on
	// another file system, it is written below innerStaging, which nodes don't load.
	outerStaging = "etc/.sigma-import"
	innerStaging = layout.SigmaDir + "/.import"
)

// Apply writes a new directory and exchanges it for the installed one, so that a running node sees
// the whole change at once.
// Apply calls begin just before the exchange, and begin's result after it.
func (u *Update) Apply(ctx context.Context, begin func(context.Context) (done func(paths ...string))) error {
	if u.IsEmpty() {
		return nil
	}
	if err := atomicfile.MakeDirs(u.home, layout.SigmaDir, dirMode); err != nil {
		return err
	}
	parent, err := u.home.Open(layout.SigmaDir)
	if err != nil {
		return err
	}
	defer parent.Close()
	if errors.Is(unix.Flock(int(parent.Fd()), unix.LOCK_EX|unix.LOCK_NB), unix.EWOULDBLOCK) {
		return errors.New("another import is running; repeat this one after it")
	}
	staging := innerStaging
	if err := u.home.RemoveAll(staging); err != nil {
		return err
	}
	if err := u.home.RemoveAll(outerStaging); err != nil {
		return err
	}
	if err := atomicfile.MakeDirs(u.home, staging, dirMode); err != nil {
		return err
	}
	if u.home.Rename(staging, outerStaging) == nil {
		staging = outerStaging
	}
	defer func() { _ = u.home.RemoveAll(staging) }() // on failure, the next import tries again
	if err := u.write(ctx, staging+"/new"); err != nil {
		return err
	}
	if err := unix.Syncfs(int(parent.Fd())); err != nil {
		return err
	}
	for _, name := range u.Removed {
		deletemark.Announce(u.home, u.Dir+"/"+name)
	}
	done := begin(ctx)
	if err := ctx.Err(); err != nil { // a node may no longer be the master
		done()
		return err
	}
	old, err := u.exchange(parent, staging)
	done(u.Dir)
	if err == nil && old != "" {
		err = u.carryOver(old)
	}
	return errors.Join(err, parent.Sync())
}

// write writes all files below dir.
func (u *Update) write(ctx context.Context, dir string) error {
	byDir := map[string][]string{}
	for name := range u.files {
		byDir[path.Dir(name)] = append(byDir[path.Dir(name)], name)
	}
	for below, names := range byDir {
		if err := ctx.Err(); err != nil {
			return err
		}
		if err := atomicfile.MakeDirs(u.home, path.Join(dir, below), dirMode); err != nil {
			return err
		}
		if err := u.writeFiles(path.Join(dir, below), names); err != nil {
			return err
		}
	}
	return nil
}

func (u *Update) writeFiles(dir string, names []string) error {
	root, err := u.home.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	for _, name := range names {
		file, err := confine.Create(root, path.Base(name), fileMode, confine.PolicyOf(u.home))
		if err != nil {
			return err
		}
		_, err = file.Write(u.files[name])
		if err := errors.Join(err, file.Chmod(fileMode), file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// exchange puts the new directory in place. It returns where the old one is now, or "" if there
// was none. parent is layout.SigmaDir.
func (u *Update) exchange(parent *os.File, staging string) (old string, _ error) {
	if _, err := u.home.Lstat(u.Dir); errors.Is(err, fs.ErrNotExist) {
		return "", u.home.Rename(staging+"/new", u.Dir)
	}
	from, err := u.home.Open(staging)
	if err != nil {
		return "", err
	}
	defer from.Close()
	if unix.Renameat2(int(from.Fd()), "new", int(parent.Fd()), path.Base(u.Dir), unix.RENAME_EXCHANGE) == nil {
		return staging + "/new", nil
	}
	// Some file systems, such as NFS, can't exchange.
	if err := u.home.Rename(u.Dir, staging+"/old"); err != nil {
		return "", err
	}
	if err := u.home.Rename(staging+"/new", u.Dir); err != nil {
		return "", errors.Join(err, u.home.Rename(staging+"/old", u.Dir))
	}
	return staging + "/old", nil
}

// carryOver moves the operator's own files, such as tests, from the old directory to the new one.
func (u *Update) carryOver(old string) error {
	return fs.WalkDir(u.home.FS(), old, func(from string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		name := from[len(old)+1:]
		if _, isRemoved := slices.BinarySearch(u.Removed, name); isRemoved || u.files[name] != nil {
			return nil
		}
		to := u.Dir + "/" + name
		err = atomicfile.MakeDirs(u.home, path.Dir(to), dirMode)
		if err == nil {
			err = u.home.Rename(from, to)
		}
		if err != nil {
			return fmt.Errorf("the rules are installed, but %s and perhaps more of your own files there are lost: %w", to, err)
		}
		return nil
	})
}
