package objectstore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"slices"
	"sort"
	"strings"
	"syscall"

	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/objectstore/storeconfig"
	"testudo/internal/platform/openfile"
)

// chunkBytes is the most that one system call reads or writes.
const chunkBytes = 1 << 20

// directory is a Store whose objects are files.
type directory struct {
	*share
	at     storeconfig.Location
	mode   fs.FileMode
	create openfile.Opener
}

func openDirectory(c Config, at storeconfig.Location) *directory {
	d := &directory{share: newShare(at.Path), at: at, mode: 0o640, create: fileowner.OpenFile}
	if c.Private {
		d.mode = 0o600
		d.create = os.OpenFile // root's files don't go to the directory's owner
	}
	return d
}

func (d *directory) Close() {}

func (d *directory) Read(ctx context.Context, name string, r Range) (*Reader, error) {
	reader, err := d.open(ctx, name, r)
	return reader, withOperation(ctx, "read", d.at.Join(name), err)
}

func (d *directory) open(ctx context.Context, name string, r Range) (*Reader, error) {
	if err := checkName(name); err != nil {
		return nil, err
	}
	reader := &fileReader{ctx: ctx, calls: d.newSequence()}
	var info fs.FileInfo
	err := reader.calls.run(ctx, func() (err error) {
		reader.file, info, err = openfile.Regular(os.OpenFile, path.Join(d.root, name))
		if !isMissing(err) && !errors.Is(err, openfile.ErrNotRegular) {
			return err
		}
		if err := d.checkMounted(); err != nil {
			return err
		}
		return ErrNotFound
	})
	if err == nil && r.Offset > 0 && r.Offset >= info.Size() {
		err = failure(Failed, "the object ends before byte %d", r.Offset)
	}
	if err != nil {
		reader.Close()
		return nil, err
	}

	wanted := r.within(info.Size())
	reader.offset = wanted.Offset
	body := &rangeReader{ReadCloser: reader, ctx: ctx, at: d.at.Join(name), left: wanted.Length}
	return &Reader{ReadCloser: body, Size: info.Size()}, nil
}

func isMissing(err error) bool {
	return errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
}

// fileReader reads a file through a buffer of its own, which an abandoned call may still fill.
type fileReader struct {
	ctx    context.Context
	calls  *sequence
	file   *os.File
	offset int64
	buffer []byte
}

func (r *fileReader) Read(p []byte) (int, error) {
	size := min(len(p), chunkBytes)
	err := r.calls.run(r.ctx, func() error {
		r.buffer = slices.Grow(r.buffer[:0], size)
		n, err := r.file.ReadAt(r.buffer[:size], r.offset)
		r.buffer = r.buffer[:n]
		r.offset += int64(n)
		if err == io.EOF {
			return errors.New("the file has shrunk")
		}
		return err
	})
	if err != nil {
		return 0, err
	}
	return copy(p, r.buffer), nil
}

func (r *fileReader) Close() error {
	r.calls.finish(func() { r.file.Close() })
	return nil
}

func (d *directory) List(ctx context.Context, q Query) iter.Seq2[Entry, error] {
	return listing(ctx, d.at, q, func(visit func(Entry) error) error {
		folder, _ := path.Split(q.Prefix)
		if err := checkName(folder + "name"); err != nil {
			return err
		}
		w := walker{calls: d.newSequence(), query: q, visit: visit}
		if err := w.calls.run(ctx, d.checkMounted); err != nil {
			return err
		}
		return w.walk(ctx, folder)
	})
}

// walker visits the files that match a query.
type walker struct {
	calls *sequence
	query Query
	visit func(Entry) error
}

func (w *walker) walk(ctx context.Context, folder string) error {
	var names []string
	err := w.calls.run(ctx, func() (err error) {
		names, err = w.names(folder)
		return err
	})
	if err != nil {
		return err
	}

	for _, name := range names {
		if strings.HasSuffix(name, "/") && !w.query.Folders {
			err = w.walk(ctx, name)
		} else if name > w.query.After {
			err = w.report(ctx, name)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// names returns the sorted files and folders in a folder that may match the query.
func (w *walker) names(folder string) (names []string, _ error) {
	entries, err := os.ReadDir(path.Join(w.calls.share.root, folder))
	if err != nil && !isMissing(err) {
		return nil, err
	}

	for _, e := range entries {
		name := folder + e.Name()
		if checkName(name) != nil || name == "lost+found" {
			continue
		}
		if e.IsDir() {
			name += "/"
		}
		mayFollow := name > w.query.After || strings.HasPrefix(w.query.After, name)
		if mayFollow && strings.HasPrefix(name, w.query.Prefix) {
			names = append(names, name)
		}
	}
	sort.Strings(names)
	return names, nil
}

func (w *walker) report(ctx context.Context, name string) error {
	entry := Entry{Name: name}
	if !strings.HasSuffix(name, "/") {
		var info fs.FileInfo
		err := w.calls.run(ctx, func() (err error) {
			info, err = os.Stat(path.Join(w.calls.share.root, name))
			return err
		})
		if isMissing(err) { // deleted meanwhile
			return nil
		}
		if err != nil {
			return err
		}
		entry.Size = info.Size()
	}
	return w.visit(entry)
}
