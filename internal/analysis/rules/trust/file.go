package trust

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/textfile"
)

// File follows the list in a home. It is safe for concurrent use.
type File struct {
	home string

	mu    sync.Mutex
	info  fs.FileInfo // of the file from which list was read; nil if that is missing or unreadable
	list  *List       // nil while no list is known
	state lastGood    // describes list

	isFallback bool     // the file is unreadable, and list is the last good one
	saved      lastGood // what Save has last written
}

// NewFile returns the File of a home.
func NewFile(home string) *File { return &File{home: home} }

// List returns the present list, at the cost of one stat call unless the file has changed. A missing
// file is an empty list. If an edit has emptied the file or added invalid lines, the entries that
// it has removed stay in the list until the file is repaired.
//
// With an error, List returns the last good list, which Save keeps across restarts, or nil if there is none.
func (f *File) List() (*List, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	err := f.refresh()
	return f.list, err
}

func (f *File) refresh() error {
	err := f.read()
	if err != nil && !f.isFallback {
		f.info = nil
		if last, ok := f.lastGood(); ok {
			f.use(last)
		}
	}
	f.isFallback = err != nil && f.list != nil
	return err
}

func (f *File) read() error {
	path := filepath.Join(f.home, layout.TrustedList)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) && !isLink(path):
		f.info = nil
		f.use(lastGood{Text: header})
		return nil
	case err != nil:
		return err
	case f.info != nil && isUnchanged(f.info, info):
		return nil
	}
	if err := CheckFile(info); err != nil {
		return err
	}
	content, err := os.ReadFile(path)
	if err != nil {
		return err
	}

	next := lastGood{Text: Text(content)}
	if list := Parse(next.Text); len(list.Mistakes) > 0 || isBlank(next.Text) {
		last, _ := f.lastGood()
		next.Kept = last.keptAfter(list, isBlank(next.Text))
	}
	f.info = info
	f.use(next)
	return nil
}

func (f *File) use(state lastGood) {
	if f.list == nil || !f.state.equals(state) {
		f.state = state
		f.list = state.list()
	}
}

func isLink(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Mode()&fs.ModeSymlink != 0
}

func isBlank(text string) bool { return strings.TrimSpace(text) == "" }

func isUnchanged(before, now fs.FileInfo) bool {
	return os.SameFile(before, now) && before.Size() == now.Size() && before.ModTime().Equal(now.ModTime())
}

// CheckFile returns an error if the list's file isn't a regular file, or is too large to read.
func CheckFile(info fs.FileInfo) error {
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s isn't a regular file", layout.TrustedList)
	}
	return CheckSize(info.Size())
}

// CheckSize returns an error if a list of this size is too large to read.
func CheckSize(size int64) error {
	if size > MaxBytes {
		return fmt.Errorf("%s is larger than %d KiB", layout.TrustedList, MaxBytes>>10)
	}
	return nil
}

// Text returns the content of a list's file as UTF-8, whichever editor has saved it.
func Text(content []byte) string {
	text, _, _ := textfile.Decode(content) // a damaged file counts with its readable part
	return textfile.UnixLines(text)
}
