package command

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
	"golang.org/x/term"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/terminal"
)

// spareBytes is the space that the copy of a pipe leaves to a running node.
const spareBytes = 16 << 20

// IsPipe reports whether an argument is "-", or names a pipe or another stream.
func IsPipe(name string) bool {
	if isStdin(name) {
		return true
	}
	info, err := os.Stat(name)
	return err == nil && !info.Mode().IsRegular() && !info.IsDir()
}

func isStdin(name string) bool { return name == "-" || name == os.Stdin.Name() }

// InputName returns the name of an argument's file for messages.
func InputName(name string) string {
	if name == "-" {
		return "standard input"
	}
	return name
}

// OpenInput opens a file, a pipe, or standard input for "-". An interrupt ends a pending read.
func OpenInput(e *Env, name string) (io.ReadCloser, error) {
	if !IsPipe(name) {
		return os.Open(name)
	}
	if !isStdin(name) {
		return e.pipeFrom(func(w io.Writer) error { return copyFile(w, name) }), nil // even opening a named pipe blocks
	}
	if IsInteractive() {
		return nil, errors.New("standard input is a terminal; redirect it, or give a file. With a container, use -i without -t")
	}
	return e.Interruptible(os.Stdin), nil
}

// IsInteractive reports whether standard input is a terminal.
func IsInteractive() bool { return term.IsTerminal(int(os.Stdin.Fd())) }

func copyFile(w io.Writer, name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer f.Close()
	_, err = io.Copy(w, f)
	return err
}

// Interruptible wraps in so that SIGINT or SIGTERM ends a pending read. A direct read from
// standard input can't be interrupted.
func (e *Env) Interruptible(in io.Reader) io.ReadCloser {
	return e.pipeFrom(func(w io.Writer) error {
		_, err := io.Copy(w, in)
		return err
	})
}

// pipeFrom returns a reader of the output of write. Reads fail after an interrupt.
func (e *Env) pipeFrom(write func(io.Writer) error) io.ReadCloser {
	r, w := io.Pipe()
	go func() { // after an interrupt, this goroutine lives until the process exits
		stop := context.AfterFunc(e.Ctx, func() { w.CloseWithError(e.Ctx.Err()) })
		defer stop()
		w.CloseWithError(write(w))
	}()
	return r
}

// OpenArchive is like OpenInput, but the result can be read at any place. It copies a pipe to a
// file without a name, preferably in the home, because /tmp may be missing or in memory.
func OpenArchive(e *Env, name, home string) (*os.File, error) {
	if !IsPipe(name) {
		return os.Open(name)
	}
	in, err := OpenInput(e, name)
	if err != nil {
		return nil, err
	}
	defer in.Close()
	return CopyArchive(in, name, home)
}

// CopyArchive copies a stream as OpenArchive copies a pipe. name is for messages.
func CopyArchive(in io.Reader, name, home string) (*os.File, error) {
	f, err := createUnnamed(os.Getenv("TMPDIR"), home, filepath.Dir(home), "/tmp")
	if err != nil {
		return nil, fmt.Errorf("find a place for a copy of %s: %w; set TMPDIR to a writable directory", InputName(name), err)
	}
	if err := fill(f, in); err != nil {
		return nil, errors.Join(fmt.Errorf("read %s: %w", InputName(name), err), f.Close())
	}
	return f, nil
}

// createUnnamed creates a file in the first usable directory, and deletes its name.
func createUnnamed(dirs ...string) (f *os.File, err error) {
	for _, dir := range dirs {
		if dir == "" {
			continue
		}
		if f, err = createUnnamedIn(dir); err == nil {
			return f, nil
		}
	}
	return nil, err
}

// createUnnamedIn keeps the file from the directory's owner, who could otherwise change what root restores.
func createUnnamedIn(path string) (*os.File, error) {
	dir, err := confine.Open(path)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	name := ".testudo-backup-" + rand.Text()
	f, err := confine.With(dir, fileowner.ByCreator()).OpenFile(name, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, err
	}
	if err := dir.Remove(name); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// fill copies in to f without filling the disk, and rewinds f.
func fill(f *os.File, in io.Reader) error {
	room := int64(math.MaxInt64)
	var disk unix.Statfs_t
	if unix.Fstatfs(int(f.Fd()), &disk) == nil && disk.Blocks > 0 {
		free := int64(disk.Bavail) * disk.Bsize
		room = free - min(spareBytes, free/2)
	}
	switch size, err := io.Copy(f, io.LimitReader(in, room)); {
	case err != nil:
		return err
	case size == room:
		return fmt.Errorf("%s has space for only %s of it; set TMPDIR to a directory on a larger disk, or give a file",
			filepath.Dir(f.Name()), terminal.Size(room))
	case size == 0:
		return errors.New("it is empty; with a container, add -i")
	}
	_, err := f.Seek(0, io.SeekStart)
	return err
}
