package poll

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
)

// maxLine is the size of a Tail's buffer. A line, including its newline, must fit in
// it.
const maxLine = 1 << 20

// Tail reads the lines that are appended to a file. If the file is replaced, as when a
// node rotates its alerts at midnight, Tail continues with the new file. It never
// returns an incomplete line, because a node may remove such a line after a crash.
type Tail struct {
	path   string
	file   *os.File // nil until the file exists
	offset int64    // end of the last line that was returned
	buffer []byte
}

// OpenTail returns a Tail that starts at the current end of a file. The file need not
// exist yet.
func OpenTail(path string) (*Tail, error) {
	t := &Tail{path: path, buffer: make([]byte, maxLine)}
	err := t.open()
	if t.file != nil {
		t.offset, err = t.file.Seek(0, io.SeekEnd)
	}
	if err != nil {
		t.Close()
		return nil, err
	}
	return t, nil
}

func (t *Tail) open() (err error) {
	t.offset = 0
	if t.file, err = os.Open(t.path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// Next returns up to 1 MiB of new complete lines, or nothing if there are none. The
// result is valid until the next call. A line longer than 1 MiB is an error.
func (t *Tail) Next() ([]byte, error) {
	for {
		if t.file == nil {
			err := t.open()
			if t.file == nil {
				return nil, err
			}
		}
		lines, err := t.read()
		if len(lines) > 0 || err != nil || !t.isReplaced() {
			return lines, err
		}
		lines, err = t.read() // the file may have grown just before it was replaced
		if len(lines) > 0 || err != nil {
			return lines, err
		}
		t.Close()
	}
}

// read is Next for the open file.
func (t *Tail) read() ([]byte, error) {
	n, err := t.file.ReadAt(t.buffer, t.offset)
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if end := bytes.LastIndexByte(t.buffer[:n], '\n') + 1; end > 0 {
		t.offset += int64(end)
		return t.buffer[:end], nil
	}
	if n == len(t.buffer) {
		return nil, fmt.Errorf("a line of %s has more than %d bytes", t.path, n)
	}
	return nil, nil
}

// Drain calls take for each new complete line, including its newline.
func (t *Tail) Drain(take func(line []byte)) error {
	for {
		lines, err := t.Next()
		if len(lines) == 0 {
			return err
		}
		for line := range bytes.Lines(lines) {
			take(line)
		}
	}
}

// isReplaced reports whether the path now names another file.
func (t *Tail) isReplaced() bool {
	open, err := t.file.Stat()
	if err != nil {
		return false
	}
	current, err := os.Stat(t.path)
	return err == nil && !os.SameFile(open, current)
}

// Close closes the file.
func (t *Tail) Close() {
	if t.file != nil {
		_ = t.file.Close() // ignore the error: the file was only read
		t.file = nil
	}
}
