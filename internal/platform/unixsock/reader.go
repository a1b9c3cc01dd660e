package unixsock

import (
	"fmt"
	"io"
)

// firstBuffer is the initial size of a connection's read buffer, in bytes.
const firstBuffer = 1 << 10

// reader splits a stream into messages. Its buffer grows only as data arrives, so a
// header that announces a huge message allocates nothing.
type reader struct {
	src     io.Reader
	framing Framing
	limit   int // maximum size of a body
	keep    int // a buffer larger than this is shrunk between messages

	buf        []byte
	start, end int // bounds of the unconsumed data in buf
}

// pending reports whether part of the next message is already buffered.
func (r *reader) pending() bool { return r.end > r.start }

// next returns the body of the next message, including the header if Framing.Append is
// nil. The slice is valid until the next call. If next has to wait for the rest of a
// partly received message, it first calls the function began, once.
//
// The error is io.EOF if the stream ends between messages, ErrCut if it ends inside
// one, ErrTooLong, or the stream's own error.
func (r *reader) next(began func()) ([]byte, error) {
	r.shrink()
	notified := false
	for {
		message, size, err := r.take()
		if message != nil || err != nil {
			return message, err
		}
		if r.pending() && !notified {
			notified = true
			began()
		}
		if err := r.fill(size); err != nil {
			return nil, err
		}
	}
}

// take removes the next complete message from the buffer and returns it. If the message
// is incomplete, take returns nil, and size is the number of bytes that the buffer must
// hold: the whole message's length, or the header's length while the header is
// incomplete.
func (r *reader) take() (message []byte, size int, err error) {
	have := r.buf[r.start:r.end]
	head := r.framing.Header
	if len(have) < head {
		return nil, head, nil
	}
	body := r.framing.Size(have[:head])
	if body > uint64(r.limit) {
		return nil, 0, fmt.Errorf("%w: %d bytes, limit %d", ErrTooLong, body, r.limit)
	}
	size = head + int(body)
	if len(have) < size {
		return nil, size, nil
	}
	r.start += size
	if r.framing.Append == nil {
		return have[:size:size], size, nil
	}
	return have[head:size:size], size, nil
}

// fill reads once from the stream. size is the length of the message being read.
func (r *reader) fill(size int) error {
	if r.start == r.end {
		r.start, r.end = 0, 0
	}
	if r.end == len(r.buf) {
		r.grow(size)
	}
	n, err := r.src.Read(r.buf[r.end:])
	r.end += n
	switch {
	case n > 0 || err == nil:
		return nil
	case err != io.EOF:
		return err
	case r.pending():
		return ErrCut
	}
	return io.EOF
}

// grow makes room for more data. It moves the unconsumed data to the front of the
// buffer, or into a new buffer twice as long as that data. size is the length of the
// current message; grow doesn't allocate more than that message needs.
func (r *reader) grow(size int) {
	have := r.buf[r.start:r.end]
	want := max(2*len(have), firstBuffer)
	if size > firstBuffer {
		want = min(want, size)
	}
	into := r.buf
	if want > len(r.buf) {
		into = make([]byte, want)
	}
	r.end = copy(into, have)
	r.start = 0
	r.buf = into
}

// shrink replaces a buffer that grew for a large message with a small one.
func (r *reader) shrink() {
	if have := r.buf[r.start:r.end]; len(r.buf) > r.keep && len(have) <= r.keep/2 {
		r.buf = append(make([]byte, 0, max(firstBuffer, len(have))), have...)
		r.start, r.end = 0, len(have)
		r.buf = r.buf[:cap(r.buf)]
	}
}
