// Package statefile loads and saves small JSON files in which a program keeps its state. It tells
// a missing, a damaged and a too new file apart; the caller decides what each of them means.
package statefile

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
)

var (
	// ErrDamaged is wrapped in the error for a file that doesn't hold what its format describes.
	ErrDamaged = errors.New("damaged")
	// ErrTooNew is wrapped in the error for a file with a higher version than File.Version.
	ErrTooNew = errors.New("from a later release")
)

// MustKeep reports whether a file may still hold valid state although loading it has failed with
// err: it is too new, or can't be read at present. Saving would destroy that state.
func MustKeep(err error) bool {
	return err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, ErrDamaged)
}

// maxBytes bounds the memory that loading a damaged file takes.
const maxBytes = 256 << 20

// File describes a file that holds one value of type T. It has functions in place of methods, which
// Go would compile again in every package that can reach a File.
type File[T any] Format

// Format is the part of a File that doesn't depend on its type.
type Format struct {
	Name string // relative to the directory that the functions get
	Mode fs.FileMode

	// Version is the version of the format, or 0 if it has none. The value has a field for it, which
	// the caller sets before saving.
	Version int
	// VersionKey is the JSON name of that field. The default is "version".
	VersionKey string

	Newline bool // end the file with a newline
}

// Load reads the file in dir. Its error names the file, and wraps fs.ErrNotExist, ErrDamaged,
// ErrTooNew or another error of the file system. After an error, the value is zero.
func Load[T any](dir confine.Dir, f File[T]) (zero T, err error) {
	text, err := Format(f).read(dir.OpenFile, f.Name)
	if err != nil {
		return zero, err
	}
	return Decode(f, text)
}

// LoadFrom is like Load, for a caller that has only the directory's path. It follows all links.
func LoadFrom[T any](dir string, f File[T]) (zero T, err error) {
	text, err := Format(f).read(os.OpenFile, filepath.Join(dir, f.Name))
	if err != nil {
		return zero, err
	}
	return Decode(f, text)
}

// Read returns the text of a file in dir, for Decode. It refuses a pipe or a device, and treats an
// oversized file as damaged.
func Read(dir confine.Dir, name string) ([]byte, error) {
	return Format{Name: name}.read(dir.OpenFile, name)
}

func (f Format) read(open openfile.Opener, name string) ([]byte, error) {
	file, info, err := openfile.Regular(open, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if info.Size() > maxBytes {
		return nil, f.damaged(fmt.Errorf("it has more than %d bytes", maxBytes))
	}
	return io.ReadAll(io.LimitReader(file, maxBytes))
}

// Decode is like Load, for a caller that has read the file itself.
func Decode[T any](f File[T], text []byte) (zero T, err error) {
	if err := Format(f).checkVersion(text); err != nil { // first, because a later format needn't fit T
		return zero, err
	}
	var value T
	if err := json.Unmarshal(text, &value); err != nil {
		return zero, Format(f).damaged(err)
	}
	return value, nil
}

func (f Format) checkVersion(text []byte) error {
	if f.Version == 0 {
		return nil
	}
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(text, &fields); err != nil {
		return f.damaged(err)
	}
	key := cmp.Or(f.VersionKey, "version")
	var version int
	if err := json.Unmarshal(fields[key], &version); err != nil || version < f.Version {
		return f.damaged(fmt.Errorf("its field %q isn't %d", key, f.Version))
	}
	if version > f.Version {
		return fmt.Errorf("%s is %w: it has format %d, and this release reads format %d", f.Name, ErrTooNew, version, f.Version)
	}
	return nil
}

func (f Format) damaged(cause error) error {
	return fmt.Errorf("%s is %w: %w", f.Name, ErrDamaged, cause)
}

// Save creates or replaces the file in dir, atomically and durably.
func Save[T any](dir confine.Dir, f File[T], value T) error {
	text, err := Encode(f, value)
	if err != nil {
		return err
	}
	return Write(dir, f, text)
}

// Encode returns the text that Save writes.
func Encode[T any](f File[T], value T) ([]byte, error) {
	text, err := json.Marshal(value)
	if err != nil {
		return nil, fmt.Errorf("encode %s: %w", f.Name, err)
	}
	if f.Newline {
		text = append(text, '\n')
	}
	return text, nil
}

// Write is like Save, for a caller that has called Encode itself.
func Write[T any](dir confine.Dir, f File[T], text []byte) error {
	return atomicfile.Write(dir, f.Name, text, atomicfile.Options{Mode: f.Mode, Sync: true})
}

// Append durably adds text to the end of the file, for a caller that keeps a journal in it. The file
// must exist. After an error or a crash, it may end with a part of text.
func Append[T any](dir confine.Dir, f File[T], text []byte) error {
	file, err := dir.OpenFile(f.Name, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	if err == nil {
		err = file.Sync()
	}
	return errors.Join(err, file.Close())
}
