package objectstore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
	"syscall"
	"time"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/openfile"
)

const (
	unfinishedPrefix = ".testudo-unfinished-"
	// abandonedAge is the time without a write after which an unfinished file has no writer.
	abandonedAge = 12 * time.Hour
	// syncChunks keeps each sync short, so that a slow share doesn't count as hanging.
	syncChunks = 16
)

func (d *directory) Add(ctx context.Context, name string, body io.ReaderAt, size int64) error {
	whole := &exactReader{io.NewSectionReader(body, 0, size), size}
	err := d.write(ctx, name, whole, min(size, chunkBytes))
	return withOperation(ctx, "add", d.at.Join(name), err)
}

// AddStream also removes what crashes have left in the folder, because streams are large and rare.
func (d *directory) AddStream(ctx context.Context, name string, body io.Reader) error {
	if err := checkName(name); err != nil {
		return err
	}
	err := d.newSequence().run(ctx, func() error {
		removeAbandoned(path.Join(d.root, path.Dir(name)))
		return nil
	})
	if err == nil {
		err = d.write(ctx, name, body, chunkBytes)
	}
	return withOperation(ctx, "add", d.at.Join(name), err)
}

func (d *directory) write(ctx context.Context, name string, body io.Reader, bufferBytes int64) error {
	if err := checkName(name); err != nil {
		return err
	}
	f := &newFile{dir: d, target: path.Join(d.root, name)}
	calls := d.newSequence()
	defer calls.finish(f.discard)
	if err := calls.run(ctx, f.create); err != nil {
		return err
	}

	buffer := make([]byte, bufferBytes)
	for {
		chunk, err := fill(buffer, body)
		if err != nil {
			return err
		}
		if len(chunk) == 0 {
			return calls.run(ctx, f.publish)
		}
		if err := calls.run(ctx, func() error { return f.append(chunk) }); err != nil {
			return err
		}
	}
}

// newFile is an object that is being written under a hidden name.
type newFile struct {
	dir    *directory
	target string
	file   *os.File
	chunks int
}

func (f *newFile) create() (err error) {
	if err := f.dir.checkMounted(); err != nil {
		return err
	}
	folder := path.Dir(f.target)
	if err := f.makeFolder(folder); err != nil {
		return err
	}
	hidden := path.Join(folder, unfinishedPrefix+rand.Text())
	f.file, err = f.dir.create(hidden, os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.dir.mode)
	return err
}

// makeFolder durably creates a folder and its parents, but never the store's own directory.
func (f *newFile) makeFolder(folder string) error {
	if _, err := os.Stat(folder); !errors.Is(err, fs.ErrNotExist) || folder == f.dir.root {
		return err
	}
	if err := f.makeFolder(path.Dir(folder)); err != nil {
		return err
	}
	if err := fileowner.Mkdir(folder, 0o750); err != nil && !errors.Is(err, fs.ErrExist) {
		return err
	}
	return syncFolder(path.Dir(folder))
}

func (f *newFile) append(chunk []byte) error {
	if _, err := f.file.Write(chunk); err != nil {
		return err
	}
	f.chunks++
	if f.chunks%syncChunks == 0 {
		return f.file.Sync()
	}
	return nil
}

// publish gives the file its name, unless that is taken.
func (f *newFile) publish() error {
	if err := f.file.Sync(); err != nil {
		return err
	}
	if err := f.file.Close(); err != nil {
		return err
	}

	// A link never replaces its target, also on NFS. Many SMB shares have no links.
	err := f.dir.link(f.file.Name(), f.target)
	if err != nil {
		err = renameIfFree(f.file.Name(), f.target)
	}
	if err != nil && !errors.Is(err, ErrExists) {
		return err
	}
	// An existing object may be that of an attempt which ended before this step.
	if err := syncFolder(path.Dir(f.target)); err != nil {
		return err
	}
	return err
}

// discard removes the hidden name.
func (f *newFile) discard() {
	if f.file != nil {
		f.file.Close()
		_ = os.Remove(f.file.Name()) // it may have been renamed
	}
}

func renameIfFree(from, to string) error {
	_, err := os.Lstat(to)
	switch {
	case err == nil:
		return ErrExists
	case errors.Is(err, fs.ErrNotExist):
		return os.Rename(from, to)
	}
	return err
}

// syncFolder makes new names durable. A share that can't sync a directory does that by itself.
func syncFolder(folder string) error {
	err := openfile.Sync(os.OpenFile, folder)
	if errors.Is(err, syscall.EINVAL) || errors.Is(err, errors.ErrUnsupported) {
		return nil
	}
	return err
}

// removeAbandoned ignores failures, because the write that follows reports a faulty share.
func removeAbandoned(folder string) {
	entries, _ := os.ReadDir(folder)
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), unfinishedPrefix) {
			continue
		}
		if info, err := e.Info(); err == nil && time.Since(info.ModTime()) > abandonedAge {
			_ = os.Remove(path.Join(folder, e.Name()))
		}
	}
}
