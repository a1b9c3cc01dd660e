package selfrepair

import (
	"bytes"
	"path/filepath"

	"golang.org/x/sys/unix"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// StateFile is a daemon's file of counters, which is renewed every few seconds.
type StateFile struct {
	Dir  confine.Dir
	Name string

	written []byte
}

// Write replaces the file. If the text is unchanged, it only sets the file's time, by which
// monitoring tools tell that the daemon is alive.
func (f *StateFile) Write(text []byte) error {
	if bytes.Equal(text, f.written) {
		if err := unix.Lutimes(filepath.Join(f.Dir.Name(), f.Name), nil); err == nil {
			return nil
		}
	}
	if err := atomicfile.Write(f.Dir, f.Name, text, atomicfile.Options{Mode: 0o640}); err != nil {
		return err
	}
	f.written = text
	return nil
}
