package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

// File follows the list in a home. It is safe for concurrent use.
type File struct {
	path string

	mu   sync.Mutex
	info fs.FileInfo // of the file from which list was read
	list *List
}

// NewFile returns the File of a home.
func NewFile(home string) *File { return &File{path: filepath.Join(home, layout.TrustedList)} }

// List returns the present list, at the cost of one stat call unless the file has changed. A missing
// file is an empty list. With an error, it returns the last list that it could read, or nil.
func (f *File) List() (*List, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	info, err := os.Stat(f.path)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		f.info, f.list = nil, Parse("")
		return f.list, nil
	case err != nil:
		return f.list, err
	case f.info != nil && isUnchanged(f.info, info):
		return f.list, nil
	}
	if err := CheckFile(info); err != nil {
		return f.list, err
	}
	content, err := os.ReadFile(f.path)
	if err != nil {
		return f.list, err
	}
	f.info, f.list = info, Parse(Text(content))
	return f.list, nil
}

func isUnchanged(before, now fs.FileInfo) bool {
	return os.SameFile(before, now) && before.Size() == now.Size() && before.ModTime().Equal(now.ModTime())
}

// CheckFile returns an error if the list's file isn't a regular file, or is too large to read.
func CheckFile(info fs.FileInfo) error {
	if !info.Mode().IsRegular() || info.Size() > MaxBytes {
		return fmt.Errorf("%s isn't a regular file of at most %d KiB", layout.TrustedList, MaxBytes>>10)
	}
	return nil
}

// Text returns the content of a list's file as UTF-8, whichever editor has saved it.
func Text(content []byte) string {
	text, _, _ := textfile.Decode(content) // a damaged file counts with its readable part
	return textfile.UnixLines(text)
}
