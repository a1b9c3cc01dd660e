package manifest

import (
	"errors"
	"fmt"
	"io"
	"strconv"
	"unicode/utf8"

	"testudo/internal/platform/jsontext"
)

const (
	maxText   = 64 << 10 // default maximum length of a decoded string, in bytes
	maxNumber = 512      // maximum length of a number, in characters
	maxDepth  = 32       // maximum nesting depth of a value that is skipped

	escapeLength = len(`\u0000`) // the longest input that can decode to a single byte
)

// scanner reads a stream of strict JSON in UTF-8 and bounds the size of each token.
type scanner struct {
	jsontext.Scanner[[]byte]
	scratch []byte // buffer for unescaping strings
}

func newScanner(r io.Reader, l Limits) scanner {
	maxToken := escapeLength * (max(maxText, l.PathBytes) + 1)
	return scanner{Scanner: jsontext.NewStream(&limitedReader{r: r, limit: l.Bytes}, maxToken)}
}

// limitedReader fails with ErrLimit once r has returned more than limit bytes.
type limitedReader struct {
	r           io.Reader
	read, limit int64
}

func (l *limitedReader) Read(p []byte) (int, error) {
	n, err := l.r.Read(p)
	if l.read += int64(n); l.read > l.limit {
		return 0, fmt.Errorf("%w: more than %d bytes", ErrLimit, l.limit)
	}
	return n, err
}

// malformed stops the scanner with ErrMetadata.
func (s *scanner) malformed(reason string) {
	s.Fail(fmt.Errorf("%w: %s at byte %d", ErrMetadata, reason, s.Offset()))
}

// finish checks that the input has ended. It returns the scanner's first error, which
// wraps ErrMetadata or ErrLimit unless it is a read error.
func (s *scanner) finish() error {
	err := s.End()
	if syntax, ok := errors.AsType[*jsontext.SyntaxError](err); ok {
		if len(s.Rest()) == 0 {
			return fmt.Errorf("%w: %w", ErrMetadata, io.ErrUnexpectedEOF)
		}
		return fmt.Errorf("%w: expected %s at byte %d", ErrMetadata, syntax.Want, syntax.Offset)
	}
	if errors.Is(err, jsontext.ErrTokenTooLong) {
		return fmt.Errorf("%w: %w", ErrLimit, err)
	}
	return err
}

// text reads a string of at most limit decoded bytes. The bytes are valid until the
// next token is read. The result unicode is false if the string contains an unpaired
// surrogate.
func (s *scanner) text(limit int) (text []byte, unicode bool) {
	text, escaped := s.RawString()
	unicode = true
	if escaped {
		var rest []byte
		for s.scratch, rest = jsontext.Unescape(s.scratch[:0], text); len(rest) > 0; unicode = false {
			s.scratch, rest = jsontext.Unescape(s.scratch, rest[escapeLength:])
		}
		text = s.scratch
	}
	if len(text) > limit {
		s.Fail(fmt.Errorf("%w: a string of more than %d bytes", ErrLimit, limit))
	} else if !utf8.Valid(text) {
		s.malformed("invalid UTF-8 in a string")
	}
	return text, unicode
}

// name reads an ASCII identifier such as a member name or a hash. It returns nil for a
// string with an unpaired surrogate, so that such a string matches nothing.
func (s *scanner) name() []byte {
	if name, unicode := s.text(maxText); unicode {
		return name
	}
	return nil
}

// bounded returns literal (a number, true, false or null) unchanged. It stops the
// scanner with an error if the literal is longer than maxNumber.
func (s *scanner) bounded(literal []byte) []byte {
	if len(literal) > maxNumber {
		s.malformed("number too long")
	}
	return literal
}

// number reads a number within the range of a float64.
func (s *scanner) number() float64 {
	f, err := strconv.ParseFloat(string(s.bounded(s.Number())), 64)
	if err != nil {
		s.malformed("number out of range")
	}
	return f
}

func (s *scanner) boolean() bool {
	value := s.Accept("true")
	if !value && !s.Accept("false") {
		s.Expected("true or false")
	}
	return value
}

// skip discards a value. Unlike jsontext.Scanner.Skip, it enforces the size limits and
// checks that strings are valid UTF-8.
func (s *scanner) skip(depth int) {
	switch c := s.Peek(); {
	case depth > maxDepth:
		s.malformed("nested too deep")
	case c == '{':
		for s.Enter('{'); s.More('}'); {
			s.name()
			s.Colon()
			s.skip(depth + 1)
		}
	case c == '[':
		for s.Enter('['); s.More(']'); {
			s.skip(depth + 1)
		}
	case c == '"':
		s.text(maxText)
	default:
		s.bounded(s.Literal())
	}
}
