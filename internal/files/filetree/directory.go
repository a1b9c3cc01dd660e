package filetree

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"testudo/internal/files/manifest"
)

// directory is the content of one synchronised directory at the last scan.
type directory struct {
	path string // relative to the installation directory
	// stamp is the directory's metadata when it was last listed. If the metadata is
	// unchanged, the directory still has the same entries. The zero value forces a new
	// listing.
	stamp stamp
	// absent is true if the directory didn't exist.
	absent bool
	files  []file
	dirs   []*directory
	// badNames lists entries whose names aren't valid in the cluster protocol.
	badNames []Problem
}

// file is a directory entry whose name qualifies it for synchronisation.
type file struct {
	name string
	// stamp is the file's metadata at the time it was hashed. For a symbolic link, it
	// is that of the target.
	stamp stamp
	// settled is true if the file was old enough when it was hashed that any later
	// write must change its timestamps (see racyWindows).
	settled bool
	// link is true if the entry is a symbolic link, or may be a mount.
	link bool
	// entry is the file's manifest entry, or nil if the file is not in the manifest.
	entry *manifest.Entry
}

// name returns the last element of the directory's path.
func (d *directory) name() string { return lastName(d.path) }

// eachFile calls f for each file in the directory and its subdirectories.
func (d *directory) eachFile(f func(*file)) {
	for i := range d.files {
		f(&d.files[i])
	}
	for _, sub := range d.dirs {
		sub.eachFile(f)
	}
}

// steady reports whether file system notifications (see Tree.Watch) would reveal every
// change below the directory.
func (d *directory) steady() bool {
	if d.absent {
		return true // the watch on the parent directory would notice if it were created
	}
	for i := range d.files {
		if f := &d.files[i]; f.link || f.entry == nil || !f.settled {
			return false
		}
	}
	return d.stamp != stamp{} && !slices.ContainsFunc(d.dirs, func(sub *directory) bool { return !sub.steady() })
}

// clear empties d and reports whether it contained manifest entries.
func (d *directory) clear() bool {
	had := false
	d.eachFile(func(f *file) { had = had || f.entry != nil })
	*d = directory{path: d.path}
	return had
}

// walker holds the state of a scan. Its field item is the synchronised directory that
// is being walked.
type walker struct {
	*Tree
	item   manifest.Item
	nested bool
	out    *Scan
	pool   *hashPool
	names  []byte // buffer for readNames
	stat   unix.Stat_t
}

// walkRoot scans the synchronised directory w.item and its subdirectories.
func (w *walker) walkRoot(d *directory) error {
	fd, err := openat(int(w.dir.Fd()), d.path, openDirFlags&^unix.O_NOFOLLOW)
	if errors.Is(err, unix.ENOENT) {
		// ENOENT can also mean a dangling link, such as one to a disk that isn't
		// mounted. Stat tells the two apart, so that the files count as unreadable
		// rather than deleted.
		if _, cause := w.root.Stat(d.path); cause != nil {
			err = cause
		}
	}
	if err != nil {
		w.dropDirectory(d, err)
		return nil
	}
	return w.walk(fd, d, 0)
}

// dropDirectory forgets the contents of a directory that can't be read, and records the
// error as a problem unless the directory simply doesn't exist.
func (w *walker) dropDirectory(d *directory, err error) {
	w.dirty = d.clear() || w.dirty
	d.absent = errors.Is(err, unix.ENOENT)
	if !d.absent {
		w.out.Directories = append(w.out.Directories, Problem{Path: d.path, Err: err})
	}
}

// walk scans an open directory and its subdirectories, and closes fd. It returns an
// error only if the context has ended.
func (w *walker) walk(fd int, d *directory, depth int) error {
	handle := newSharedFD(fd)
	defer handle.release()
	if depth > maxDepth {
		w.dropDirectory(d, ErrTooDeep)
		return nil
	}
	if err := w.pool.ctx.Err(); err != nil {
		return err
	}
	if err := w.checkFiles(handle, d); err != nil {
		w.dropDirectory(d, err)
		return nil
	}
	w.out.Unreadable = append(w.out.Unreadable, d.badNames...)
	for _, sub := range d.dirs {
		subFD, err := openat(fd, sub.name(), openDirFlags)
		if err != nil {
			// If the subdirectory has been deleted or replaced, make the next scan list
			// d again.
			if isErrno(err, unix.ENOENT, unix.ENOTDIR, unix.ELOOP) {
				d.stamp, err = stamp{}, unix.ENOENT
			}
			w.dropDirectory(sub, err)
			continue
		}
		if err := w.walk(subFD, sub, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// checkFiles checks each file of the directory. It lists the directory again if the
// names may have changed.
func (w *walker) checkFiles(dir *sharedFD, d *directory) error {
	now := time.Now()
	if err := unix.Fstat(dir.fd, &w.stat); err != nil {
		return err
	}
	d.absent = false
	s := stampOf(&w.stat)
	if d.stamp != s {
		complete, err := w.list(dir, d)
		if err != nil {
			return err
		}
		d.stamp = stamp{}
		if complete && w.windows.settled(s, now, dir.fd) && !w.windows.coarse(s.dev, dir.fd) {
			d.stamp = s
		}
		return nil
	}
	for i := range d.files {
		f := &d.files[i]
		err := fstatat(dir.fd, f.name, &w.stat, unix.AT_SYMLINK_NOFOLLOW)
		if err != nil {
			d.stamp = stamp{}
			w.unreadable(d, f, err)
			continue
		}
		w.checkFile(dir, d, f)
	}
	return nil
}

// list reads the names in the directory and checks each file. complete is false if
// lstat failed for an entry.
func (w *walker) list(dir *sharedFD, d *directory) (complete bool, err error) {
	names, err := readNames(dir.fd, w.names)
	if err != nil {
		return false, err
	}
	old := newKnownNames(d)
	complete = true
	d.files, d.dirs, d.badNames = make([]file, 0, len(names)), nil, nil
	for _, name := range names {
		accepted := w.opts.Items.Accepts(w.item, name)
		if !accepted && !w.item.Recursive {
			continue
		}
		if err := fstatat(dir.fd, name, &w.stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			if !errors.Is(err, unix.ENOENT) {
				complete = false
				w.out.Unreadable = append(w.out.Unreadable, Problem{Path: printable(d.path + "/" + name), Err: err})
			}
			continue
		}
		isDir := w.stat.Mode&unix.S_IFMT == unix.S_IFDIR
		switch {
		case isDir && !w.item.Recursive, !isDir && !accepted:
			continue
		case w.stat.Mode&unix.S_IFMT == unix.S_IFLNK && manifest.IsEditorLock(name):
			continue
		case w.refuseName(d, name):
			continue
		case isDir:
			d.dirs = append(d.dirs, old.directory(d, name))
		case !w.nested || w.ownsFile(d, name):
			d.files = append(d.files, old.file(name))
			w.checkFile(dir, d, &d.files[len(d.files)-1])
		}
	}
	w.dirty = old.lost() || w.dirty
	return complete, nil
}

// refuseName reports whether a name is invalid in the cluster protocol. If so, it
// records the problem.
func (w *walker) refuseName(d *directory, name string) bool {
	err := manifest.CheckPath(d.path + "/" + name)
	if err != nil {
		d.badNames = append(d.badNames, Problem{Path: printable(d.path + "/" + name), Err: err})
	}
	return err != nil
}

// ownsFile reports whether a file belongs to w.item, and not to another synchronised
// directory that is nested inside it.
func (w *walker) ownsFile(d *directory, name string) bool {
	owner, err := w.opts.Items.Match(d.path + "/" + name)
	return err == nil && owner.Key == w.item.Key
}

// checkFile brings a file's manifest entry up to date. It keeps the entry if the file's
// metadata is unchanged. Otherwise it takes the digest from the cache or queues the
// file for hashing. w.stat must hold the result of lstat for the file.
func (w *walker) checkFile(dir *sharedFD, d *directory, f *file) {
	link := w.stat.Mode&unix.S_IFMT == unix.S_IFLNK
	if f.link = link || w.mounted[f.name]; f.link {
		if err := w.statTarget(dir, d.path+"/"+f.name); err != nil {
			w.report(d, f, fmt.Errorf("following the link: %w", err))
			return
		}
	}
	switch w.stat.Mode & unix.S_IFMT {
	case unix.S_IFREG:
	case unix.S_IFDIR:
		w.forget(f) // links to directories are not followed
		return
	default:
		w.report(d, f, ErrNotRegular)
		return
	}
	s := stampOf(&w.stat)
	if f.entry != nil && f.settled && f.stamp == s {
		return
	}
	if digest, ok := w.recall(s); ok {
		w.setEntry(d, f, hashResult{stamp: s, settled: true, digest: digest}, w.item.Key)
		return
	}
	w.pool.add(dir, job{dir: d, file: f, link: link, key: w.item.Key})
}

// unreadable removes a file from the manifest and records the error, unless the file no
// longer exists.
func (w *walker) unreadable(d *directory, f *file, err error) {
	if errors.Is(err, unix.ENOENT) {
		w.forget(f)
		return
	}
	w.report(d, f, err)
}

// report removes a file from the manifest and records the error.
func (w *walker) report(d *directory, f *file, err error) {
	w.forget(f)
	w.out.Unreadable = append(w.out.Unreadable, Problem{Path: d.path + "/" + f.name, Err: err})
}

func (t *Tree) forget(f *file) {
	t.dirty = t.dirty || f.entry != nil
	f.entry, f.stamp, f.settled = nil, stamp{}, false
}

// knownNames holds the entries that a directory had at the previous scan. While the
// directory is listed again, each entry that is found is removed from here. The entries
// left at the end have been deleted from the disk.
type knownNames struct {
	files map[string]*file
	dirs  map[string]*directory
}

func newKnownNames(d *directory) knownNames {
	k := knownNames{make(map[string]*file, len(d.files)), make(map[string]*directory, len(d.dirs))}
	for i := range d.files {
		k.files[d.files[i].name] = &d.files[i]
	}
	for _, sub := range d.dirs {
		k.dirs[sub.name()] = sub
	}
	return k
}

// file removes the named file from k and returns it. If k doesn't have that name, it
// returns a new file value.
func (k knownNames) file(name string) file {
	if f := k.files[name]; f != nil {
		delete(k.files, name)
		return *f
	}
	return file{name: name}
}

// directory removes the subdirectory with this name from k and returns it. If k has no such
// subdirectory, it returns a new directory record.
func (k knownNames) directory(parent *directory, name string) *directory {
	if d := k.dirs[name]; d != nil {
		delete(k.dirs, name)
		return d
	}
	return &directory{path: parent.path + "/" + name}
}

// lost reports whether any file of the manifest has vanished since the previous listing.
func (k knownNames) lost() bool {
	for _, f := range k.files {
		if f.entry != nil {
			return true
		}
	}
	for _, d := range k.dirs {
		if d.clear() {
			return true
		}
	}
	return false
}
