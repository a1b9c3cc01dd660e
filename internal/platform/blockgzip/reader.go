package blockgzip

import (
	"bytes"
	"errors"
	"io"
	"slices"

	"github.com/klauspost/compress/flate"
	"github.com/klauspost/compress/gzip"
)

// Span is the place of a block in a compressed file. It is zero if the block can only be
// reached by inflating the file from its start.
type Span struct {
	Offset int64
	Size   int
}

// Inflater reads single blocks. Its zero value is ready, and it reuses its buffers.
type Inflater struct {
	packed  []byte
	in      bytes.Buffer
	inflate io.Reader
}

var errNoBlock = errors.New("a compressed block is damaged")

// Block reads the block at a span of file into buffer, and returns it.
func (z *Inflater) Block(buffer []byte, file io.ReaderAt, at Span) ([]byte, error) {
	if at.Size > 2*maxBlock {
		return buffer[:0], errNoBlock
	}
	z.packed = slices.Grow(z.packed[:0], at.Size+len(lastBlock))[:at.Size]
	if _, err := file.ReadAt(z.packed, at.Offset); err != nil {
		return buffer[:0], err
	}
	z.in = *bytes.NewBuffer(append(z.packed, lastBlock...))
	if z.inflate == nil {
		z.inflate = flate.NewReader(&z.in)
	} else if err := z.inflate.(flate.Resetter).Reset(&z.in, nil); err != nil {
		return buffer[:0], err
	}
	text := bytes.NewBuffer(buffer[:0])
	if _, err := text.ReadFrom(io.LimitReader(z.inflate, maxBlock+1)); err != nil || z.in.Len() > 0 || text.Len() > maxBlock {
		return buffer[:0], errNoBlock
	}
	return text.Bytes(), nil
}

// Reader reads any gzip file block by block, and finds the spans of the blocks if it has them.
type Reader struct {
	file *io.SectionReader
	at   int64 // the offset of the next block in file
	sum  checksum
	z    Inflater

	stream *Cutter // reads the rest of a file that has no blocks, or is damaged
}

// NewReader returns a Reader for a file of this size.
func NewReader(file io.ReaderAt, size int64) *Reader {
	return &Reader{file: io.NewSectionReader(file, 0, size)}
}

// Offset returns about how many bytes of the file have been read.
func (r *Reader) Offset() int64 {
	streamed, _ := r.file.Seek(0, io.SeekCurrent) // can't fail
	return max(r.at, streamed)
}

// Next is like Cutter.Next. It returns io.EOF only if the file's checksum is right.
func (r *Reader) Next(buffer []byte) ([]byte, Span, error) {
	if r.at == 0 && hasBlocks(r.file) {
		r.at = int64(len(header))
	}
	if r.stream == nil && r.at > 0 {
		if r.isAtEnd() {
			return buffer[:0], Span{}, io.EOF
		}
		if block, at := r.find(buffer); at.Size > 0 {
			r.at += int64(at.Size)
			r.sum.add(block)
			return block, at, nil
		}
	}
	if r.stream == nil { // gzip's own reader says what is wrong, if anything is
		z, err := gzip.NewReader(r.file)
		if err == nil {
			_, err = io.CopyN(io.Discard, z, r.sum.size)
		}
		if errors.Is(err, io.EOF) {
			err = io.ErrUnexpectedEOF
		}
		if err != nil {
			return buffer[:0], Span{}, err
		}
		r.stream = NewCutter(z)
	}
	block, err := r.stream.Next(buffer)
	return block, Span{}, err
}

func (r *Reader) isAtEnd() bool {
	want := r.sum.ending()
	got := make([]byte, len(want)+1)
	n, _ := r.file.ReadAt(got, r.at) // a short read is the expected result
	return bytes.Equal(got[:n], want)
}

// find returns the block at r.at. It ends at the first flush mark up to which it can be
// inflated, because compressed data has the mark's bytes by chance about once in 4 GiB.
func (r *Reader) find(buffer []byte) ([]byte, Span) {
	const maxChances = 8
	var chunk [32 << 10]byte
	for from, chances := r.at, 0; from-r.at < 2*maxBlock && chances < maxChances; {
		n, _ := r.file.ReadAt(chunk[:], from) // after an error, the caller falls back to the stream
		i := bytes.Index(chunk[:n], []byte(flushMark))
		if i < 0 && n < len(chunk) {
			break
		} else if i < 0 {
			from += int64(n - len(flushMark))
			continue
		}
		from, chances = from+int64(i+len(flushMark)), chances+1
		at := Span{r.at, int(from - r.at)}
		if block, err := r.z.Block(buffer, r.file, at); err == nil && len(block) > 0 {
			return block, at
		}
	}
	return nil, Span{}
}
