package groups

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

const (
	// maxPath is the longest path of a file within its group, in bytes. Files with
	// longer paths are left out of merged.mg.
	maxPath = 200
	// maxFiles is the maximum number of files in one group.
	maxFiles = 100_000
	// settled is how long a file must have been unchanged before we rely on its metadata to
	// detect further changes. Two changes in quick succession could have the same
	// timestamp.
	settled = 2 * time.Second
)

var (
	errTooManyFiles = fmt.Errorf("more than %d files", maxFiles)
	errChanged      = errors.New("it changed while it was read")
)

// stamp is the metadata that shows whether a file has changed without reading it.
type stamp struct {
	size, modified, changed int64
	inode                   uint64
}

func stampOf(info fs.FileInfo) stamp {
	inode, changed := filetree.Identity(info)
	return stamp{info.Size(), info.ModTime().UnixNano(), changed, inode}
}

// file is one file of a group.
type file struct {
	name   string // path within the group
	stamp  stamp
	binary bool // true if the file is left out of merged.mg; see isBinary
	// settled is true if the file had been unmodified for long enough when we read it, so
	// that any later change will alter stamp. If settled is false, a later scan reads the
	// file again.
	settled bool

	// The remaining fields are set only for agent.conf: see vetConf.
	vetted bool // merged.mg gets the validated content in text, not the file on disk
	text   string
}

// tree lists the files of a group's directory in the order of merged.mg.
type tree struct {
	files  []file
	digest uint64 // hash of all entries in files
	held   bool   // agent.conf is broken or deleted, and agents don't get that change (see vetConf)
	frozen bool   // agent.conf is broken and has no last good version: keep merged.mg; a new one lacks agent.conf

	merged     bool      // the group's merged.mg existed at this scan
	writeAfter time.Time // after files were deleted, merged.mg isn't written until then (mustWait)
}

// find returns the index of the named file, or where it would be inserted.
func (t *tree) find(name string) (at int, found bool) {
	return slices.BinarySearchFunc(t.files, name, func(f file, name string) int { return comparePaths(f.name, name) })
}

// leavesOut reports whether the named file exists but is left out of merged.mg because
// it is binary.
func (t *tree) leavesOut(name string) bool {
	at, found := t.find(name)
	return found && t.files[at].binary
}

// seed is a Builder's random hash seed. Each Builder has its own seed, so hashes from
// different Builders can't be compared.
type seed struct{ maphash.Seed }

func (s seed) digest(words ...any) uint64 {
	var h maphash.Hash
	h.SetSeed(s.Seed)
	for _, w := range words {
		maphash.WriteComparable(&h, w)
	}
	return h.Sum64()
}

// walker reads the directory of one group.
type walker struct {
	shared    confine.Dir // etc/shared
	group     string
	root      *os.Root // the group's directory
	before    map[string]file
	settledBy time.Time // files last changed at or before this time get file.settled set
	tree      *tree
}

// readTree lists a group's directory. The argument "before" is the previous listing, or
// nil; files that haven't changed since then aren't read again.
func readTree(shared confine.Dir, group string, before *tree, until time.Time) (*tree, error) {
	root, err := shared.OpenRoot(group)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	w := walker{shared: shared, group: group, root: root, settledBy: until, tree: &tree{}}
	if before != nil {
		w.before = make(map[string]file, len(before.files))
		for _, f := range before.files {
			w.before[f.name] = f
		}
		w.tree.files = make([]file, 0, len(before.files))
	}
	if err := w.directory("."); err != nil {
		return nil, err
	}
	return w.tree, nil
}

// isMergeable reports whether a file or directory of this name belongs in merged.mg.
func isMergeable(name string) bool {
	return !strings.HasPrefix(name, ".") && !strings.HasPrefix(name, layout.MergedName)
}

func (w *walker) directory(dir string) error {
	entries, err := readDir(w.root, dir)
	if err != nil {
		return err
	}
	for _, e := range entries {
		name := path.Join(dir, e.Name())
		if !isMergeable(e.Name()) || name == ephemeralFile || len(name) > maxPath {
			continue
		}
		if e.IsDir() {
			err = w.directory(name)
		} else if e.Type().IsRegular() || e.Type() == fs.ModeSymlink {
			err = w.file(name, e.Type() == fs.ModeSymlink)
		}
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // skip files that were deleted meanwhile
			return err
		}
	}
	return nil
}

// file adds one file to the tree. A link is included only if it points to a regular file. A
// dangling agent.conf link is an error, so that agents don't lose their configuration when
// a disk isn't mounted.
func (w *walker) file(name string, link bool) error {
	var info fs.FileInfo
	var err error
	if link {
		if info, err = w.shared.Stat(path.Join(w.group, name)); errors.Is(err, confine.ErrBrokenLink) && name == agentConf {
			return err
		} else if err != nil {
			return nil //nolint:nilerr // skip the broken link; the scan of the synchronised files logs it
		}
	} else if info, err = w.root.Lstat(name); err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return nil
	}
	if len(w.tree.files) >= maxFiles {
		return errTooManyFiles
	}
	f := fileOf(name, info, w.settledBy)
	if old, ok := w.before[name]; ok && f.same(old) {
		f = old
	} else if f.binary, err = isBinary(w.shared, path.Join(w.group, name)); err != nil {
		return err
	}
	w.tree.files = append(w.tree.files, f)
	return nil
}

func fileOf(name string, info fs.FileInfo, until time.Time) file {
	f := file{name: name, stamp: stampOf(info)}
	f.settled = cmp.Or(f.stamp.changed, f.stamp.modified) <= until.UnixNano() // prefer ctime: a copied mtime can be in the future
	return f
}

// same reports whether f is unchanged since old was read.
func (f *file) same(old file) bool { return f.stamp == old.stamp && f.settled == old.settled }

// binaryWindow is the size in bytes of the pieces in which Wazuh reads a long line.
const binaryWindow = 64 << 10

// isBinary reports whether Wazuh would leave a file out of merged.mg because a line
// contains a NUL byte. Wazuh reads long lines in pieces and checks only a piece that
// ends with a line feed. So a NUL byte doesn't count in the earlier pieces of a long
// line, or in a last line without a line feed.
func isBinary(root confine.Dir, name string) (bool, error) {
	f, info, err := openfile.Regular(root.OpenFile, name)
	if err != nil {
		return false, err
	}
	defer f.Close()
	lines := bufio.NewReaderSize(f, int(min(info.Size()+1, binaryWindow)))
	for {
		piece, err := lines.ReadSlice('\n')
		switch {
		case errors.Is(err, bufio.ErrBufferFull):
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		case bytes.IndexByte(piece, 0) >= 0:
			return true, nil
		}
	}
}
