package jsontext

import (
	"math"
	"math/bits"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// AppendRaw appends s as a JSON string the way cJSON does. It escapes quotes,
// backslashes and control characters, and copies all other bytes, even invalid UTF-8.
func AppendRaw[T Text](dst []byte, s T) []byte {
	return append(AppendRawContent(append(dst, '"'), s), '"')
}

// AppendRawContent is AppendRaw without the enclosing quotes.
func AppendRawContent[T Text](dst []byte, s T) []byte {
	for {
		n := plainPrefix(s, anyByte)
		dst = append(dst, s[:n]...)
		if n == len(s) {
			return dst
		}
		dst, s = appendEscape(dst, rune(s[n])), s[n+1:]
	}
}

// AppendCString is AppendRaw for a C string: it drops the first NUL byte of s and
// everything after it.
func AppendCString[T Text](dst []byte, s T) []byte {
	for i := plainPrefix(s, anyByte); i < len(s); i++ {
		if s[i] == 0 {
			return AppendRaw(dst, s[:i])
		}
	}
	return AppendRaw(dst, s)
}

// AppendASCII appends s as a JSON string the way Python's json.dumps does: it escapes
// everything but printable ASCII. Each byte of invalid UTF-8 becomes \ufffd.
func AppendASCII[T Text](dst []byte, s T) []byte {
	dst = append(dst, '"')
	for {
		n := plainPrefix(s, onlyASCII)
		dst = append(dst, s[:n]...)
		if s = s[n:]; len(s) == 0 {
			return append(dst, '"')
		}
		if s[0] == '"' { // by far the most common escape in JSON nested in a string
			dst, s = append(dst, '\\', '"'), s[1:]
			continue
		}
		r, size := decodeRune(s)
		dst, s = appendEscape(dst, r), s[size:]
	}
}

// AppendUTF8 appends s as a JSON string the way encoding/json does with HTML escaping
// turned off: it escapes quotes, backslashes, control characters, U+2028 and U+2029.
// Each byte of invalid UTF-8 becomes \ufffd.
func AppendUTF8[T Text](dst []byte, s T) []byte {
	dst = append(dst, '"')
	for {
		n := plainPrefix(s, onlyASCII)
		dst = append(dst, s[:n]...)
		if s = s[n:]; len(s) == 0 {
			return append(dst, '"')
		}
		r, size := decodeRune(s)
		if r < del || r == '\u2028' || r == '\u2029' || r == utf8.RuneError && size == 1 {
			dst = appendEscape(dst, r)
		} else {
			dst = append(dst, s[:size]...)
		}
		s = s[size:]
	}
}

// AppendFloat appends f the way cJSON does: with at most 15 significant digits, or with
// 17 if 15 would be off by more than a float64's precision. Infinity and NaN become null.
func AppendFloat(dst []byte, f float64) []byte {
	const epsilon = 0x1p-52
	switch {
	case math.IsInf(f, 0) || math.IsNaN(f):
		return append(dst, "null"...)
	case f != 0 && f == math.Trunc(f) && math.Abs(f) < 1e15: // the same digits, faster; -0 keeps its sign
		return strconv.AppendInt(dst, int64(f), 10)
	}
	start := len(dst)
	dst = strconv.AppendFloat(dst, f, 'g', 15, 64)
	if g, _ := strconv.ParseFloat(string(dst[start:]), 64); math.Abs(f-g) > max(math.Abs(f), math.Abs(g))*epsilon {
		dst = strconv.AppendFloat(dst[:start], f, 'g', 17, 64)
	}
	return dst
}

// AppendArray appends list as a JSON array with a space after each comma, the way
// Python's json.dumps does. It calls element to append each element.
func AppendArray[E any](dst []byte, list []E, element func([]byte, E) []byte) []byte {
	dst = append(dst, '[')
	for i, e := range list {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		dst = element(dst, e)
	}
	return append(dst, ']')
}

// IsPlain reports whether s is free of quotes, backslashes and control characters, so
// that AppendRaw would copy it unchanged.
func IsPlain[T Text](s T) bool { return plainPrefix(s, anyByte) == len(s) }

// IsPlainASCII reports whether s is printable ASCII without quotes and backslashes, so
// that every Append function would copy it unchanged.
func IsPlainASCII[T Text](s T) bool { return plainPrefix(s, onlyASCII) == len(s) }

const (
	del   = 0x7f
	ones  = 0x0101010101010101 // 1 in each byte of a word
	highs = 0x80 * ones        // the high bit of each byte

	// Masks for plainPrefix.
	anyByte   = 0
	onlyASCII = highs
)

// plainPrefix returns the number of bytes in s before the first quote, backslash or
// control character. With the mask onlyASCII it also stops at DEL and higher bytes.
func plainPrefix[T Text](s T, mask uint64) int {
	i := 0
	for ; i+8 <= len(s); i += 8 {
		b := s[i : i+8]
		w := uint64(b[0]) | uint64(b[1])<<8 | uint64(b[2])<<16 | uint64(b[3])<<24 |
			uint64(b[4])<<32 | uint64(b[5])<<40 | uint64(b[6])<<48 | uint64(b[7])<<56
		// Test eight bytes at once: each term sets the high bit of the bytes that it
		// matches. A carry can also mark a wrong byte, but only above a true match.
		hits := ((w-ones*' ')|((w^ones*'"')-ones)|((w^ones*'\\')-ones))&^w&highs | (w|(w+ones))&mask
		if hits != 0 {
			return i + bits.TrailingZeros64(hits)/8
		}
	}
	for ; i < len(s); i++ {
		if c := s[i]; c < ' ' || c == '"' || c == '\\' || c >= del && mask != 0 {
			break
		}
	}
	return i
}

func decodeRune[T Text](s T) (r rune, size int) {
	return utf8.DecodeRuneInString(string(s[:min(len(s), utf8.UTFMax)]))
}

// escapeLetters maps a character to the letter of its two-character escape.
var escapeLetters = [...]byte{'"': '"', '\\': '\\', '\b': 'b', '\f': 'f', '\n': 'n', '\r': 'r', '\t': 't'}

// appendEscape appends the shortest escape of r.
func appendEscape(dst []byte, r rune) []byte {
	const hex = "0123456789abcdef"
	switch {
	case int(r) < len(escapeLetters) && escapeLetters[r] != 0:
		return append(dst, '\\', escapeLetters[r])
	case r > 0xffff:
		high, low := utf16.EncodeRune(r)
		return appendEscape(appendEscape(dst, high), low)
	}
	return append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
}
