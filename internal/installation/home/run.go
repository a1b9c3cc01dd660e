package home

import (
	"errors"
	"fmt"
	"io/fs"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// ErrInUse is returned (inside a *InUseError) when another process runs a node
// in the home.
var ErrInUse = errors.New("home is in use")

// InUseError says who runs a node in a home.
type InUseError struct {
	Home string
	PID  int    // 0 when not known
	As   string // the program as which it was started, as StartedAs gives it
}

// Error names the home and the process.
func (e *InUseError) Error() string {
	if e.PID > 0 {
		return fmt.Sprintf("%s is in use by process %d", e.Home, e.PID)
	}
	return e.Home + " is in use by another process"
}

// Unwrap gives ErrInUse.
func (e *InUseError) Unwrap() error { return ErrInUse }

// CleanQueue empties the working directory of a home, where a crash can have
// left anything, and removes what writings of package atomicfile that were cut
// off left beside the node's own files. The socket of local programs stays. A
// missing directory is made. The caller holds the home's lock.
func CleanQueue(dir string) error {
	root, err := confine.Open(dir)
	if err != nil {
		return fmt.Errorf("clean %s: %w", QueueDir, err)
	}
	defer root.Close()
	if _, err := makeDirectories(root, leadingTo(QueueDir)); err != nil {
		return err
	}
	queue, err := root.OpenRoot(QueueDir)
	if err != nil {
		return fmt.Errorf("clean %s: %w", QueueDir, err)
	}
	defer queue.Close()
	entries, err := fs.ReadDir(queue.FS(), ".")
	if err != nil {
		return fmt.Errorf("clean %s: %w", QueueDir, err)
	}
	var failed []error
	for _, e := range entries {
		if e.Name() == Socket && e.Type() == fs.ModeSocket {
			continue // whoever listens there next looks whether somebody still does
		}
		if err := queue.RemoveAll(e.Name()); err != nil {
			failed = append(failed, fmt.Errorf("clean %s: %w", QueueDir, err))
		}
	}
	for _, d := range []string{stateDir, RunDir} {
		failed = append(failed, cleanTemporary(root, d))
	}
	return errors.Join(failed...)
}

// cleanTemporary removes the temporary files of one directory, which need not
// be there.
func cleanTemporary(root confine.Dir, dir string) error {
	entries, err := fs.ReadDir(root.FS(), dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("clean %s: %w", dir, err)
	}
	var failed []error
	for _, e := range entries {
		if !e.Type().IsRegular() || !atomicfile.IsTemporary(e.Name()) {
			continue
		}
		if err := root.Remove(dir + "/" + e.Name()); err != nil {
			failed = append(failed, fmt.Errorf("clean %s: %w", dir, err))
		}
	}
	return errors.Join(failed...)
}
