package groups

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"strings"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/deletemark"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

// ErrFilesLeft is returned if a group was removed but some of its files couldn't be deleted.
// CleanRemoved deletes them later.
var ErrFilesLeft = errors.New("the group was removed, but its renamed directory couldn't be deleted")

const (
	// removedPrefix, plus a random suffix, is the name of a group's directory while it
	// is being deleted. The leading dot makes it an invalid group name.
	removedPrefix = ".testudo-removed-"
	randomSize    = 26 // length of rand.Text
)

// removedDirs lists the directories into which a group's directory may be moved before
// it is deleted, in order of preference. "etc" comes first because the cluster
// synchronises nothing in it except client.keys. "etc/shared" is the fallback if "etc"
// is read-only or on another file system.
var removedDirs = [...]string{path.Dir(layout.SharedDir), layout.SharedDir}

// Remove deletes the directory of a group and its contents, without following links. It
// renames the directory first, so the group disappears atomically, even across a crash.
// It fails with ErrName, ErrDefault, ErrNotFound or ErrFilesLeft. The group's agents are
// updated when its database row is deleted (docs/internals/agentdb.md#groups).
func Remove(home confine.Dir, name string) error {
	return remover{home, home.Rename, home.RemoveAll}.remove(name)
}

// remover implements Remove with file operations that tests can replace.
type remover struct {
	home      confine.Dir
	rename    func(from, to string) error
	removeAll func(dir string) error
}

func (r remover) remove(name string) (err error) {
	if err := agent.CheckGroupName(name); err != nil {
		return fmt.Errorf("remove group %.64q: %w", name, err)
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("remove group %s: %w", name, err)
		}
	}()
	if name == agent.DefaultGroup {
		return ErrDefault
	}
	at := path.Join(layout.SharedDir, name)
	info, err := r.home.Lstat(at)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ErrNotFound
	case err != nil:
		return err
	case !info.IsDir() || !agent.IsGroupDirectory(name):
		return ErrNotFound
	}
	deletemark.Announce(r.home, at)
	aside, err := r.setAside(at)
	if err != nil {
		return err
	}
	if err := openfile.Sync(r.home.OpenFile, layout.SharedDir); err != nil {
		return err
	}
	if err := r.removeAll(aside); err != nil {
		return fmt.Errorf("%w: %w", ErrFilesLeft, err)
	}
	return nil
}

// setAside renames dir to a hidden name and returns the new path.
func (r remover) setAside(dir string) (aside string, err error) {
	var failed []error
	for _, parent := range removedDirs {
		aside = path.Join(parent, removedPrefix+rand.Text())
		err := r.rename(dir, aside)
		if err == nil {
			return aside, nil
		}
		failed = append(failed, err)
	}
	if errors.Is(errors.Join(failed...), fs.ErrNotExist) { // removed concurrently
		return "", ErrNotFound
	}
	return "", errors.Join(failed...)
}

// CleanRemoved deletes the leftovers of removals that failed or were interrupted by a
// crash. It is safe to call while Remove is running.
func CleanRemoved(home confine.Dir) error {
	var failed []error
	for _, parent := range removedDirs {
		entries, err := readDir(home, parent)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			failed = append(failed, err)
		}
		for _, e := range entries {
			if e.IsDir() && isRemoved(e.Name()) {
				failed = append(failed, home.RemoveAll(path.Join(parent, e.Name())))
			}
		}
	}
	if err := errors.Join(failed...); err != nil {
		return fmt.Errorf("clean up after removed groups: %w", err)
	}
	return nil
}

// isRemoved reports whether name has the form that setAside generates.
func isRemoved(name string) bool {
	random, ok := strings.CutPrefix(name, removedPrefix)
	return ok && len(random) == randomSize && strings.Trim(random, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == ""
}
