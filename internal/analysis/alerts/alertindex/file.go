package alertindex

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"syscall"
	"time"

	"testudo/internal/analysis/dayfile"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/openfile"
)

// ErrChanged means that a file no longer has the text that was indexed or read before.
var ErrChanged = errors.New("it was changed or damaged after it was written")

// Extent describes one block of a file.
type Extent struct {
	Start          int64 // in the uncompressed file
	Size           int
	Oldest, Newest int64 // the times of its records, in milliseconds; Oldest is greater if it has none

	packed  blockgzip.Span
	textSum uint32
	endSum  uint32 // checksum of the last bytes of the text

	bodyAt   int64 // the place of the columns and the filter in the index
	bodySize int
	bodySum  uint32
}

// End returns the offset after the block, in the uncompressed file.
func (e *Extent) End() int64 { return e.Start + int64(e.Size) }

// describe sets the size and the checksums of e.
func (e *Extent) describe(text []byte) {
	e.Size = len(text)
	e.textSum = sum(text)
	e.endSum = sum(text[max(len(text)-endBytes, 0):])
}

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

func sum(data []byte) uint32 { return crc32.Checksum(data, castagnoli) }

// endBytes is how much of a block's end Open reads, to check that the index still fits its file.
const endBytes = 512

// File is an open file of alerts or archives, as it was when it was opened. It is safe for
// concurrent use.
type File struct {
	ID         dayfile.ID
	Compressed bool
	IsLinked   bool  // it has a second name, as the file in use has even if the clock was set back
	Stored     int64 // its size on disk
	Changed    time.Time
	Blocks     []Extent // the indexed blocks, in the file's order

	dir      Dir
	data     *os.File
	identity identity
	index    *os.File // nil if there are no Blocks
	indexEnd int64    // the offset after the last whole record
	cache    *Cache   // has the Blocks too; may be nil
}

// identity ties an index to its file: the inode of a plain file, which may grow, or the size and
// the trailer of a compressed one.
type identity [2]uint64

// Open opens a file in its plain form, or else in its compressed form. It reads no index.
func (d Dir) Open(id dayfile.ID) (*File, error) {
	f, path := &File{ID: id, dir: d}, d.path(d.Name(id))
	data, info, err := openfile.Regular(os.OpenFile, path)
	if f.Compressed = errors.Is(err, fs.ErrNotExist); f.Compressed {
		data, info, err = openfile.Regular(os.OpenFile, path+".gz")
	}
	if err != nil {
		return nil, err
	}
	f.data, f.Stored, f.Changed = data, info.Size(), info.ModTime()
	if f.Compressed {
		var trailer [8]byte
		_, _ = data.ReadAt(trailer[:], f.Stored-8) // reading the file reports the failure
		f.identity = identity{uint64(f.Stored), binary.LittleEndian.Uint64(trailer[:])}
	} else {
		stat := info.Sys().(*syscall.Stat_t)
		f.identity, f.IsLinked = identity{stat.Ino}, stat.Nlink > 1
	}
	return f, nil
}

// Close closes the file and its index.
func (f *File) Close() {
	_ = f.data.Close() // both were only read
	if f.index != nil {
		_ = f.index.Close()
	}
}

// Indexed returns the offset up to which f.Blocks cover the uncompressed file.
func (f *File) Indexed() int64 {
	if len(f.Blocks) == 0 {
		return 0
	}
	return f.Blocks[len(f.Blocks)-1].End()
}

// IsIndexed reports whether f.Blocks cover the whole file.
func (f *File) IsIndexed() bool {
	return f.Compressed && len(f.Blocks) > 0 || !f.Compressed && f.Indexed() >= f.Stored
}

// Stream reads the blocks of a file one after the other, without the index.
type Stream struct {
	file      *File
	plain     *blockgzip.Cutter
	packed    *blockgzip.Reader
	at        int64
	isGrowing bool
	err       error
}

// Rest returns a Stream of the blocks that f.Blocks lack. If the file may be growing, the stream
// leaves out a last line without an end.
func (f *File) Rest(isGrowing bool) *Stream {
	if f.IsIndexed() {
		return &Stream{file: f, err: io.EOF}
	}
	return f.From(f.Indexed(), isGrowing)
}

// From is like Rest, but begins at the line at an offset. In a compressed file it begins at 0.
func (f *File) From(offset int64, isGrowing bool) *Stream {
	if f.Compressed {
		return &Stream{file: f, packed: blockgzip.NewReader(f.data, f.Stored)}
	}
	text := io.NewSectionReader(f.data, offset, max(f.Stored-offset, 0))
	return &Stream{file: f, plain: blockgzip.NewCutter(text), at: offset, isGrowing: isGrowing}
}

// usualRatio is about how much larger than a compressed file its text is.
const usualRatio = 12

// Left returns about how much text s has yet to read.
func (s *Stream) Left() int64 {
	switch {
	case s.err != nil:
		return 0
	case s.packed != nil:
		return (s.file.Stored - s.packed.Offset()) * usualRatio
	}
	return s.file.Stored - s.at
}

// Next reads the text of the next block into r. It returns io.EOF at the end. In a damaged file
// it returns all the text that it can before it fails.
func (s *Stream) Next(r *Reader) (Extent, error) {
	if s.err != nil {
		return Extent{}, s.err
	}
	e := Extent{Start: s.at}
	if s.packed != nil {
		r.text, e.packed, s.err = s.packed.Next(r.text)
	} else {
		r.text, s.err = s.plain.Next(r.text)
	}
	if s.isGrowing && s.at+int64(len(r.text)) == s.file.Stored {
		r.text, s.err = r.text[:bytes.LastIndexByte(r.text, '\n')+1], io.EOF
	}
	if len(r.text) == 0 {
		return e, s.err
	}
	e.describe(r.text)
	s.at += int64(e.Size)
	return e, nil
}

// Reader holds the buffers for reading one block at a time. Its zero value is ready.
type Reader struct {
	text, body []byte
	inflater   blockgzip.Inflater
	builder    builder
	block      Block
	excerpt    excerpt
	excerpter  excerpter
}

// Text returns the text of the block that Stream.Next or ReadText has read last.
func (r *Reader) Text() []byte { return r.text }

// ReadText reads the text of one of f.Blocks. If a plain file has changed, it deletes the index,
// so that the next search reads the file itself.
func (r *Reader) ReadText(f *File, e *Extent) (err error) {
	switch {
	case !f.Compressed:
		r.text = resize(r.text, e.Size)
		if _, err = f.data.ReadAt(r.text, e.Start); errors.Is(err, io.EOF) || err == nil && sum(r.text) != e.textSum {
			f.dropIndex()
			return ErrChanged
		}
		return err
	case e.packed.Size > 0:
		r.text, err = r.inflater.Block(r.text, f.data, e.packed)
	default: // a small file without blocks
		s := f.From(0, false)
		for s.at <= e.Start && err == nil {
			_, err = s.Next(r)
		}
	}
	if err == nil && sum(r.text) != e.textSum {
		return ErrChanged
	}
	return err
}

func resize(buffer []byte, size int) []byte {
	if cap(buffer) < size {
		return make([]byte, size, size+size/8)
	}
	return buffer[:size]
}
