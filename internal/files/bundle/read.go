package bundle

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zlib"
)

// readBuffer is the size of the buffer for reading a bundle, in bytes.
const readBuffer = 64 << 10

// Read reads a bundle from r and calls the callback for every file in it, in order. The
// callback must not use content after it returns. It need not read all of the content:
// Read consumes the rest to verify it. An error from the callback stops Read and is
// returned wrapped.
//
// Paths are clean, relative and unique, but otherwise unchecked. The callback should
// decide whether a path is allowed before it reads the content.
//
// Read may also return ErrMalformed, ErrPath, ErrDuplicate, a *LimitError, or an error
// from ctx or r.
func Read(ctx context.Context, r io.Reader, l Limits, each func(path string, content io.Reader) error) error {
	p := &parser{
		source: source{ctx: ctx, r: r},
		limits: l.orDefault(),
		paths:  make(map[string]struct{}),
	}
	p.r = bufio.NewReaderSize(&p.source, readBuffer)
	p.left = p.limits.TotalBytes
	for more := true; more; {
		path, err := p.path()
		if err != nil {
			return fmt.Errorf("reading the path of member %d: %w", len(p.paths)+1, err)
		}
		if err := p.member(path, each); err != nil {
			return fmt.Errorf("member %q: %w", path, err)
		}
		if more, err = p.next(); err != nil {
			return fmt.Errorf("reading after member %q: %w", path, err)
		}
	}
	return nil
}

// source wraps the reader of a bundle and remembers its error, to distinguish I/O
// errors from malformed data.
type source struct {
	ctx context.Context
	r   io.Reader
	err error
}

func (s *source) Read(b []byte) (int, error) {
	if err := s.ctx.Err(); err != nil {
		s.err = err
		return 0, err
	}
	n, err := s.r.Read(b)
	if err != nil && !errors.Is(err, io.EOF) {
		s.err = err
	}
	return n, err
}

type parser struct {
	source source
	r      *bufio.Reader
	zlib   io.ReadCloser // reused for all members
	limits Limits
	left   int64 // remaining bytes of Limits.TotalBytes
	paths  map[string]struct{}
	buf    []byte
}

// malformed returns an ErrMalformed with the given cause. If the underlying reader has
// failed, it returns that I/O error instead.
func (p *parser) malformed(why error) error {
	if p.source.err != nil {
		return p.source.err
	}
	return fmt.Errorf("%w: %w", ErrMalformed, why)
}

var (
	errEnd       = errors.New("unexpected end")
	errSeparator = errors.New("path is cut by a file separator")
)

// path reads and validates a member's path, and consumes the path separator.
func (p *parser) path() (string, error) {
	if len(p.paths) >= p.limits.Members {
		return "", &LimitError{limitMembers, int64(p.limits.Members)}
	}
	p.buf = p.buf[:0]
	for !bytes.HasSuffix(p.buf, []byte(pathSeparator)) {
		if len(p.buf) >= p.limits.PathBytes+separatorSize {
			return "", &LimitError{limitPath, int64(p.limits.PathBytes)}
		}
		b, err := p.r.ReadByte()
		if err != nil {
			return "", p.malformed(errEnd)
		}
		p.buf = append(p.buf, b)
		if bytes.HasSuffix(p.buf, []byte(fileSeparator)) {
			return "", p.malformed(errSeparator)
		}
	}
	path := string(p.buf[:len(p.buf)-separatorSize])
	if err := CheckPath(path); err != nil {
		return "", err
	}
	if _, twice := p.paths[path]; twice {
		return "", fmt.Errorf("%w: %q", ErrDuplicate, path)
	}
	p.paths[path] = struct{}{}
	return path, nil
}

// member passes the content of one file to the callback, and then discards whatever the
// callback didn't read.
func (p *parser) member(path string, each func(string, io.Reader) error) error {
	c := &content{p: p, left: p.limits.MemberBytes}
	if err := p.inflate(); err != nil {
		return p.malformed(err)
	}
	err := each(path, c)
	if c.err == nil && err == nil {
		_, err = io.Copy(io.Discard, c)
	}
	if c.err != nil && !errors.Is(c.err, io.EOF) && !errors.Is(err, c.err) {
		err = c.err // report the read error even if the callback ignored or replaced it
	}
	if c.err == nil {
		c.err = errStale
	}
	return err
}

// inflate starts reading a zlib stream. p.r is an io.ByteReader, so zlib doesn't read
// beyond the end of the stream.
func (p *parser) inflate() (err error) {
	if p.zlib == nil {
		p.zlib, err = zlib.NewReader(p.r)
		return err
	}
	return p.zlib.(zlib.Resetter).Reset(p.r, nil)
}

// next skips to the end of the next file separator and reports whether it found one.
// Normally the separator follows a member directly.
func (p *parser) next() (bool, error) {
	matched := 0
	for matched < separatorSize {
		b, err := p.r.ReadByte()
		switch {
		case errors.Is(err, io.EOF):
			return false, nil
		case err != nil:
			return false, err
		case b == fileSeparator[matched]:
			matched++
		case b == fileSeparator[0]:
			matched = 1
		default:
			matched = 0
		}
	}
	return true, nil
}

// errStale is returned when a member's content is read after the callback has returned.
var errStale = errors.New("content read after the callback returned")

// content reads a member's uncompressed content and enforces the limits.
type content struct {
	p    *parser
	left int64
	err  error
}

func (c *content) Read(b []byte) (int, error) {
	if c.err != nil || len(b) == 0 {
		return 0, c.err
	}
	if err := c.p.source.ctx.Err(); err != nil {
		c.err = err
		return 0, err
	}
	// Read one byte beyond the limit to detect content that is too long.
	allowed := min(c.left, c.p.left)
	if int64(len(b)) > allowed {
		b = b[:allowed+1]
	}
	n, err := c.p.zlib.Read(b)
	if int64(n) > allowed {
		n = int(allowed)
		err = &LimitError{limitMember, c.p.limits.MemberBytes}
		if c.left > c.p.left {
			err = &LimitError{limitTotal, c.p.limits.TotalBytes}
		}
	} else if err != nil && !errors.Is(err, io.EOF) {
		err = c.p.malformed(err)
	}
	c.left -= int64(n)
	c.p.left -= int64(n)
	c.err = err
	return n, err
}
