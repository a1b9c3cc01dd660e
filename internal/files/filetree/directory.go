package filetree

import (
	"errors"
	"fmt"
	"slices"
	"sort"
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
	files map[string]*file      // by name
	dirs  map[string]*directory // by name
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
	// entry is the file's manifest entry, or nil if the file is not in the manifest.
	entry *manifest.Entry
}

// eachFile calls f for each file in the directory and its subdirectories.
func (d *directory) eachFile(f func(*file)) {
	for _, file := range d.files {
		f(file)
	}
	for _, sub := range d.dirs {
		sub.eachFile(f)
	}
}

// walker holds the state of a scan. Its field item is the synchronised directory that
// is being walked.
type walker struct {
	*Tree
	item   manifest.Item
	nested bool
	out    *Scan
	pool   *hashPool
	stat   unix.Stat_t
}

// openRoot opens the synchronised directory d.
func (w *walker) openRoot(d *directory) (fd int, err error) {
	return openat(int(w.dir.Fd()), d.path, openDirFlags&^unix.O_NOFOLLOW)
}

// walkRoot scans the synchronised directory w.item and its subdirectories.
func (w *walker) walkRoot(d *directory) {
	fd, err := w.openRoot(d)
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
		return
	}
	w.walk(fd, d, 0)
}

// dropDirectory forgets the contents of a directory that can't be read, and records the
// error as a problem unless the directory simply doesn't exist.
func (w *walker) dropDirectory(d *directory, err error) {
	w.clear(d)
	if !errors.Is(err, unix.ENOENT) {
		w.out.Directories = append(w.out.Directories, Problem{Path: d.path, Err: err})
		w.revisit[d.path] = true
	}
}

// clear empties d, and removes its files from the manifest.
func (w *walker) clear(d *directory) {
	for name := range d.files {
		w.dropFile(d, name)
	}
	for name := range d.dirs {
		w.dropSubdirectory(d, name)
	}
	d.stamp = stamp{}
}

func (w *walker) dropFile(d *directory, name string) {
	if f := d.files[name]; f != nil {
		w.forget(f)
		delete(d.files, name)
	}
}

func (w *walker) dropSubdirectory(d *directory, name string) {
	if sub := d.dirs[name]; sub != nil {
		w.clear(sub)
		delete(d.dirs, name)
	}
}

// walk scans an open directory and its subdirectories, and closes fd. It does nothing more once
// the context has ended.
func (w *walker) walk(fd int, d *directory, depth int) {
	dir := newSharedFD(fd)
	defer dir.release()
	if w.pool.ctx.Err() != nil {
		return
	}
	err := ErrTooDeep
	if depth <= maxDepth {
		err = w.checkEntries(dir, d, depth)
	}
	if err != nil {
		w.dropDirectory(d, err)
	}
}

// walkSubdirectory scans a subdirectory of d, which is at the given depth.
func (w *walker) walkSubdirectory(dir *sharedFD, d *directory, name string, depth int) {
	switch fd, err := openat(dir.fd, name, openDirFlags); {
	case err == nil:
		w.walk(fd, d.dirs[name], depth+1)
	case isErrno(err, unix.ENOENT, unix.ENOTDIR, unix.ELOOP): // deleted or replaced since the listing
		w.dropSubdirectory(d, name)
		w.retry(d, name)
	default:
		w.dropDirectory(d.dirs[name], err)
	}
}

// retry makes the next scan examine a name in d again.
func (w *walker) retry(d *directory, name string) {
	d.stamp, w.revisit[d.path+"/"+name] = stamp{}, true
}

// checkEntries checks the files and subdirectories of d. It lists the directory again if the
// names may have changed.
func (w *walker) checkEntries(dir *sharedFD, d *directory, depth int) error {
	now := time.Now()
	if err := unix.Fstat(dir.fd, &w.stat); err != nil {
		return err
	}
	if s := stampOf(&w.stat); d.stamp != s {
		d.stamp = stamp{}
		if !w.windows.coarse(s.dev, dir.fd) && w.windows.settled(s, now, dir.fd) {
			d.stamp = s
		}
		return w.list(dir, d, depth)
	}
	for name, f := range d.files {
		if err := fstatat(dir.fd, name, &w.stat, unix.AT_SYMLINK_NOFOLLOW); err != nil {
			w.retry(d, name)
			w.unreadable(d, f, err)
		} else {
			w.checkFile(dir, d, f)
		}
	}
	for name := range d.dirs {
		w.walkSubdirectory(dir, d, name, depth)
	}
	return nil
}

// list reads the names in the directory, drops the entries that are gone, and checks the others.
func (w *walker) list(dir *sharedFD, d *directory, depth int) error {
	names, err := readNames(dir.fd, w.dirents[:])
	if err != nil {
		return err
	}
	sort.Strings(names)
	for name := range d.files {
		if _, found := slices.BinarySearch(names, name); !found {
			w.dropFile(d, name)
		}
	}
	for name := range d.dirs {
		if _, found := slices.BinarySearch(names, name); !found {
			w.dropSubdirectory(d, name)
		}
	}
	for _, name := range names {
		w.checkName(dir, d, name, depth)
	}
	return nil
}

// checkName brings d's entry for a name up to date. The name may be that of a file, of a
// directory, which checkName then walks, or of nothing.
func (w *walker) checkName(dir *sharedFD, d *directory, name string, depth int) {
	isFile, isDir := w.classify(dir, d, name)
	if !isFile {
		w.dropFile(d, name)
	}
	if !isDir {
		w.dropSubdirectory(d, name)
	}
	switch {
	case isFile:
		if d.files[name] == nil {
			put(&d.files, name, &file{name: name})
		}
		w.checkFile(dir, d, d.files[name])
	case isDir:
		if d.dirs[name] == nil {
			put(&d.dirs, name, &directory{path: d.path + "/" + name})
		}
		w.walkSubdirectory(dir, d, name, depth)
	}
}

// put adds a value to a map that may be nil.
func put[V any](m *map[string]V, key string, value V) {
	if *m == nil {
		*m = map[string]V{}
	}
	(*m)[key] = value
}

// classify reports whether a name in d is a synchronised file or directory, and leaves the result
// of lstat in w.stat. It records a problem if lstat fails, or if the name is invalid in the cluster
// protocol.
func (w *walker) classify(dir *sharedFD, d *directory, name string) (isFile, isDir bool) {
	accepted := w.opts.Items.Accepts(w.item, name)
	if !w.item.Recursive && (!accepted || w.isSkipped(d.path+"/"+name)) {
		return false, false
	}
	err := fstatat(dir.fd, name, &w.stat, unix.AT_SYMLINK_NOFOLLOW)
	if err == nil {
		kind := w.stat.Mode & unix.S_IFMT
		isDir = kind == unix.S_IFDIR
		if isDir && !w.item.Recursive || !isDir && !accepted || kind == unix.S_IFLNK && manifest.IsEditorLock(name) {
			return false, false
		}
		err = manifest.CheckPath(d.path + "/" + name)
	}
	if err == nil {
		return !isDir && (!w.nested || w.ownsFile(d, name)), isDir
	}
	if !errors.Is(err, unix.ENOENT) {
		w.out.Unreadable = append(w.out.Unreadable, Problem{Path: printable(d.path + "/" + name), Err: err})
		w.retry(d, name)
	}
	return false, false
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
	if link || w.mounted[f.name] {
		w.revisit[d.path+"/"+f.name] = true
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
	w.pool.add(dir, job{dir: d, file: f, name: f.name, previous: f.entry, link: link, key: w.item.Key})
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
	w.revisit[d.path+"/"+f.name] = true
}

func (t *Tree) forget(f *file) {
	if f.entry != nil {
		t.edits[f.entry.Path] = nil
	}
	f.entry, f.stamp, f.settled = nil, stamp{}, false
}
