package alertindex

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"

	"testudo/internal/platform/blockgzip"
)

// Section reads a range of a file in the file's own blocks, whether or not it has an index.
type Section struct {
	file    *File
	stream  *Stream // nil if the index leads to the blocks
	at, end int64
}

// Section returns a reader of the lines from start to end. block is the BlockStart of start.
func (f *File) Section(block, start, end int64) *Section {
	s := &Section{file: f, at: start, end: end}
	if !f.Compressed || !f.IsIndexed() {
		s.stream = f.From(block, false)
	}
	return s
}

// Next is like Stream.Next. It cuts the first and the last block to the range, and ends the file's
// last line if that is unfinished.
func (s *Section) Next(r *Reader) (e Extent, err error) {
	if s.at >= s.end {
		return e, io.EOF
	}
	r.text = resize(r.text, int(min(s.file.Stored, blockgzip.BlockSize))) // or the stream grows it in many steps
	for e.End() <= s.at {
		if e, err = s.nextWhole(r); err != nil {
			return e, err
		}
	}
	end := min(e.End(), s.end)
	r.text = append(r.text[:0], r.text[s.at-e.Start:end-e.Start]...)
	if e.Size < MaxBlock && end < s.end && !bytes.HasSuffix(r.text, []byte("\n")) {
		if _, err := s.after(e); !errors.Is(err, io.EOF) {
			return e, cmp.Or(err, ErrChanged)
		}
		r.text = append(r.text, '\n')
	}
	e.Start, e.Size = s.at, len(r.text)
	s.at = e.End()
	return e, nil
}

// Reached returns the end of the file's text, once Next has met it. It can lie before the range.
func (s *Section) Reached() int64 {
	if s.stream != nil {
		return s.stream.at
	}
	return s.file.Indexed()
}

// after returns the block that follows e, without its text.
func (s *Section) after(e Extent) (Extent, error) {
	rest := *s
	rest.at = e.End()
	return rest.nextWhole(new(Reader))
}

func (s *Section) nextWhole(r *Reader) (Extent, error) {
	if s.stream != nil {
		return s.stream.Next(r)
	}
	e := s.file.blockAt(s.at)
	if e == nil {
		return Extent{}, io.EOF
	}
	return *e, r.ReadText(s.file, e)
}

// BlockStart returns where the block with an offset begins in a plain file. It reads the ends of the
// blocks from an earlier result on.
func (f *File) BlockStart(earlier, offset int64) (int64, error) {
	in := bufio.NewReader(nil)
	for earlier+blockgzip.BlockSize <= offset {
		last := earlier + blockgzip.BlockSize - 1
		in.Reset(io.NewSectionReader(f.data, last, earlier+MaxBlock-last))
		rest, err := in.ReadBytes('\n')
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		earlier = min(last+int64(len(rest)), offset)
	}
	return earlier, nil
}

// TextSize returns the size of a plain file's whole lines. For a compressed file it returns the
// size of its text modulo 4 GiB.
func (f *File) TextSize() (int64, error) {
	if f.Compressed {
		return int64(f.identity[1] >> 32), nil
	}
	window := make([]byte, firstWindow)
	for end := f.Stored; end > 0; end -= firstWindow {
		start := max(end-firstWindow, 0)
		text := window[:end-start]
		if _, err := f.data.ReadAt(text, start); err != nil {
			return 0, err
		}
		if i := bytes.LastIndexByte(text, '\n'); i >= 0 {
			return start + int64(i) + 1, nil
		}
	}
	return 0, nil
}

// Sync makes the file's content survive a power cut.
func (f *File) Sync() error { return f.data.Sync() }
