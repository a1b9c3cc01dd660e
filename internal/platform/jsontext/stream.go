package jsontext

import (
	"errors"
	"io"
	"slices"
)

// ErrTokenTooLong is returned when a string or number of a stream exceeds its limit.
var ErrTokenTooLong = errors.New("JSON token too long")

const (
	streamBuffer  = 64 << 10 // initial size of a stream's buffer, in bytes
	maxEmptyReads = 100      // consecutive reads without data before io.ErrNoProgress
)

// NewStream returns a Strict scanner that reads from r. It reuses one buffer, so a slice
// that it returns is valid only until its next method call. The buffer grows only to
// hold a single token. If it holds more than maxToken bytes of an incomplete token, the
// scanner fails with ErrTokenTooLong.
func NewStream(r io.Reader, maxToken int) Scanner[[]byte] {
	buf := make([]byte, 0, min(maxToken, streamBuffer))
	var err error // read error, returned only after the data read with it is scanned
	return Scanner[[]byte]{refill: func(unread []byte) ([]byte, error) {
		if len(unread) > maxToken {
			return unread, ErrTokenTooLong
		}
		if len(unread) < len(buf) {
			buf = append(buf[:0], unread...)
		}
		buf = slices.Grow(buf, 1)
		for range maxEmptyReads {
			if err != nil {
				return buf, err
			}
			var n int
			if n, err = r.Read(buf[len(buf):cap(buf)]); n > 0 {
				buf = buf[:len(buf)+n]
				return buf, nil
			}
		}
		return buf, io.ErrNoProgress
	}}
}

// fill discards the consumed input of a stream and reads more. It reports whether there
// is more, and always returns false if the scanner is not a stream.
func (s *Scanner[T]) fill() bool {
	if s.refill == nil || s.failed {
		return false
	}
	text, err := s.refill(s.text[s.pos:])
	s.text, s.discarded, s.pos = text, s.discarded+s.pos, 0
	if err != nil && !errors.Is(err, io.EOF) {
		s.Fail(err)
	}
	return err == nil
}
