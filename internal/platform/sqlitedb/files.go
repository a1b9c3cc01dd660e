package sqlitedb

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// The files of a database, as indices of a fileSet.
const (
	mainFile = iota
	walFile
	shmFile
)

// harm is what another program did to a file.
type harm string

const (
	unharmed    harm = ""
	deleted     harm = "deleted"
	replaced    harm = "replaced"    // the name leads to another file
	overwritten harm = "overwritten" // in place, so the open descriptors see it too
)

// fileState is a file as it was last seen. inode is 0 if there was none.
type fileState struct {
	path          string
	device, inode uint64
	size, mtime   int64
}

// stat returns the file's present state. After an error that doesn't prove its
// absence, such as a missing permission, it returns the old state.
func (f fileState) stat() fileState {
	var st unix.Stat_t
	switch err := unix.Stat(f.path, &st); {
	case err == nil:
		return fileState{f.path, uint64(st.Dev), st.Ino, st.Size, st.Mtim.Nano()} //nolint:unconvert // Dev differs by system
	case errors.Is(err, unix.ENOENT), errors.Is(err, unix.ENOTDIR):
		return fileState{path: f.path}
	}
	return f
}

func (f fileState) sameFile(g fileState) bool { return f.device == g.device && f.inode == g.inode }

// fileSet holds the files that the connections have open. With a rollback journal
// that is the main file alone.
type fileSet [3]fileState

func statFiles(path string) *fileSet {
	target := followLink(path)
	files := fileSet{{path: path}, {path: target + "-wal"}, {path: target + "-shm"}}
	for i := range files {
		files[i] = files[i].stat()
	}
	return &files
}

// followLink returns the target of path if it is a symbolic link, else path.
func followLink(path string) string {
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			return target
		}
	}
	return path
}

func (s *fileSet) hasLog() bool { return s[walFile].inode != 0 }

// harms compares the files with the disk; found is false if all are unharmed.
//
// With a write-ahead log, commits of other SQLite programs only add to the log.
// With a rollback journal they change the main file, so such a change is no harm.
func (s *fileSet) harms() (harms [3]harm, found bool) {
	for i, was := range s {
		if was.inode == 0 {
			continue
		}
		switch now := was.stat(); {
		case now.inode == 0:
			harms[i] = deleted
		case !now.sameFile(was):
			harms[i] = replaced
		case s.hasLog() && (now.size < was.size || i == mainFile && now != was):
			harms[i] = overwritten
		}
	}
	return harms, harms != [3]harm{}
}

// anyMoved reports whether a name no longer leads to the file that is open.
func anyMoved(harms [3]harm) bool {
	return slices.Contains(harms[:], deleted) || slices.Contains(harms[:], replaced)
}

// afterWrite returns the files as a write through c has left them. Changes that
// the write doesn't explain stay visible to harms.
func (s *fileSet) afterWrite(c *Conn, logPages int) *fileSet {
	if !s.hasLog() {
		return s
	}
	next := *s
	if now := s[mainFile].stat(); now != s[mainFile] && now.sameFile(s[mainFile]) && checkpointed(c, logPages) {
		next[mainFile] = now
	}
	if now := s[walFile].stat(); now.sameFile(s[walFile]) && now.size >= min(s[walFile].size, walKeepBytes) {
		next[walFile] = now
	}
	if next[walFile].size > s[walFile].size { // the index grows with the log only
		if now := s[shmFile].stat(); now.sameFile(s[shmFile]) && now.size > s[shmFile].size {
			next[shmFile] = now
		}
	}
	return &next
}

// checkpointed reports whether SQLite has copied pages of the present log into the
// main file, or has tried to, as it does once the log has logPages pages.
func checkpointed(c *Conn, logPages int) (yes bool) {
	err := SelectOnce(c, "PRAGMA wal_checkpoint(NOOP)", func(s *Stmt) error {
		yes = s.ColumnInt(1) >= logPages || s.ColumnInt(2) != 0
		return nil
	})
	return err == nil && yes
}

// Rename renames a closed database together with the files beside it.
func Rename(from, to string) error {
	for _, suffix := range []string{"-wal", "-shm", "-journal", ""} {
		if err := ignoreMissing(os.Rename(from+suffix, to+suffix)); err != nil {
			return err
		}
	}
	return nil
}

func ignoreMissing(err error) error {
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}
