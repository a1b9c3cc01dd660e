package keytable

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
)

// FileMode holds the permissions of new files that contain keys.
const FileMode = 0o640

// ErrMoved is returned when another program has replaced or deleted client.keys before or during a
// write, or has changed it before a wipe.
var ErrMoved = errors.New("client.keys was replaced during the write")

// Write wipes and appends the lines of an edit in place; it doesn't compact. A file that is Untidy
// can only be appended to. If Write fails, it undoes its changes as far as it can.
//
// It appends the leading Removed lines, then wipes, and then appends the rest. So a crash leaves
// neither a removed agent without its line, nor a new agent beside the one that it replaces. It
// never leaves a part of a wiped key valid: the line first becomes Dead by its first byte alone.
func (f *File) Write(e Edit) error {
	if !f.IsKnown() || f.Untidy && len(e.Wipe) > 0 {
		return ErrMoved
	}
	file, err := f.open(os.O_RDWR, len(e.Wipe) > 0)
	if err != nil {
		f.Forget()
		return err
	}
	defer file.Close()
	lines, size := e.Append, f.seen.Size()
	if f.unterminated {
		lines = append([]byte{'\n'}, lines...)
	}
	var firstBytes []byte
	n, err := f.append(beforeLive(lines))
	if err == nil {
		firstBytes, err = indent(file, e.Wipe)
	}
	if err == nil {
		var rest int
		rest, err = f.append(lines[n:])
		n += rest
	}
	if err == nil && !f.NoSync {
		err = dataSync(file)
	}
	if err != nil {
		if undoErr := f.undo(file, e.Wipe, firstBytes, size, n); undoErr != nil {
			f.Forget()
			return errors.Join(err, undoErr)
		}
		return errors.Join(err, f.remember(size))
	}
	f.unterminated, f.wiped = false, f.wiped || len(e.Wipe) > 0
	for _, s := range e.Wipe {
		if _, err := file.WriteAt(wiped(s.Len), int64(s.At)); err != nil {
			f.Forget() // the edit has taken effect, and the next check finds the old text as a Dead line
			return nil
		}
	}
	return f.remember(size + int64(n))
}

// open opens the file that f has last seen. With unchanged, it must not have been written since.
func (f *File) open(flags int, unchanged bool) (*os.File, error) {
	file, err := f.Home.OpenFile(layout.Keys, flags|syscall.O_NONBLOCK, 0)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, ErrMoved
	}
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err == nil && (!os.SameFile(info, f.seen) || unchanged && !filetree.Unchanged(info, f.seen)) {
		err = ErrMoved
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// append writes behind the end of the file, even if another program has just moved that.
func (f *File) append(lines []byte) (int, error) {
	if len(lines) == 0 {
		return 0, nil
	}
	file, err := f.open(os.O_WRONLY|os.O_APPEND, false)
	if err != nil {
		return 0, err
	}
	defer file.Close()
	return file.Write(lines)
}

// beforeLive returns the lines that precede the first Live one.
func beforeLive(lines []byte) []byte {
	n := 0
	for line := range bytes.Lines(lines) {
		if KindOf(view(line[:len(line)-1])) == Live {
			break
		}
		n += len(line)
	}
	return lines[:n]
}

// indent overwrites the first byte of each line with a space, and returns the bytes that it replaced.
func indent(file *os.File, lines []Span) (firstBytes []byte, err error) {
	var first [1]byte
	for _, s := range lines {
		if _, err = file.ReadAt(first[:], int64(s.At)); err == nil {
			_, err = file.WriteAt([]byte{' '}, int64(s.At))
		}
		if err != nil {
			break
		}
		firstBytes = append(firstBytes, first[0])
	}
	return firstBytes, err
}

// undo restores the first bytes of lines, and removes the bytes that were appended at size. It
// doesn't truncate a file to which another program has appended meanwhile.
func (f *File) undo(file *os.File, lines []Span, firstBytes []byte, size int64, appended int) error {
	info, err := file.Stat()
	if err == nil && appended > 0 && info.Size() == size+int64(appended) {
		err = file.Truncate(size)
	}
	for i := range firstBytes {
		_, writeErr := file.WriteAt(firstBytes[i:i+1], int64(lines[i].At))
		err = errors.Join(err, writeErr)
	}
	if err != nil || f.NoSync || appended+len(firstBytes) == 0 {
		return err
	}
	return dataSync(file)
}

// remember records the state of the file after a write that left it size bytes long. It returns
// ErrMoved if the file has been replaced.
func (f *File) remember(size int64) error {
	info, err := f.Home.Stat(layout.Keys)
	if errors.Is(err, fs.ErrNotExist) || err == nil && f.seen != nil && !os.SameFile(info, f.seen) {
		err = ErrMoved
	}
	f.seen = info
	if err != nil || info.Size() != size { // with another size, another program wrote after us
		f.Forget()
	}
	return err
}

// HasNews reports whether a wipe is waiting for Announce to renew the modification time.
func (f *File) HasNews() bool {
	return f.wiped && f.IsKnown() && time.Now().Unix() != f.seen.ModTime().Unix()
}

// Announce renews the file's modification time once the second of the last wipe is over. Wazuh's
// programs compare only the inode and whole seconds, so they could miss the removal otherwise.
// Call it regularly.
func (f *File) Announce() {
	if !f.HasNews() {
		return
	}
	file, err := f.open(os.O_RDWR, true)
	if err != nil {
		return
	}
	defer file.Close()
	var first [1]byte // rewriting a byte needs no ownership, unlike setting the time
	if _, err := file.ReadAt(first[:], 0); err == nil {
		_, _ = file.WriteAt(first[:], 0)
	}
	f.wiped = false
	_ = f.remember(f.seen.Size()) // after an error, the next check reads the file
}

// Replace replaces the file atomically with data, which must be tidy.
func (f *File) Replace(data []byte) error {
	n, err := f.ReplaceOther(layout.Keys, bytes.NewReader(data), !f.NoSync)
	if err != nil {
		return err
	}
	f.Forget()
	f.Missing, f.Untidy, f.wiped, f.unterminated = false, false, false, n > 0 && data[n-1] != '\n'
	return f.remember(n)
}

// Save replaces the file atomically with t.
func (f *File) Save(t *Text) (err error) {
	t.View(func(data []byte, _ uint64) { err = f.Replace(data) })
	return err
}

// Compact drops the Dead lines from the file, which must equal t, and then from t.
func (f *File) Compact(t *Text) error {
	compacted := t.c.compacted()
	if modified, err := f.Modified(); err != nil || modified {
		return errors.Join(err, ErrMoved)
	}
	if err := f.Replace(compacted.data); err != nil {
		return err
	}
	t.apply(Edit{Compact: true}, compacted)
	return nil
}

// ReplaceOther writes any file of the home atomically. An existing file keeps its mode and owner,
// and a new one gets those of a new client.keys.
func (f *File) ReplaceOther(name string, r io.Reader, sync bool) (int64, error) {
	how := atomicfile.Options{Sync: sync}
	if _, err := f.Home.Lstat(name); errors.Is(err, fs.ErrNotExist) {
		how.Mode = FileMode
	}
	return atomicfile.WriteFrom(f.Home, name, r, how)
}
