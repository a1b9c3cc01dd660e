package filetree

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// This file handles synchronised files that are symbolic links or mount points. They need
// special care: Apply can't replace their content by a rename, and Watch must poll them,
// because their changes cause no event in their directory.

// statTarget puts the metadata of a linked or mounted file into w.stat.
func (w *walker) statTarget(dir *sharedFD, path string) error {
	if err := fstatat(dir.fd, lastName(path), &w.stat, 0); err != nil {
		return err
	}
	at, err := confine.Locate(w.root, path) // only to check that package confine allows this link
	at.Close()
	return err
}

// pollIfElsewhere adds path to the files that changedElsewhere polls, if it is a
// synchronised file and a link or a mount.
func (w *watch) pollIfElsewhere(path string, kind fs.FileMode) {
	if kind != fs.ModeSymlink && !w.mounted[lastName(path)] {
		return
	}
	if _, err := w.opts.Items.Match(path); err == nil {
		w.polled[path] = w.stampOfTarget(path)
	}
}

// changedElsewhere reports whether a linked or mounted file has changed since the last call.
func (w *watch) changedElsewhere() (changed bool) {
	for path, was := range w.polled {
		if now := w.stampOfTarget(path); now != was && !w.isSkipped(path) {
			w.polled[path], changed = now, true
			w.Invalidate(path)
		}
	}
	return changed
}

// stampOfTarget returns the stamp of a file, following links. It returns the zero stamp if
// the file is missing.
func (t *Tree) stampOfTarget(path string) stamp {
	var st unix.Stat_t
	if fstatat(int(t.dir.Fd()), path, &st, 0) != nil {
		return stamp{}
	}
	return stampOf(&st)
}

// writeElsewhere installs a staged file whose destination is a link or a mount, and records
// the outcome. It returns false for any other destination.
func (a *applier) writeElsewhere(p placement) bool {
	path := p.entry.Path
	parent, err := a.openParent(p.item, path, false) // fails if a parent directory is a link
	var st unix.Stat_t
	if err != nil || fstatat(parent.fd(), lastName(path), &st, unix.AT_SYMLINK_NOFOLLOW) != nil {
		return false
	}
	switch kind := st.Mode & unix.S_IFMT; {
	case kind == unix.S_IFREG && a.mounted[lastName(path)]:
	case kind != unix.S_IFLNK, fstatat(parent.fd(), lastName(path), &st, 0) == nil && st.Mode&unix.S_IFMT != unix.S_IFREG:
		return false
	case a.isContested(path):
		a.log.Warn("Replacing a link with the master's file, because another synchronised file has the same target and other content.", "file", path)
		return false
	}
	o := atomicfile.Options{Mode: p.item.Mode, Sync: true}
	source, err := a.stage.dir.Open(p.member.name)
	if err == nil {
		_, err = atomicfile.WriteFrom(a.root, path, source, o)
		source.Close()
	}
	if err != nil {
		a.done.Problems = append(a.done.Problems, Problem{Path: path, Class: p.class, Err: withoutPath(err)})
	} else {
		a.count(p)
	}
	return true
}

// isContested reports whether the target of a link is also reached by another synchronised
// path, which must get different content or be deleted. Apply must not write through such a
// link, or the two paths would overwrite each other in every round.
func (a *applier) isContested(link string) bool {
	if _, err := os.Stat(filepath.Join(a.home, link)); errors.Is(err, fs.ErrNotExist) {
		return a.leadsInside(link)
	}
	if a.contested == nil {
		a.contested = a.findContested()
	}
	return a.contested[link]
}

// leadsInside reports whether a dangling link points to a path that is synchronised.
func (a *applier) leadsInside(link string) bool {
	at, err := confine.Locate(a.root, link)
	if err != nil {
		return false
	}
	defer at.Close()
	for _, item := range a.opts.Items.List {
		dir, _ := filepath.EvalSymlinks(filepath.Join(a.home, item.Dir()))
		if below, err := filepath.Rel(dir, at.Path()); err == nil && filepath.IsLocal(below) {
			if _, err := a.opts.Items.Match(item.Dir() + "/" + below); err == nil {
				return true
			}
		}
	}
	return false
}

// findContested returns the paths that referred to the same file at the last scan, but must
// differ after this update.
func (a *applier) findContested() map[string]bool {
	wanted := map[string]manifest.Digest{}
	for _, e := range a.difference.Shared {
		wanted[e.Path] = e.Digest
	}
	for _, e := range a.difference.Extra {
		wanted[e.Path] = manifest.Digest{}
	}
	a.scanning.Lock()
	defer a.scanning.Unlock()
	names := map[[2]uint64][]string{}
	for _, r := range a.roots {
		r.dir.eachFile(func(f *file) {
			if f.entry == nil {
				return
			}
			if _, changes := wanted[f.entry.Path]; !changes {
				wanted[f.entry.Path] = f.entry.Digest
			}
			inode := [2]uint64{f.stamp.dev, f.stamp.ino}
			names[inode] = append(names[inode], f.entry.Path)
		})
	}
	contested := map[string]bool{}
	for _, paths := range names {
		differ := slices.ContainsFunc(paths, func(p string) bool { return wanted[p] != wanted[paths[0]] })
		for _, p := range paths {
			contested[p] = differ
		}
	}
	return contested
}
