// Package atomicfile replaces a file atomically: it writes a temporary file in the same
// directory and renames it. All names are relative to a confine.Dir and can't escape it. If
// the file is a link or a mount point, its target is written
// (docs/reference/home.md#linked-and-mounted-files).
package atomicfile

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

// Options sets the mode and durability of a file.
type Options struct {
	Mode fs.FileMode // not affected by the umask; 0 keeps the old mode, or 0600 if new
	Sync bool        // sync the file and its directory before returning

	// Confirm, if not nil, is called at the last moment before the file changes. Its error cancels the write.
	Confirm func() error
}

func (o Options) confirm() error {
	if o.Confirm == nil {
		return nil
	}
	return o.Confirm()
}

// Write replaces or creates the file name in root. If name is a link that confine.Locate
// follows, Write replaces the target. If the file is mounted, or is a link's target in a
// directory that isn't writable, Write overwrites it in place. If writing fails, the old
// file is unchanged and no temporary file remains.
//
// A replaced file keeps its owner, and a new file gets the one that root chooses; see confine.With.
func Write(root confine.Dir, name string, data []byte, o Options) error {
	_, err := WriteFrom(root, name, bytes.NewReader(data), o)
	return err
}

// WriteFrom is like Write but reads the content from r. It returns the number of bytes
// written. An error from r leaves the old file unchanged.
func WriteFrom(root confine.Dir, name string, r io.Reader, o Options) (int64, error) {
	at, err := confine.Locate(root, name)
	if err != nil {
		return 0, fmt.Errorf("write file %s: %w", name, err)
	}
	defer at.Close()
	old, err := at.Dir.Lstat(at.Name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		old = nil
	case err != nil:
		return 0, fmt.Errorf("write file: %w", err)
	case old.IsDir():
		return 0, fmt.Errorf("write file: %w", &fs.PathError{Op: "replace", Path: name, Err: errors.New("is a directory")})
	}
	n, err := replace(at, r, old, o, policyFor(root, old, o))
	if fixed, ok := errors.AsType[*fixedError](err); ok {
		if err = o.confirm(); err == nil {
			n = int64(len(fixed.content))
			err = overwrite(root, name, at, fixed.content)
		}
	}
	if err != nil {
		return 0, fmt.Errorf("write file %s: %w", name, explain(at, err))
	}
	return n, nil
}

// policyFor chooses the owner of a file that replaces old, which may be nil. A file of root that
// stops being readable by all counts as new, or the directory's user would be locked out.
func policyFor(root confine.Dir, old fs.FileInfo, o Options) fileowner.Policy {
	policy := confine.PolicyOf(root)
	if old == nil {
		return policy
	}
	becomesPrivate := old.Mode()&0o004 != 0 && o.Mode != 0 && o.Mode&0o004 == 0
	if becomesPrivate && fileowner.Of(old) == (fileowner.Owner{}) {
		return policy
	}
	return policy.Replacing(old)
}

// fixedError is returned for a file that can't be replaced by renaming. It carries the new
// content, so that the caller can overwrite the file in place.
type fixedError struct {
	error
	content []byte
}

// replace writes a temporary file and renames it. old is the file that it replaces, or nil.
func replace(at confine.Place, r io.Reader, old fs.FileInfo, o Options, owner fileowner.Policy) (int64, error) {
	isFixed := func(err error) bool {
		return old != nil && (errors.Is(err, syscall.EBUSY) ||
			(errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)) && at.IsElsewhere())
	}
	asFixed := func(content []byte, err error) error {
		if err != nil {
			return err
		}
		return &fixedError{syscall.EBUSY, content}
	}
	file, temporary, err := create(at.Dir, at.Name, owner)
	if isFixed(err) {
		return 0, asFixed(io.ReadAll(r))
	} else if err != nil {
		return 0, withoutTempName(err, temporary)
	}
	n, err := fill(file, r, old, o)
	if err == nil {
		err = o.confirm()
	}
	if err == nil {
		if err = at.Dir.Rename(temporary, at.Name); isFixed(err) {
			err = asFixed(at.Dir.ReadFile(temporary))
		}
	}
	if err != nil {
		if removeErr := at.Dir.Remove(temporary); removeErr != nil {
			err = errors.Join(err, removeErr)
		}
		return 0, withoutTempName(err, temporary)
	}
	if o.Sync {
		return n, openfile.Sync(at.Dir.OpenFile, path.Dir(at.Name))
	}
	return n, nil
}

// withoutTempName removes the temporary file's name from an error. That name is random,
// so it would keep the log from recognising a repeated failure.
func withoutTempName(err error, temporary string) error {
	base := path.Base(temporary)
	if p, ok := errors.AsType[*fs.PathError](err); ok && path.Base(p.Path) == base {
		return p.Err
	}
	if l, ok := errors.AsType[*os.LinkError](err); ok && path.Base(l.Old) == base {
		return l.Err
	}
	return err
}

// fill writes the content and sets the mode. It always closes the file.
func fill(file *os.File, r io.Reader, old fs.FileInfo, o Options) (n int64, err error) {
	defer func() { err = errors.Join(err, file.Close()) }()
	if n, err = io.Copy(file, r); err != nil {
		return n, err
	}
	mode := o.Mode.Perm()
	if mode == 0 {
		mode = 0o600
		if old != nil && old.Mode().IsRegular() {
			mode = old.Mode().Perm()
		}
	}
	if err := file.Chmod(mode); err != nil {
		return n, err
	}
	if o.Sync {
		return n, file.Sync()
	}
	return n, nil
}

// create creates a temporary file beside name. It doesn't retry, because a collision of
// the random name is practically impossible.
func create(root confine.Dir, name string, owner fileowner.Policy) (file *os.File, temporary string, err error) {
	dir, base := path.Split(name)
	temporary = dir + temporaryName(base)
	file, err = confine.Create(root, temporary, 0o600, owner)
	return file, temporary, err
}

const (
	prefix = "."
	suffix = ".tmp~"
	// randomSize is the number of random characters in a temporary name. They provide
	// 60 bits of randomness.
	randomSize = 12
	maxName    = 255
)

// temporaryName returns a hidden, random name that contains base, shortened to fit
// maxName.
func temporaryName(base string) string {
	room := maxName - len(prefix) - 1 - randomSize - len(suffix)
	if len(base) > room {
		base = strings.ToValidUTF8(base[:room], "")
	}
	return prefix + base + "." + rand.Text()[:randomSize] + suffix
}

// IsTemporary reports whether the file name base (without a directory) looks like one
// of this package's temporary files. Callers use it to skip or remove files left behind
// by a crash.
func IsTemporary(base string) bool {
	inner, ok := strings.CutSuffix(base, suffix)
	if !ok || !strings.HasPrefix(inner, prefix) || len(inner) < len(prefix)+1+randomSize {
		return false
	}
	dot, random := inner[len(inner)-randomSize-1], inner[len(inner)-randomSize:]
	return dot == '.' && strings.Trim(random, "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567") == ""
}
