package httpinput

import (
	"bufio"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/klauspost/compress/gzip"

	"testudo/internal/platform/admit"
)

const (
	maxBody     = 32 << 20 // both packed and unpacked
	firstBuffer = 16 << 10
	// minCharge is the memory that a small request counts for. It covers the decompressor and the writer.
	minCharge = 256 << 10

	gzipMagic = "\x1f\x8b"
)

var errLargeBody = refuse(http.StatusRequestEntityTooLarge, "the body has more than %d MiB; send smaller batches", maxBody>>20)

// buffer holds an unpacked body, and charges its memory to the sender.
type buffer struct {
	in     *Input
	sender string
	data   []byte
	free   func() // nil if nothing is charged
}

func (b *buffer) release() {
	if b.free != nil {
		b.free()
	}
}

// read fills the buffer. It recognises gzip also without Content-Encoding.
func (b *buffer) read(r Request) error {
	encoding := strings.ToLower(r.HTTP.Header.Get("Content-Encoding"))
	isPacked := encoding == "gzip" || encoding == "x-gzip"
	switch {
	case !isPacked && encoding != "" && encoding != "identity":
		return refuse(http.StatusUnsupportedMediaType, "the only supported compression is gzip")
	case r.HTTP.ContentLength > maxBody:
		return errLargeBody
	}
	if err := b.grow(max(int(r.HTTP.ContentLength), firstBuffer)); err != nil {
		return err
	}
	source := bufio.NewReader(&limitedBody{body: r.Body})
	start, _ := source.Peek(len(gzipMagic)) // the next read repeats an error
	if !isPacked && string(start) != gzipMagic {
		return b.fill(source)
	}
	unpacked, err := gzip.NewReader(source)
	if err == nil {
		err = b.fill(unpacked)
	}
	if _, hasStatus := errors.AsType[*refusal](err); err != nil && !hasStatus {
		return refuse(http.StatusBadRequest, "the body isn't valid gzip: %v", err)
	}
	return err
}

func (b *buffer) fill(source io.Reader) error {
	for {
		n, err := source.Read(b.data[len(b.data):cap(b.data)])
		b.data = b.data[:len(b.data)+n]
		switch {
		case len(b.data) > maxBody:
			return errLargeBody
		case errors.Is(err, io.EOF):
			return nil
		case err == nil && len(b.data) == cap(b.data):
			err = b.grow(min(4*len(b.data), maxBody))
		}
		if err != nil {
			return err
		}
	}
}

// grow makes room for size bytes, and for one more that reveals a longer body. One sender may use
// half of the input's memory.
func (b *buffer) grow(size int) (err error) {
	b.release()
	charge := int64(max(size, minCharge))
	b.free, err = b.in.memory.Take(b.sender, charge, func(own, total admit.Usage) error {
		if own.Bytes+charge > b.in.maxMemory/2 || total.Bytes+charge > b.in.maxMemory {
			return refuse(http.StatusTooManyRequests, "too many batches are arriving at once; try again")
		}
		return nil
	})
	if err == nil {
		b.data = append(make([]byte, 0, size+1), b.data...)
	}
	return err
}

// limitedBody limits a body as it arrives. It turns the network's errors into temporary refusals, so that
// they aren't mistaken for damaged gzip.
type limitedBody struct {
	body io.Reader
	read int
	err  error
}

func (w *limitedBody) Read(p []byte) (n int, _ error) {
	if w.err != nil {
		return 0, w.err
	}
	n, w.err = w.body.Read(p)
	w.read += n
	switch {
	case w.read > maxBody:
		w.err = errLargeBody
	case w.err != nil && !errors.Is(w.err, io.EOF):
		w.err = refuse(http.StatusServiceUnavailable, "the body broke off or stalled after %d bytes; try again", w.read)
	}
	return n, w.err
}
