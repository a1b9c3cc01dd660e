package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"iter"
	"strings"
)

// Lines yields the lines of a stream as they arrive, without line ends and byte-order
// marks. Lines longer than limit bytes are cut to that length. A read error ends the
// sequence.
//
// It is meant for logs, so it accepts any input: damaged UTF-16 becomes U+FFFD. A lone
// CR counts as a line end only if the beginning of the stream contains no LF.
func Lines(r io.Reader, limit int) iter.Seq2[string, error] {
	return func(yield func(string, error) bool) {
		in, end, err := openStream(r)
		var line []byte
		for err == nil {
			line, err = readLine(line[:0], in, end, limit+len(byteOrderMark))
			if len(line) == 0 || err != nil && !errors.Is(err, io.EOF) {
				break
			}
			text := strings.TrimRight(strings.TrimPrefix(string(line), byteOrderMark), "\r\n"+endOfFileMark)
			if !yield(text[:min(len(text), limit)], nil) {
				return
			}
		}
		if !errors.Is(err, io.EOF) {
			yield("", err)
		}
	}
}

// openStream returns the stream as UTF-8, and the byte that ends its lines.
func openStream(r io.Reader) (in *bufio.Reader, end byte, err error) {
	in = bufio.NewReaderSize(r, sampleSize)
	sample, err := peekLine(in)
	if wide := detect(sample); wide != nil && err == nil {
		in = bufio.NewReaderSize(wide.codec.NewDecoder().Reader(in), sampleSize)
		sample, err = peekLine(in)
	}
	if bytes.IndexByte(sample, '\n') < 0 && bytes.IndexByte(sample, '\r') >= 0 {
		return in, '\r', err
	}
	return in, '\n', err
}

// peekLine blocks until in has buffered an LF, its buffer is full or the stream ends.
// It returns the buffered bytes without consuming them.
func peekLine(in *bufio.Reader) ([]byte, error) {
	for {
		_, err := in.Peek(in.Buffered() + 1)
		sample, _ := in.Peek(in.Buffered()) // peeking at bytes that are already buffered can't fail
		if errors.Is(err, io.EOF) || errors.Is(err, bufio.ErrBufferFull) {
			return sample, nil
		}
		if err != nil || bytes.IndexByte(sample, '\n') >= 0 {
			return sample, err
		}
	}
}

// readLine reads up to and including the next occurrence of the byte end. It appends at
// most the first limit bytes to line, which is empty, and discards the rest.
func readLine(line []byte, in *bufio.Reader, end byte, limit int) ([]byte, error) {
	for {
		part, err := in.ReadSlice(end)
		line = append(line, part[:min(len(part), limit-len(line))]...)
		if !errors.Is(err, bufio.ErrBufferFull) {
			return line, err
		}
	}
}
