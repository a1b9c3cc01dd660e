package blockgzip

import (
	"bytes"
	"errors"
	"io"

	"github.com/klauspost/compress/flate"
)

// Deflater compresses single blocks. Its zero value is ready, and it reuses its buffers.
type Deflater struct {
	deflate *flate.Writer
	packed  bytes.Buffer
}

// Block returns the compressed form of a block, which is valid until the next call.
func (z *Deflater) Block(text []byte) []byte {
	if z.deflate == nil {
		z.deflate, _ = flate.NewWriter(nil, flate.DefaultCompression) // only a wrong level fails
	}
	z.packed.Reset()
	z.deflate.Reset(&z.packed)   // a block must not refer to earlier text
	_, _ = z.deflate.Write(text) // a buffer can't fail
	_ = z.deflate.Flush()
	return z.packed.Bytes()
}

// Writer joins compressed blocks into a file.
type Writer struct {
	out  io.Writer
	size int64
	sum  checksum
	err  error
}

// NewWriter writes the gzip header. If that fails, Add and Close return the error.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{out: out}
	w.write([]byte(header))
	return w
}

// Add writes packed, the compressed form of text, and returns its position in the file.
func (w *Writer) Add(text, packed []byte) (Span, error) {
	at := Span{w.size, len(packed)}
	w.sum.add(text)
	w.write(packed)
	return at, w.err
}

// Close writes the gzip trailer. It doesn't close the underlying writer.
func (w *Writer) Close() error {
	w.write(w.sum.ending())
	return w.err
}

func (w *Writer) write(data []byte) {
	if w.err == nil {
		_, w.err = w.out.Write(data)
		w.size += int64(len(data))
	}
}

// Compress returns a reader of the compressed form of the text in r.
func Compress(r io.Reader) io.Reader {
	c := &compressor{blocks: NewCutter(r)}
	c.file = NewWriter(&c.out)
	return c
}

type compressor struct {
	blocks   *Cutter
	block    []byte
	deflater Deflater
	file     *Writer
	out      bytes.Buffer
	atEnd    bool
}

func (c *compressor) Read(buffer []byte) (n int, err error) {
	if c.out.Len() > 0 || c.atEnd {
		return c.out.Read(buffer)
	}
	c.block, err = c.blocks.Next(c.block)
	c.atEnd = errors.Is(err, io.EOF)
	if c.atEnd {
		err = c.file.Close()
	} else if err == nil {
		_, err = c.file.Add(c.block, c.deflater.Block(c.block))
	}
	if err != nil {
		return 0, err
	}
	return c.out.Read(buffer)
}
