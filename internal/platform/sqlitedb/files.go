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

// tampering describes what another program did to a file.
type tampering string

const (
	intact      tampering = ""
	deleted     tampering = "deleted"
	replaced    tampering = "replaced"    // the path now names a different file
	overwritten tampering = "overwritten" // changed in place, so our open connections see the change too
)

// fileState is the last known metadata of a file. inode is 0 if the file didn't exist.
type fileState struct {
	path          string
	device, inode uint64
	size, mtime   int64
}

// stat returns the file's current state. After an error that doesn't prove the file is
// missing, such as a permission error, it returns f unchanged.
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

// fileSet records the expected state of the files that the connections have open: the
// main, -wal and -shm files. In rollback journal mode, only the main file is open.
type fileSet struct {
	states   [3]fileState
	position logPosition

	// index is the open -shm file, or nil. Close it only after the database
	// connections, because closing any descriptor of a file drops all of the process's
	// POSIX locks on it.
	index *os.File
}

func statFiles(path string) *fileSet {
	target := FollowLink(path)
	var s fileSet
	for i, name := range []string{path, target + "-wal", target + "-shm"} {
		s.states[i] = fileState{path: name}.stat()
	}
	return &s
}

func (s *fileSet) close() {
	if s.hasLog() {
		_ = s.index.Close() // ignore the error: the file was opened read-only
	}
}

// FollowLink returns the target of path if it is a symbolic link, else path.
func FollowLink(path string) string {
	if info, err := os.Lstat(path); err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if target, err := filepath.EvalSymlinks(path); err == nil {
			return target
		}
	}
	return path
}

func (s *fileSet) hasLog() bool { return s.index != nil }

// detectTampering compares the recorded states with the files on disk. found is false
// if all files are intact.
//
// Other SQLite programs may legitimately write to the database:
//   - In WAL mode, their commits only append to the log, which isn't reported. Their
//     checkpoints change the main file, and are reported as tampering until
//     [fileSet.advance] has recorded them.
//   - In rollback journal mode, every commit changes the main file, so only deleted and
//     replaced files are reported.
//
// In WAL mode, touch counts as overwriting. The rebuild then loses nothing that this process has written.
func (s *fileSet) detectTampering() (changes [3]tampering, found bool) {
	for i, was := range s.states {
		if was.inode == 0 {
			continue
		}
		switch now := was.stat(); {
		case now.inode == 0:
			changes[i] = deleted
		case !now.sameFile(was):
			changes[i] = replaced
		case s.hasLog() && (now.size < was.size || i == mainFile && now != was):
			changes[i] = overwritten
		}
	}
	if s.hasLog() && changes[walFile] == intact && s.readPosition().rewoundSince(s.position) {
		changes[walFile] = overwritten
	}
	return changes, changes != [3]tampering{}
}

// anyMoved reports whether any file was deleted or replaced.
func anyMoved(changes [3]tampering) bool {
	return slices.Contains(changes[:], deleted) || slices.Contains(changes[:], replaced)
}

// afterWrite returns the file states to expect after a write that this process has just
// made.
func (s *fileSet) afterWrite(logPages int) *fileSet {
	if !s.hasLog() {
		return s
	}
	now := s.readPosition()
	// SQLite changes the write-ahead log's salt when it restarts the log from the
	// beginning. Treat any change as a restart, not only the usual increment: our write
	// may have picked a random salt if it had to wait for another program's checkpoint.
	restarted := now.salt != s.position.salt
	// Also assume a checkpoint if the log has reached logPages, because SQLite then
	// starts one. A checkpoint that fails halfway changes the main file but leaves no
	// trace in the -shm file.
	checkpointed := restarted || now.checkpointedSince(s.position) || int(now.frames) >= logPages
	return s.advance(now, restarted, checkpointed)
}

// advance returns the file states to expect once the write-ahead log has reached a
// later position. It accepts only those changes on disk that new commits, a log restart
// or a checkpoint explain, so that detectTampering still reports any others.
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
	if next.states[walFile].size > s.states[walFile].size { // accept growth of the -shm file only if the log has grown too
		accept(shmFile, s.states[shmFile].size)
	}
	return &next
}

// Rename renames a closed database along with its -wal, -shm and -journal files.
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
