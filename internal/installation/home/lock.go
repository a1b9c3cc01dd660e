//go:build unix

package home

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/openfile"
)

// DirLock is an exclusive lock on an installation directory. It lasts until Release is
// called or the process ends.
type DirLock struct {
	file         *os.File
	dir, program string
}

// Lock locks the installation directory dir, so that only one node runs in it. It
// returns an *InUseError if another process has the lock. The lock file is never
// deleted; it records the process that last held the lock.
func Lock(dir string) (*DirLock, error) { return LockAs(dir, "") }

// LockAs is like Lock, and records the program name under which the node was started;
// see StartedAs. An empty name means testudo.
func LockAs(dir, program string) (*DirLock, error) { return lockFor(dir, os.Getpid(), program) }

// Reserve locks an installation directory on behalf of a command that isn't a node, so
// that no node starts meanwhile. It records pid 0 in the lock file, and preserves the
// program name that StartedAs returns.
func Reserve(dir string) (*DirLock, error) { return lockFor(dir, 0, StartedAs(dir)) }

// lockFor locks an installation directory, and writes the node's pid and program name
// into the lock file.
func lockFor(dir string, node int, program string) (*DirLock, error) {
	root, err := Open(dir)
	if err != nil {
		return nil, fmt.Errorf("lock home: %w", err)
	}
	defer root.Close()
	if _, err := makeDirectories(root, leadingTo(layout.RunDir)); err != nil {
		return nil, err
	}
	file, err := ForNode(root).OpenFile(layout.Lock, os.O_RDWR|os.O_CREATE, 0o640)
	if err != nil {
		return nil, fmt.Errorf("lock home: %w", err)
	}
	if err := lock(file); err != nil {
		pid, as := holder(file)
		file.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, &InUseError{Home: dir, PID: pid, As: as}
		}
		return nil, fmt.Errorf("lock home: %w", err)
	}
	if err := writeHolder(file, node, program); err != nil {
		file.Close()
		return nil, fmt.Errorf("lock home: %w", err)
	}
	return &DirLock{file, dir, program}, nil
}

func lock(file *os.File) error {
	for {
		err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err != unix.EINTR {
			return err
		}
	}
}

// StartedAs returns the program name under which a node was last started in the
// installation directory dir. It returns "" if that name was "testudo" or is unknown.
func StartedAs(dir string) string {
	file, err := os.Open(filepath.Join(dir, layout.Lock))
	if err != nil {
		return ""
	}
	defer file.Close()
	_, as := holder(file)
	return as
}

// WasReserved reports whether the lock on an installation directory was last taken with
// Reserve.
func WasReserved(dir string) bool {
	text, _ := os.ReadFile(filepath.Join(dir, layout.Lock))
	return strings.HasPrefix(string(text), "0")
}

// LockHolder reports whether a node holds the lock on an installation directory, and
// returns its pid if that is known. It writes nothing.
func LockHolder(dir string) (pid int, isHeld bool) {
	file, err := os.Open(filepath.Join(dir, layout.Lock))
	if err != nil {
		return 0, false
	}
	defer file.Close()
	if WasReserved(dir) || !errors.Is(lock(file), unix.EWOULDBLOCK) {
		return 0, false
	}
	pid, _ = holder(file)
	return pid, true
}

// LockOwner returns the pid of the process that has locked an installation directory, or 0. It
// reads /proc/locks: the node's account can write any pid into the lock file, and trying to take
// the lock could make a starting node fail.
func LockOwner(dir string) (int, error) {
	path := filepath.Join(dir, layout.Lock)
	var file unix.Stat_t
	var locks []byte
	err := unix.Stat(path, &file)
	if err == nil {
		locks, err = os.ReadFile("/proc/locks")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return 0, nil
	} else if err != nil {
		return 0, fmt.Errorf("find the holder of %s: %w", path, err)
	}
	for line := range strings.Lines(string(locks)) {
		var number, pid int
		var major, minor uint32
		var inode uint64
		_, err := fmt.Sscanf(line, "%d: FLOCK ADVISORY WRITE %d %x:%x:%d", &number, &pid, &major, &minor, &inode)
		if err != nil || inode != file.Ino {
			continue
		}
		// On btrfs and overlayfs, stat and /proc/locks report different device numbers,
		// so also accept a process that has the file open.
		if unix.Mkdev(major, minor) == uint64(file.Dev) || hasOpen(pid, &file) { //nolint:unconvert // the type differs between systems
			return pid, nil
		}
	}
	return 0, nil
}

// hasOpen reports whether a process has a file open. It returns false if this user may
// not inspect the process.
func hasOpen(pid int, file *unix.Stat_t) bool {
	descriptors, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid)) // ignore the error: the pattern is always valid
	for _, name := range descriptors {
		var open unix.Stat_t
		if unix.Stat(name, &open) == nil && open.Dev == file.Dev && open.Ino == file.Ino {
			return true
		}
	}
	return false
}

// ReadConfig loads the configuration in the same way as a node that was started under
// the given program name; see StartedAs. If that name is "wazuh-clusterd", all services
// default to external.
func ReadConfig(dir, as string) (*config.Config, []config.Problem) {
	o := config.LoadOptions{Home: dir}
	if as == Daemon {
		o.External, o.AsClusterd = config.MainServices(), true
	}
	return config.Load(o)
}

// holder reads the pid and the program name from the lock file. pid is 0 if unknown.
func holder(file *os.File) (pid int, as string) {
	text, err := io.ReadAll(io.LimitReader(file, 64))
	if err != nil {
		return 0, ""
	}
	number, as, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	if pid, err = strconv.Atoi(number); err != nil {
		return 0, ""
	}
	return pid, as
}

// writeHolder writes the pid and the program name into the lock file.
func writeHolder(file *os.File, pid int, as string) error {
	if err := file.Truncate(0); err != nil {
		return err
	}
	_, err := file.WriteAt([]byte(strings.TrimSpace(strconv.Itoa(pid)+" "+as)+"\n"), 0)
	return err
}

// Renew takes the lock again if the lock file was deleted or replaced.
func (h *DirLock) Renew() error {
	if openfile.HasName(h.file, filepath.Join(h.dir, layout.Lock)) {
		return nil
	}
	renewed, err := LockAs(h.dir, h.program)
	if err != nil {
		return err
	}
	h.file.Close()
	h.file = renewed.file
	return nil
}

// Release releases the lock.
func (h *DirLock) Release() error {
	if err := h.file.Close(); err != nil {
		return fmt.Errorf("unlock home: %w", err)
	}
	return nil
}
