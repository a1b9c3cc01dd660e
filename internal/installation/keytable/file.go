package keytable

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
)

// File reads and writes client.keys, and remembers the file's state to notice other programs'
// changes. It isn't safe for concurrent use.
type File struct {
	Home   confine.Dir
	NoSync bool // don't sync edits to disk

	Missing bool // the file didn't exist at the last check
	Untidy  bool // the file differs from its Text as agent.CleanKeys describes

	seen         fs.FileInfo // the file after our last access; nil if it is missing or unknown
	unterminated bool
	wiped        bool // a line was wiped since the last call of Announce
}

// Modified reports whether another program has changed the file. A missing file doesn't count as
// modified, but sets f.Missing.
func (f *File) Modified() (bool, error) {
	info, err := f.Home.Stat(layout.Keys)
	if f.Missing = errors.Is(err, fs.ErrNotExist); f.Missing {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("stat %s: %w", layout.Keys, err)
	}
	return !filetree.Unchanged(f.seen, info), nil
}

// Forget makes the next check report the file as modified.
func (f *File) Forget() { f.seen = nil }

// IsKnown reports whether the file was as we left it at the last access.
func (f *File) IsKnown() bool { return f.seen != nil && !f.Missing }

// ModTime returns when the file was modified before the last access, or the zero time.
func (f *File) ModTime() time.Time {
	if f.seen == nil {
		return time.Time{}
	}
	return f.seen.ModTime()
}

// Bytes returns the content of the file, or nil if it doesn't exist.
func (f *File) Bytes() ([]byte, error) {
	data, _, err := f.read(nil)
	return data, err
}

// Load returns the content of the file as a Text. That is known itself if the file is missing or
// equal to it. If the file is unreadable, the error wraps agent.ErrKeysUnreadable.
func (f *File) Load(known *Text) (*Text, error) { return f.load(known, false) }

// load is like Load. If mayAppend is set and the file only has more lines than known, load appends
// them to known.
func (f *File) load(known *Text, mayAppend bool) (*Text, error) {
	data, isRest, err := f.read(known)
	f.Untidy = false
	switch more := (Edit{Append: data}); {
	case err != nil:
		return nil, err
	case f.Missing || isRest && len(data) == 0:
		return known, nil
	case isRest && mayAppend && known.Summary().Live > 0 && !known.Summary().Unterminated && bytes.IndexByte(data, 0) < 0 && known.Check(more) == nil:
		more.Append = bytes.Clone(data) // without the spare room
		known.Apply(more)
		return known, nil
	case isRest:
		known.View(func(first []byte, _ uint64) {
			data = append(append(make([]byte, 0, room(len(first)+len(data))), first...), data...)
		})
	}
	t, untidy, err := Parse(data)
	f.Untidy = untidy
	if err != nil {
		return nil, fmt.Errorf("%s, %w", layout.Keys, err)
	}
	return t, nil
}

// read returns the content of the file. If that begins with the bytes of known, which may be nil,
// read returns only the rest.
func (f *File) read(known *Text) (data []byte, isRest bool, err error) {
	f.Forget()
	file, info, err := home.OpenKeys(f.Home)
	if f.Missing = errors.Is(err, fs.ErrNotExist); f.Missing {
		return nil, false, nil
	}
	if err != nil {
		return nil, false, fmt.Errorf("read %s: %w", layout.Keys, err)
	}
	defer file.Close()
	from := 0
	if known != nil {
		known.View(func(first []byte, _ uint64) {
			if isRest = int64(len(first)) <= info.Size() && beginsWith(file, first); isRest {
				from, f.unterminated = len(first), known.c.isUnterminated()
			}
		})
	}
	// Read only up to the size in info. The next check finds what was appended since.
	size := int(info.Size()) - from
	data = make([]byte, size, room(size))
	n, err := file.ReadAt(data, int64(from))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, fmt.Errorf("read %s: %w", layout.Keys, err)
	}
	if n > 0 || !isRest {
		f.unterminated = n > 0 && data[n-1] != '\n'
	}
	f.seen = info
	return data[:n], isRest, nil
}

func beginsWith(file *os.File, prefix []byte) bool {
	block := make([]byte, min(len(prefix), 128<<10))
	for at := 0; at < len(prefix); at += len(block) {
		block = block[:min(len(block), len(prefix)-at)]
		if _, err := file.ReadAt(block, int64(at)); err != nil || !bytes.Equal(block, prefix[at:at+len(block)]) {
			return false
		}
	}
	return true
}
