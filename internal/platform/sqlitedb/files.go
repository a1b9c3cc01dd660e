package sqlitedb

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"golang.org/x/sys/unix"
)

// The files of a database, as indices of fileSet.states.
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
type fileSet struct {
	states   [3]fileState
	position logPosition

	// index is the -shm file, or nil. Close it only after the connections, since that
	// drops their POSIX locks.
	index *os.File
}

func statFiles(path string) *fileSet {
	target := followLink(path)
	var s fileSet
	for i, name := range []string{path, target + "-wal", target + "-shm"} {
		s.states[i] = fileState{path: name}.stat()
	}
	return &s
}

func (s *fileSet) close() {
	if s.hasLog() {
		_ = s.index.Close() // it was only read
	}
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

func (s *fileSet) hasLog() bool { return s.index != nil }

// harms compares the files with the disk; found is false if all are unharmed.
//
// With a write-ahead log, commits of other SQLite programs only add to the log.
// Their checkpoints look like harm until advance has recorded them.
// With a rollback journal they change the main file, so such a change is no harm.
func (s *fileSet) harms() (harms [3]harm, found bool) {
	for i, was := range s.states {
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
	if s.hasLog() && harms[walFile] == unharmed && s.readPosition().rewoundSince(s.position) {
		harms[walFile] = overwritten
	}
	return harms, harms != [3]harm{}
}

// anyMoved reports whether a name no longer leads to the file that is open.
func anyMoved(harms [3]harm) bool {
	return slices.Contains(harms[:], deleted) || slices.Contains(harms[:], replaced)
}

// afterWrite returns the set as a write of ours has left it.
func (s *fileSet) afterWrite(logPages int) *fileSet {
	if !s.hasLog() {
		return s
	}
	now := s.readPosition()
	// The write may have waited for another program's checkpoint and then drawn a random salt.
	restarted := now.salt != s.position.salt
	// A full log starts a checkpoint, which leaves no trace in the index if it fails half-way.
	checkpointed := restarted || now.checkpointedSince(s.position) || int(now.frames) >= logPages
	return s.advance(now, restarted, checkpointed)
}

// advance returns the set at a later position, with the changes that a restart of the
// log or a checkpoint explains. Other changes stay visible to harms.
func (s *fileSet) advance(to logPosition, restarted, checkpointed bool) *fileSet {
	if to.rewoundSince(s.position) {
		return s
	}
	next := *s
	next.position = to
	accept := func(i int, minSize int64) {
		if now := s.states[i].stat(); now.sameFile(s.states[i]) && now.size >= minSize {
			next.states[i] = now
		}
	}
	if checkpointed {
		accept(mainFile, minPageBytes)
	}
	if restarted {
		accept(walFile, 0)
	} else {
		accept(walFile, min(s.states[walFile].size, walKeepBytes))
	}
	if next.states[walFile].size > s.states[walFile].size { // the index grows with the log only
		accept(shmFile, s.states[shmFile].size)
	}
	return &next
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
