package keystore

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"strings"
	"syscall"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

const (
	maxFile = home.MaxKeysSize
	newMode = 0o640 // permissions of new files
)

var (
	// errMoved means that client.keys was replaced during a write, so the write went to
	// a file that is no longer in use.
	errMoved = errors.New("client.keys was replaced during the write")
)

// keysFile reads and writes client.keys. A Store changes the file only while it holds
// the lock at lockPath.
type keysFile struct {
	root confine.Dir
	o    Options

	seen         fs.FileInfo // file info after our last access; nil if the file is missing or unknown
	missing      bool        // the file didn't exist at the last check
	unterminated bool        // the last line has no newline
	end          *os.File    // handle for appending to the file that k.seen describes; opened on first use
}

// modified reports whether another program has changed the file. A missing file doesn't
// count as modified but sets k.missing.
func (k *keysFile) modified() (bool, error) {
	info, err := k.root.Stat(layout.Keys)
	if errors.Is(err, fs.ErrNotExist) {
		k.missing = true
		return false, nil
	}
	if err != nil {
		return false, err
	}
	k.missing = false
	return !filetree.Unchanged(k.seen, info), nil
}

// read returns the content of the file, or "" if it doesn't exist.
func (k *keysFile) read() (string, error) {
	k.forget()
	f, info, err := home.OpenKeys(k.root)
	if errors.Is(err, fs.ErrNotExist) {
		k.missing = true
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer f.Close()
	var b strings.Builder
	b.Grow(int(info.Size()))
	// Read only up to the size in info. Any further bytes were appended since, and the
	// next check for changes will find them.
	if _, err := io.Copy(&b, io.LimitReader(f, info.Size())); err != nil {
		return "", err
	}
	text := b.String()
	k.missing, k.seen = false, info
	k.unterminated = text != "" && !strings.HasSuffix(text, "\n")
	return text, nil
}

// forget drops the cached state, so the next check treats the file as modified.
func (k *keysFile) forget() {
	if k.end != nil {
		k.end.Close()
	}
	k.end, k.seen = nil, nil
}

// openEnd opens the file for appending. It returns errMoved if the file has been
// replaced.
func (k *keysFile) openEnd() error {
	if k.end != nil {
		return nil
	}
	f, err := k.root.OpenFile(layout.Keys, os.O_WRONLY|os.O_APPEND|syscall.O_NONBLOCK, 0)
	if err != nil {
		return err
	}
	info, err := f.Stat()
	if err == nil && !os.SameFile(info, k.seen) {
		err = errMoved
	}
	if err != nil {
		f.Close()
		return err
	}
	k.end = f
	return nil
}

// append appends complete lines to the file. If it fails, it removes the lines again.
// If it can't do that, the next check for changes reports the file as modified.
func (k *keysFile) append(lines []byte) error {
	if k.unterminated {
		lines = append([]byte{'\n'}, lines...)
	}
	before := k.seen.Size()
	if before+int64(len(lines)) > maxFile {
		return home.ErrKeysTooLarge
	}
	if err := k.openEnd(); err != nil {
		k.forget()
		return err
	}
	n, err := k.end.Write(lines)
	if err == nil && !k.o.NoSync {
		err = dataSync(k.end)
	}
	if err != nil {
		if cutErr := k.truncate(before, before+int64(n)); cutErr != nil {
			k.forget()
			return errors.Join(err, cutErr)
		}
		return errors.Join(err, k.remember(before))
	}
	k.unterminated = false
	return k.remember(before + int64(n))
}

// endLine appends a newline if the last line lacks one.
func (k *keysFile) endLine() error {
	if !k.unterminated || k.missing || k.seen == nil {
		return nil
	}
	return k.append(nil)
}

// truncate shrinks the file to the size "to". It does nothing if the current size isn't
// "from", because another program has then changed the file.
func (k *keysFile) truncate(to, from int64) error {
	info, err := k.end.Stat()
	if err != nil || info.Size() != from || from == to {
		return err
	}
	if err := k.end.Truncate(to); err != nil || k.o.NoSync {
		return err
	}
	return dataSync(k.end)
}

// remember records the state of the file after a write that left it size bytes long. It
// returns errMoved if the file has been replaced.
func (k *keysFile) remember(size int64) error {
	info, err := k.root.Stat(layout.Keys)
	if err == nil && k.seen != nil && !os.SameFile(info, k.seen) {
		err = errMoved
	}
	if errors.Is(err, fs.ErrNotExist) {
		err = errMoved
	}
	if err != nil {
		k.forget()
		return err
	}
	if k.seen = info; info.Size() != size {
		k.forget() // another program wrote after us
	}
	return nil
}

// rewrite atomically replaces the file with the lines of t.
func (k *keysFile) rewrite(t *table) error {
	n, err := k.o.replace(k.root, layout.Keys, &lineReader{lines: t.lines, format: func(b []byte, l *line) []byte {
		return append(append(b, l.text...), '\n')
	}}, !k.o.NoSync)
	k.forget()
	if err != nil {
		return err
	}
	k.missing, k.unterminated = false, false
	return k.remember(n)
}

// replace writes a file atomically. An existing file keeps its mode and owner.
func (o *Options) replace(root confine.Dir, name string, r io.Reader, sync bool) (int64, error) {
	how := atomicfile.Options{UID: atomicfile.Keep, GID: atomicfile.Keep, Sync: sync}
	if _, err := root.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		how.Mode = newMode
		if o.UID > 0 {
			how.UID = o.UID
		}
		if o.GID > 0 {
			how.GID = o.GID
		}
	}
	return atomicfile.WriteFrom(root, name, r, how)
}

// lineReader is an io.Reader that formats lines on demand, so that the whole text is
// never in memory.
type lineReader struct {
	lines   []line
	format  func(b []byte, l *line) []byte
	buffer  []byte
	pending []byte // unread part of buffer
}

// Read implements io.Reader.
func (r *lineReader) Read(b []byte) (int, error) {
	for len(r.pending) == 0 {
		if len(r.lines) == 0 {
			return 0, io.EOF
		}
		r.buffer = r.buffer[:0]
		for len(r.lines) > 0 && len(r.buffer) < len(b) {
			r.buffer = r.format(r.buffer, &r.lines[0])
			r.lines = r.lines[1:]
		}
		r.pending = r.buffer
	}
	n := copy(b, r.pending)
	r.pending = r.pending[n:]
	return n, nil
}
