package logging

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Length limits for the parts of a log line. Longer text is truncated and ends with
// "…". A truncated message or attribute value also shows how many bytes were omitted.
const (
	maxMessage = 64 << 10 // bytes in a message
	maxValue   = 8 << 10  // bytes in an attribute value
	maxQuoted  = 256      // characters in a tag, a task or a peer's text
)

// Quote makes a peer's text safe to include in a log message. It uses Go escapes for
// backslashes, control characters, invisible characters and invalid UTF-8, and neither
// adds nor escapes quotes. Text longer than 256 characters is truncated and ends with
// "…". For an attribute value use Cut instead.
func Quote(s string) string {
	if len(s) <= maxQuoted && isPrintableASCII(s) && !strings.Contains(s, `\`) {
		return s
	}
	return string(appendQuoted(nil, s, maxQuoted, `\`))
}

// Printable is like Quote for a message that tells people what to type. It leaves backslashes
// as they are, and truncates at 1,024 characters.
func Printable(s string) string { return string(appendQuoted(nil, s, 4*maxQuoted, "")) }

// Cut truncates a peer's text to 256 characters and a final "…", for use as an
// attribute value. It escapes nothing, because the handler escapes attribute values.
func Cut(s string) string {
	if len(s) <= maxQuoted {
		return s
	}
	n := 0
	for i := range s {
		if n == maxQuoted {
			return s[:i] + "…"
		}
		n++
	}
	return s
}

// appendQuoted appends at most limit characters of s. It escapes unprintable characters
// and the ASCII characters in special.
func appendQuoted(dst []byte, s string, limit int, special string) []byte {
	for i, n := 0, 0; i < len(s); n++ {
		if n == limit {
			return append(dst, "…"...)
		}
		r, size := utf8.DecodeRuneInString(s[i:])
		switch {
		case r == '\\' && strings.Contains(special, `\`):
			dst = append(dst, `\\`...)
		case r < utf8.RuneSelf && strings.IndexByte(special, byte(r)) >= 0:
			dst = appendByte(dst, byte(r))
		default:
			dst = appendRune(dst, r, size, s[i])
		}
		i += size
	}
	return dst
}

// appendRune appends r, escaped unless it is printable. size and first are the length
// and first byte of its encoding. For invalid UTF-8 it appends first as a hexadecimal
// escape.
func appendRune(dst []byte, r rune, size int, first byte) []byte {
	switch {
	case r == utf8.RuneError && size == 1:
		return appendByte(dst, first)
	case strconv.IsPrint(r):
		return utf8.AppendRune(dst, r)
	}
	escaped := strconv.AppendQuoteRune(nil, r)
	return append(dst, escaped[1:len(escaped)-1]...)
}

func appendByte(dst []byte, b byte) []byte {
	const hex = "0123456789abcdef"
	return append(dst, '\\', 'x', hex[b>>4], hex[b&15])
}

// appendMessage appends a record's message, escaped and truncated.
func appendMessage(dst []byte, s string) []byte {
	s, left := shorten(s, maxMessage)
	if isPrintableASCII(s) {
		dst = append(dst, s...)
	} else {
		dst = appendQuoted(dst, s, len(s), "")
	}
	return appendOmitted(dst, left)
}

// appendName appends a tag or task. It escapes brackets, which would end the field
// early.
func appendName(dst []byte, s string) []byte {
	if len(s) <= maxQuoted && isPrintableASCII(s) && !strings.ContainsAny(s, "[]") {
		return append(dst, s...)
	}
	return appendQuoted(dst, s, maxQuoted, "[]")
}

// appendValue appends an attribute value, in double quotes unless it is a single plain
// word.
func appendValue(dst []byte, s string) []byte {
	s, left := shorten(s, maxValue)
	if left > 0 {
		return strconv.AppendQuote(dst, s+string(appendOmitted(nil, left)))
	}
	if s != "" && isPrintableASCII(s) && !strings.ContainsAny(s, ` "'=\`) {
		return append(dst, s...)
	}
	return strconv.AppendQuote(dst, s)
}

// shorten truncates s to at most limit bytes without splitting a character. It also
// returns the number of bytes omitted.
func shorten(s string, limit int) (cut string, left int) {
	if len(s) <= limit {
		return s, 0
	}
	n := limit
	for range utf8.UTFMax - 1 {
		if utf8.RuneStart(s[n]) {
			break
		}
		n--
	}
	return s[:n], len(s) - n
}

func appendOmitted(dst []byte, left int) []byte {
	if left == 0 {
		return dst
	}
	dst = append(dst, "…(+"...)
	dst = strconv.AppendInt(dst, int64(left), 10)
	return append(dst, " bytes)"...)
}

// isPrintableASCII reports whether s consists of printable ASCII characters only.
func isPrintableASCII(s string) bool {
	for i := range len(s) {
		if s[i] < ' ' || s[i] > '~' {
			return false
		}
	}
	return true
}

// Shorten returns at most limit bytes of text, and a final "…" if there are more.
func Shorten[Text string | []byte](text Text, limit int) string {
	if len(text) <= limit {
		return string(text)
	}
	return strings.ToValidUTF8(string(text[:limit]), "") + "…"
}
