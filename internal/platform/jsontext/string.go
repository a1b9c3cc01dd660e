package jsontext

import (
	"encoding/binary"
	"math/bits"
	"slices"
	"unicode/utf16"
	"unicode/utf8"
)

// unitLength is the length of the escape \uXXXX, which holds one UTF-16 code unit.
const unitLength = 6

// RawString consumes a string. It returns the undecoded text between the quotes, and
// whether that text contains an escape.
func (s *Scanner[T]) RawString() (raw T, escaped bool) {
	if !s.take('"') && !s.accept('"') {
		s.Expected("a text")
		return raw, false
	}
	for n := 0; ; {
		rest := s.text[s.pos:]
		n += PlainPrefix(rest[n:])
		if n < len(rest) && rest[n] == '"' {
			s.pos += n + 1
			return rest[:n], escaped
		}
		if len(rest)-n < unitLength && s.fill() {
			continue
		}
		switch rest = s.text[s.pos:]; { // reslice, because s.fill may have moved the buffered text
		case n < len(rest) && rest[n] < ' ' && s.dialect == Lenient:
			n++
		case n+1 < len(rest) && rest[n] == '\\' && (s.dialect != Strict || isEscape(rest[n:])):
			n, escaped = n+2, true
		default:
			s.pos += n
			s.failInString()
			return raw, false
		}
	}
}

// String consumes a string and returns it decoded, as AppendString does. It allocates
// only if the string contains an escape.
func (s *Scanner[T]) String() T {
	raw, escaped := s.RawString()
	if !escaped {
		return raw
	}
	s.pos -= len(raw) + len(`"`) // go back to just after the opening quote
	return T(s.appendContent(make([]byte, 0, len(raw))))
}

// AppendString consumes a string and appends it to dst, decoded. An unpaired surrogate
// becomes U+FFFD, and any other invalid escape is an error in every dialect.
//
// The result is never longer than the input, so passing s.Rest()[:0] decodes a byte
// slice in place.
func (s *Scanner[T]) AppendString(dst []byte) []byte {
	if !s.accept('"') {
		s.Expected("a text")
		return dst
	}
	return s.appendContent(dst)
}

// appendContent is like AppendString, but starts after the opening quote.
func (s *Scanner[T]) appendContent(dst []byte) []byte {
	for {
		var rest T
		dst, rest = unescape(dst, s.text[s.pos:], s.dialect != Lenient)
		s.pos = len(s.text) - len(rest)
		switch {
		case len(rest) > 0 && rest[0] == '"':
			s.pos++
			return dst
		case len(rest) < 2*unitLength && s.fill(): // an escape may be cut off at the end of the buffer: read more and retry
		case codeUnit(s.Rest()) >= 0: // an unpaired surrogate
			dst = utf8.AppendRune(dst, utf8.RuneError)
			s.pos += unitLength
		default:
			s.failInString()
			return dst
		}
	}
}

// failInString records why a string cannot continue at the current position.
func (s *Scanner[T]) failInString() {
	switch rest := s.text[s.pos:]; {
	case len(rest) > 0 && rest[0] != '\\':
		s.Expected("no control character")
	case len(rest) < 2:
		s.Expected("the end of a text")
	case rest[1] == 'u':
		s.Expected("four hexadecimal digits")
	default:
		s.Expected("an escape")
	}
}

// Unescape decodes a result of RawString and appends it to dst. It stops at an invalid
// escape, an unpaired surrogate or an unescaped quote and returns the text from there
// on, so that the caller can apply its own rule. If it decodes everything, rest is empty.
func Unescape[T Text](dst []byte, raw T) (out []byte, rest T) { return unescape(dst, raw, false) }

// UnescapeShort appends text to dst with its two-character escapes decoded. It stops at a
// quote, a control character or any other escape, and returns the text from there on. It is
// several times faster than Unescape, because it copies eight bytes at a time.
func UnescapeShort(dst []byte, text string) (out []byte, rest string) {
	read, written := 0, len(dst)
	dst = slices.Grow(dst, len(text))[:written+len(text)]
	for read+8 < len(text) {
		w := load(text[read : read+8])
		binary.LittleEndian.PutUint64(dst[written:], w)
		hits := markSpecial(w) &^ w & highs
		if hits == 0 {
			read, written = read+8, written+8
			continue
		}
		n := bits.TrailingZeros64(hits) / 8
		read, written = read+n, written+n
		c := unescaped[text[read+1]]
		if text[read] != '\\' || c == 0 {
			return dst[:written], text[read:]
		}
		dst[written] = c
		read, written = read+2, written+1
	}
	tailRead, tailWritten := unescapeSimple(dst[written:], text[read:])
	return dst[:written+tailWritten], text[read+tailRead:]
}

// unescaped maps the letter of a two-character escape to its character.
var unescaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

// unescape implements Unescape. If stopAtControl is set, it also stops at an unescaped
// control character.
func unescape[T Text](dst []byte, text T, stopAtControl bool) (out []byte, rest T) {
	for {
		read, written := unescapeSimple(dst[len(dst):cap(dst)], text)
		dst = dst[:len(dst)+written]
		text = text[read:]
		if len(text) == 0 || text[0] == '"' {
			return dst, text
		}
		switch r, size := escapedRune(text); {
		case size > 0:
			dst, text = utf8.AppendRune(dst, r), text[size:]
		case text[0] < ' ' && !stopAtControl:
			dst, text = append(dst, text[0]), text[1:]
		case len(dst) == cap(dst): // unescapeSimple may have stopped because dst is full
			dst = slices.Grow(dst, 1)
		default:
			return dst, text
		}
	}
}

// unescapeSimple decodes plain bytes and two-character escapes into dst, until it meets
// anything else or dst is full. It is separate from unescape because a loop without
// function calls is much faster; see BenchmarkDecode in package chunks.
func unescapeSimple[T Text](dst []byte, text T) (read, written int) {
	for ; uint(read) < uint(len(text)) && uint(written) < uint(len(dst)); read, written = read+1, written+1 {
		if c := text[read]; !special[c] {
			dst[written] = c
		} else if c == '\\' && read+1 < len(text) && unescaped[text[read+1]] != 0 {
			read++
			dst[written] = unescaped[text[read]]
		} else {
			break
		}
	}
	return read, written
}

// isEscape reports whether text starts with a valid escape. text must begin with a
// backslash and have at least two bytes.
func isEscape[T Text](text T) bool { return unescaped[text[1]] != 0 || codeUnit(text) >= 0 }

// escapedRune decodes the \uXXXX escape or surrogate pair at the start of text. The size
// is 0 if there is neither, or if the surrogate is unpaired.
func escapedRune[T Text](text T) (r rune, size int) {
	switch r = codeUnit(text); {
	case r < 0:
		return 0, 0
	case !utf16.IsSurrogate(r):
		return r, unitLength
	}
	if r = utf16.DecodeRune(r, codeUnit(text[unitLength:])); r == utf8.RuneError {
		return 0, 0
	}
	return r, 2 * unitLength
}

// codeUnit returns the value of the \uXXXX escape at the start of text, or -1.
func codeUnit[T Text](text T) rune {
	if len(text) < unitLength || text[0] != '\\' || text[1] != 'u' {
		return -1
	}
	var unit rune
	for i := 2; i < unitLength; i++ {
		switch c, lower := text[i], text[i]|0x20; {
		case isDigit(c):
			unit = unit<<4 | rune(c-'0')
		case 'a' <= lower && lower <= 'f':
			unit = unit<<4 | rune(lower-'a'+10)
		default:
			return -1
		}
	}
	return unit
}
