package bundle

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
)

// writeBuffer is the size of a Writer's buffer, which combines small members into one
// write.
const writeBuffer = 64 << 10

// ErrWriterClosed is returned when a member is added to a closed Writer.
var ErrWriterClosed = errors.New("package is closed")

// A Writer writes a bundle. It is not safe for concurrent use. After an error the
// bundle is unusable and every further call returns the same error. The exceptions are
// ErrPath and ErrDuplicate, which are detected before anything is written.
type Writer struct {
	w      *bufio.Writer
	level  int
	packer *packer    // created on first use
	pool   *sync.Pool // lends the packer; may be nil
	paths  map[string]struct{}
	err    error
}

// NewWriter returns a Writer that writes to w and compresses at a level from 0 (stored)
// to 9.
func NewWriter(w io.Writer, level int) *Writer {
	return &Writer{w: bufio.NewWriterSize(w, writeBuffer), level: level, paths: make(map[string]struct{})}
}

// NewWriter returns a Writer with the spool's level that borrows its compressor from the spool.
// Allocating a compressor costs more than the rest of a small bundle.
func (s *Spool) NewWriter(w io.Writer) *Writer {
	bw := NewWriter(w, 0)
	bw.pool = &s.packers
	return bw
}

// Add compresses content and writes it as a member.
func (w *Writer) Add(path string, content io.Reader) error {
	return w.add(path, func() error {
		return w.pack(func(p *packer) error { return p.readFrom(context.Background(), content) })
	})
}

// AddPacked writes an already compressed file as a member. It does not release p.
func (w *Writer) AddPacked(path string, p *Packed) error {
	return w.add(path, func() error {
		_, err := p.WriteTo(w.w)
		return err
	})
}

// Close adds the metadata file, whose content the function metadata writes, and flushes
// the bundle. It does not close the underlying writer.
func (w *Writer) Close(metadata func(io.Writer) error) error {
	err := w.add(MetadataName, func() error {
		return w.pack(func(p *packer) error { return metadata(p) })
	})
	if err != nil {
		return err
	}
	w.packer = nil
	w.err = ErrWriterClosed
	if err := w.w.Flush(); err != nil {
		w.err = fmt.Errorf("ending the package: %w", err)
		return w.err
	}
	return nil
}

// add writes a member's path and calls content to write its compressed bytes.
func (w *Writer) add(path string, content func() error) error {
	if w.err != nil {
		return w.err
	}
	if err := CheckPath(path); err != nil {
		return err
	}
	if _, twice := w.paths[path]; twice {
		return fmt.Errorf("%w: %q", ErrDuplicate, path)
	}
	separator := fileSeparator
	if len(w.paths) == 0 {
		separator = ""
	}
	w.paths[path] = struct{}{}
	for _, s := range []string{separator, path, pathSeparator} {
		// Ignore the error: bufio remembers it and returns it from the next write.
		_, _ = w.w.WriteString(s)
	}
	if err := content(); err != nil {
		w.err = fmt.Errorf("adding %q to the package: %w", path, err)
	}
	return w.err
}

// pack compresses the bytes that fill writes.
func (w *Writer) pack(fill func(*packer) error) error {
	if w.pool != nil {
		borrowed := w.pool.Get().(*packState)
		defer w.pool.Put(borrowed)
		w.packer = borrowed.packer
	} else if w.packer == nil {
		w.packer = newPacker(w.level)
	}
	w.packer.start(w.w, nil)
	if err := fill(w.packer); err != nil {
		return err
	}
	return w.packer.finish()
}
