package filetree

import (
	"errors"
	"io"
	"io/fs"
	"os"
)

// placeAcross installs staged files whose destination is on another file system, where
// a plain rename fails. It copies them to temporary files in their destination
// directories, syncs each file system once, and renames the copies. An error ends the
// whole Apply and leaves no temporary file.
func (a *applier) placeAcross(list []placement) error {
	if len(list) == 0 {
		return nil
	}
	var ready []placement
	devices := map[uint64]*os.File{}
	defer func() {
		for _, f := range devices {
			f.Close()
		}
	}()
	for _, p := range list {
		if a.stopped() != nil {
			break
		}
		if err := a.copyBeside(&p, devices); err != nil {
			a.problem(p.class, p.entry.Path, errors.Join(err, a.removeCopy(p)))
			continue
		}
		ready = append(ready, p)
	}
	err := a.stopped()
	for _, f := range devices {
		if err == nil {
			err = syncFileSystem(int(f.Fd()))
		}
	}
	for _, p := range ready {
		if err != nil {
			_ = a.removeCopy(p) // if this fails, CleanTemporary removes the copy at the next start
		} else if err := a.install(p); err != nil {
			a.problem(p.class, p.entry.Path, errors.Join(err, a.removeCopy(p)))
		}
	}
	return err
}

// copyBeside moves a staged file to a temporary file in its destination directory, and
// records the temporary file in p. It also makes sure that devices has an open directory on
// the destination's file system, which the caller needs to sync that file system.
func (a *applier) copyBeside(p *placement, devices map[uint64]*os.File) error {
	parent, err := a.openParent(p.item, p.entry.Path, true)
	if err != nil {
		return err
	}
	source, err := a.stage.dir.Open(p.member.name)
	if err != nil {
		return withoutPath(err)
	}
	defer source.Close()
	p.temporary = temporaryName(lastName(p.entry.Path))
	if err := a.removeCopy(*p); err != nil {
		return err
	}
	p.stamp, err = a.createFile(parent.Root, p.temporary, p.item.Mode, func(f *os.File) error {
		_, err := io.Copy(f, source)
		return withoutPath(err)
	})
	if err != nil {
		return err
	}
	if devices[p.stamp.dev] == nil {
		dir, err := parent.Open(".")
		if err != nil {
			return withoutPath(err)
		}
		devices[p.stamp.dev] = dir
	}
	// Delete the staged original to free disk space for the next copies.
	return a.stage.remove(p.member)
}

// removeCopy removes the temporary file of p, if there is one.
func (a *applier) removeCopy(p placement) error {
	if p.temporary == "" {
		return nil
	}
	parent, err := a.openParent(p.item, p.entry.Path, false)
	if err == nil {
		err = unlink(parent.Root, p.temporary)
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
