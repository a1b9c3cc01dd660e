package audit

import (
	"bytes"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// Each event waits for the analysis in a file of its own, which the node and local commands write
// alike (docs/internals/formats.md#waiting-audit-records).

// queueSuffix ends the names of these files, and has the version of their format.
const queueSuffix = ".v1"

// slot is the file of one event. It is locked while it is open, and its last whole line counts.
type slot struct {
	home confine.Dir
	name string
	file *os.File // nil before the first write

	isDurable bool // Log.finish syncs the file, because the API acknowledges the login or change
}

// write appends a line. It creates the file first if that is necessary.
func (s *slot) write(l line) error {
	if s.file == nil {
		if err := s.create(); err != nil {
			return err
		}
	}
	_, err := s.file.Write(append([]byte("\n"), l.encode()...)) // a full disk may have torn the line before
	return err
}

func (s *slot) create() (err error) {
	const flags = os.O_WRONLY | os.O_CREATE | os.O_EXCL
	s.name = fmt.Sprintf("%s/%019d-%.8s%s", layout.RecordsDir, time.Now().UnixNano(), rand.Text(), queueSuffix)
	s.file, err = s.home.OpenFile(s.name, flags, 0o640)
	if errors.Is(err, fs.ErrNotExist) {
		if err := atomicfile.MakeDirs(s.home, layout.RecordsDir, 0o770); err != nil {
			return err
		}
		s.file, err = s.home.OpenFile(s.name, flags, 0o640)
	}
	if err != nil {
		return err
	}
	return syscall.Flock(int(s.file.Fd()), syscall.LOCK_EX)
}

// sync makes the written file survive a power failure.
func (s *slot) sync() error {
	if err := s.file.Sync(); err != nil {
		return err
	}
	return syncQueue(s.home)
}

func syncQueue(home confine.Dir) error {
	dir, err := home.Open(layout.RecordsDir)
	if err != nil {
		return err
	}
	defer dir.Close()
	return dir.Sync()
}

// release leaves the event to Log.Deliver.
func (s *slot) release() {
	if s.file != nil {
		s.file.Close()
	}
}

// discard deletes the event.
func (s *slot) discard() {
	if s.file != nil {
		_ = s.home.Remove(s.name) // a file that stays becomes an event with an unknown outcome
		s.release()
	}
}

// encode returns the line with its line break.
func (l line) encode() []byte {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(l) // can't fail for these types
	return text.Bytes()
}

// lastLine returns the last whole line of a slot's content.
func lastLine(content []byte) (last line, found bool) {
	for text := range bytes.Lines(content) {
		var l line
		if json.Unmarshal(text, &l) == nil && l.Time != "" {
			last, found = l, true
		}
	}
	return last, found
}
