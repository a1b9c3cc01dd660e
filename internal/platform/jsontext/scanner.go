package jsontext

import "fmt"

// Dialect selects the input that a Scanner accepts. No dialect checks UTF-8.
type Dialect uint8

const (
	// Strict accepts what encoding/json accepts.
	Strict Dialect = iota
	// Shallow is like Strict, but doesn't validate the inside of a token; that is left
	// to the code that decodes it. Any run of digits, signs, points and exponent
	// letters counts as a number if it contains a digit. RawString and Skip don't check
	// escapes.
	Shallow
	// Lenient accepts the extensions of the C library cJSON: a leading byte order mark,
	// control characters as white space and inside strings, and numbers such as "01", "1."
	// and "-.5". RawString and Skip don't check escapes.
	Lenient
)

// SyntaxError describes invalid input. Its text follows Python's JSONDecodeError.
type SyntaxError struct {
	Want   string // what was expected, such as "a value"
	Offset int    // position of the error, in bytes from the start of the input
}

func (e *SyntaxError) Error() string { return fmt.Sprintf("Expecting %s: char %d", e.Want, e.Offset) }

// Scanner reads JSON one token at a time. Each method skips leading white space, and
// returns parts of the input instead of copies where it can.
//
// The scanner keeps its first error. After an error More returns false and the results
// of other methods are meaningless, so a caller needs to check only once:
//
//	for s.Enter('{'); s.More('}'); {
//		if s.Key() == "name" {
//			name = s.String()
//		} else {
//			s.Skip(maxDepth)
//		}
//	}
//	return s.End()
type Scanner[T Text] struct {
	text    T
	pos     int
	dialect Dialect
	first   bool // the next element is the first of its object or array
	failed  bool
	syntax  SyntaxError // not a pointer, so that rejecting input allocates nothing
	err     error       // an error other than a syntax error

	// For streams only; see NewStream.
	refill    func(unread T) (T, error)
	discarded int // offset in the stream at which the field "text" begins
}

// NewScanner returns a scanner at the start of text.
func NewScanner[T Text](text T, dialect Dialect) Scanner[T] {
	const byteOrderMark = "\ufeff"
	s := Scanner[T]{text: text, dialect: dialect}
	if dialect == Lenient && hasPrefix(text, byteOrderMark) {
		s.pos = len(byteOrderMark)
	}
	return s
}

// OK reports whether the scanner has had no error.
func (s *Scanner[T]) OK() bool { return !s.failed }

// Err returns the first error: a *SyntaxError, an error passed to Fail, or an error of
// the stream. It returns nil if there was none.
func (s *Scanner[T]) Err() error {
	if !s.failed || s.err != nil {
		return s.err
	}
	return new(s.syntax)
}

// Fail stops the scanner with err, unless it has failed already.
func (s *Scanner[T]) Fail(err error) {
	if !s.failed {
		s.failed, s.err = true, err
	}
}

// Expected stops the scanner with a SyntaxError at the current offset, unless it has
// failed already.
func (s *Scanner[T]) Expected(want string) {
	if !s.failed {
		s.failed, s.syntax = true, SyntaxError{Want: want, Offset: s.Offset()}
	}
}

// End checks that only white space is left, and returns Err.
func (s *Scanner[T]) End() error {
	s.Peek()
	if s.pos < len(s.text) {
		s.Expected("the end")
	}
	return s.Err()
}

// Offset returns the number of bytes consumed.
func (s *Scanner[T]) Offset() int { return s.discarded + s.pos }

// Rest returns the unread input, including leading white space. On a stream it returns
// only the buffered part.
func (s *Scanner[T]) Rest() T { return s.text[s.pos:] }

// Peek returns the first byte of the next token without consuming it, or 0 at the end.
func (s *Scanner[T]) Peek() byte {
	if s.pos < len(s.text) && s.text[s.pos] > ' ' {
		return s.text[s.pos]
	}
	return s.skipSpace()
}

func (s *Scanner[T]) skipSpace() byte {
	for ; s.pos < len(s.text) || s.fill(); s.pos++ {
		c := s.text[s.pos]
		if c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' && s.dialect != Lenient {
			return c
		}
	}
	return 0
}

// take consumes the next byte if it is c, without skipping white space, and reports
// whether it did. Unlike the method accept, it can be inlined, so hot paths try it
// first.
func (s *Scanner[T]) take(c byte) bool {
	if s.pos < len(s.text) && s.text[s.pos] == c {
		s.pos++
		return true
	}
	return false
}

// accept is like take, but skips white space first.
func (s *Scanner[T]) accept(c byte) bool {
	if s.take(' ') && s.take(c) { // fast path: Python writes exactly one space after a comma or colon
		return true
	}
	return s.skipSpace() == c && s.take(c)
}

// Accept consumes literal if it comes next, and reports whether it did.
func (s *Scanner[T]) Accept(literal string) bool {
	if !hasPrefix(s.Rest(), literal) {
		s.skipSpace()
		for len(s.Rest()) < len(literal) {
			if !s.fill() {
				return false
			}
		}
		if !hasPrefix(s.Rest(), literal) {
			return false
		}
	}
	s.pos += len(literal)
	return true
}

// Enter consumes the opening bracket, '{' or '[', of an object or array.
func (s *Scanner[T]) Enter(opening byte) {
	s.first = true
	switch {
	case s.take(opening) || s.accept(opening):
	case opening == '{':
		s.Expected("an object")
	default:
		s.Expected("a list")
	}
}

// More reports whether the current object or array has another element, which the
// caller must then consume. It consumes the comma or the closing bracket.
func (s *Scanner[T]) More(closing byte) bool {
	first := s.first
	s.first = false
	switch {
	case s.failed:
	case first:
		return s.Peek() != closing || !s.take(closing)
	case s.take(','):
		return true
	case s.take(closing) || s.accept(closing):
	case s.accept(','): // slow path: white space before the comma
		return true
	case closing == '}':
		s.Expected("',' or '}'")
	default:
		s.Expected("',' or ']'")
	}
	return false
}

// Key consumes the name of an object member and the colon, and returns the decoded name.
func (s *Scanner[T]) Key() T {
	key := s.String()
	if s.refill != nil {
		key = T(string(key)) // copy the key, because reading the colon may overwrite the buffer
	}
	s.Colon()
	return key
}

// Colon consumes the colon after the name of an object member.
func (s *Scanner[T]) Colon() {
	if !s.take(':') && !s.accept(':') {
		s.Expected("':'")
	}
}

// Skip consumes one value with at most maxDepth levels of objects and arrays.
func (s *Scanner[T]) Skip(maxDepth int) {
	switch c := s.Peek(); {
	case c == '"':
		s.RawString()
	case c != '{' && c != '[':
		s.Literal()
	case maxDepth <= 0:
		s.Expected("less nesting")
	case c == '[':
		for s.Enter('['); s.More(']'); {
			s.Skip(maxDepth - 1)
		}
	default:
		for s.Enter('{'); s.More('}'); {
			s.RawString()
			s.Colon()
			s.Skip(maxDepth - 1)
		}
	}
}

// Value is like Skip, but returns the text of the value. It must not be used on a stream.
func (s *Scanner[T]) Value(maxDepth int) T {
	s.Peek()
	start := s.pos
	s.Skip(maxDepth)
	return s.text[start:s.pos]
}

func hasPrefix[T Text](text T, prefix string) bool {
	return len(text) >= len(prefix) && string(text[:len(prefix)]) == prefix
}

// Validate returns a *SyntaxError unless text is one Strict JSON value with at most
// maxDepth levels of objects and arrays.
func Validate[T Text](text T, maxDepth int) error {
	s := NewScanner(text, Strict)
	s.Skip(maxDepth)
	return s.End()
}

// IsDeeper reports whether text has more than maxDepth levels of objects and arrays. It
// only counts the brackets outside strings, so text need not be valid JSON.
func IsDeeper(text []byte, maxDepth int) bool {
	depth, inString := 0, false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case inString && c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			depth++
			if depth > maxDepth {
				return true
			}
		case c == '}' || c == ']':
			depth--
		}
	}
	return false
}
