package home

import (
	"errors"
	"fmt"
	"io/fs"
	"syscall"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// ErrInUse is the error that every *InUseError wraps.
var ErrInUse = errors.New("home is in use")

// InUseError is returned when another process is already running a node in the
// installation directory.
type InUseError struct {
	Home string
	PID  int    // 0 when not known
	As   string // the program name, as StartedAs returns it
}

// Error names the directory and the process.
func (e *InUseError) Error() string {
	if e.PID > 0 {
		return fmt.Sprintf("%s is in use by process %d", e.Home, e.PID)
	}
	return e.Home + " is in use by another process"
}

// Unwrap returns ErrInUse.
func (e *InUseError) Unwrap() error { return ErrInUse }

// CleanQueue removes what a crash may have left: everything in queue/cluster except the
// local socket, and the temporary files of package atomicfile in the node's own directories.
// It creates queue/cluster if that is missing. The caller must hold the lock on dir;
// see Lock.
func CleanQueue(dir string) error {
	root, err := Open(dir)
	if err != nil {
		return fmt.Errorf("clean %s: %w", layout.ClusterDir, err)
	}
	defer root.Close()
	if _, err := makeDirectories(root, leadingTo(layout.ClusterDir)); err != nil {
		return err
	}
	queue, err := root.OpenRoot(layout.ClusterDir)
	if err != nil {
		return fmt.Errorf("clean %s: %w", layout.ClusterDir, err)
	}
	defer queue.Close()
	entries, err := fs.ReadDir(queue.FS(), ".")
	if err != nil {
		return fmt.Errorf("clean %s: %w", layout.ClusterDir, err)
	}
	var failed []error
	for _, e := range entries {
		if e.Name() == Socket && e.Type() == fs.ModeSocket {
			continue // keep the socket: a stale one is replaced when the node starts listening
		}
		if err := queue.RemoveAll(e.Name()); err != nil && !errors.Is(err, syscall.EBUSY) { // a mount point stays, emptied
			failed = append(failed, fmt.Errorf("clean %s: %w", layout.ClusterDir, err))
		}
	}
	for _, d := range ownDirectories {
		cleanTemporary(root, d)
	}
	return errors.Join(failed...)
}

// ownDirectories lists the trees that are written only under the home's lock.
var ownDirectories = []string{
	layout.DatabaseDir, layout.RunDir, layout.FirstSeenDir, "stats",
	layout.DatabaseBackupDir, layout.GroupBackupDir, layout.UndoneDir,
}

// cleanTemporary removes the temporary files below dir. It ignores errors, because a leftover
// only wastes space, and mustn't keep a node from starting.
func cleanTemporary(root confine.Dir, dir string) {
	entries, _ := fs.ReadDir(root.FS(), dir)
	for _, e := range entries {
		name := dir + "/" + e.Name()
		switch {
		case e.IsDir():
			cleanTemporary(root, name)
		case e.Type().IsRegular() && atomicfile.IsTemporary(e.Name()):
			_ = root.Remove(name)
		}
	}
}
