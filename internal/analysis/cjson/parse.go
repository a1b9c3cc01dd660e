// Package cjson reads and writes JSON as the original's library does, byte for byte.
package cjson

import (
	"bytes"
	"math"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"testudo/internal/platform/jsonescape"
)

// maxNesting is how deep objects and arrays can be nested.
const maxNesting = 1000

// Parser reads a JSON text value by value. It is more lenient than the standard:
// control characters can stand in strings, and numbers such as 01 and 1. are valid.
type Parser struct {
	Printed []byte // what Print has written

	text  string
	pos   int
	depth int
	plain []byte // memory for a string without its escapes
}

// byteOrderMark can stand in front of a text.
const byteOrderMark = "\xef\xbb\xbf"

// Reset prepares p for another text. It keeps the memory of p.
func (p *Parser) Reset(text string) {
	p.text, p.pos, p.depth, p.Printed = text, 0, 0, p.Printed[:0]
	if strings.HasPrefix(text, byteOrderMark) {
		p.pos = len(byteOrderMark)
	}
}

// AtEnd returns whether all of the text has been read.
func (p *Parser) AtEnd() bool { return p.pos == len(p.text) }

// Peek skips blanks and returns the next character, 0 at the end.
func (p *Parser) Peek() byte {
	for ; p.pos < len(p.text); p.pos++ {
		if c := p.text[p.pos]; c > ' ' {
			return c
		}
	}
	return 0
}

// accept moves over c if it is the next character.
func (p *Parser) accept(c byte) bool {
	if p.Peek() != c {
		return false
	}
	p.pos++
	return true
}

// Skip moves over text if that comes next, behind blanks.
func (p *Parser) Skip(text string) bool {
	p.Peek()
	if !strings.HasPrefix(p.text[p.pos:], text) {
		return false
	}
	p.pos += len(text)
	return true
}

// List reads an object or array up to its last character. It calls item where
// each item starts.
func (p *Parser) List(end byte, item func() bool) bool {
	if p.depth == maxNesting {
		return false
	}
	p.depth++
	p.pos++
	if !p.accept(end) {
		for {
			if !item() {
				return false
			}
			if p.accept(end) {
				break
			}
			if !p.accept(',') {
				return false
			}
		}
	}
	p.depth--
	return true
}

// Key reads the name of a member and the colon behind it.
func (p *Parser) Key() (string, bool) {
	if p.Peek() != '"' {
		return "", false
	}
	name, ok := p.quoted()
	return name, ok && p.accept(':')
}

// Scalar reads a plain value. Kind is its first character, 't', 'f' or 'n' for
// the words, '0' for numbers, and 0 if there is no value.
func (p *Parser) Scalar() (text string, kind byte) {
	c := p.Peek()
	if c == '"' {
		text, ok := p.quoted()
		if !ok {
			return "", 0
		}
		return text, c
	}
	if literal := p.number(); literal != "" {
		return numberField(literal), '0'
	}
	for _, word := range [...]string{"true", "false", "null"} {
		if strings.HasPrefix(p.text[p.pos:], word) {
			p.pos += len(word)
			return word, c
		}
	}
	return "", 0
}

// number reads a number as C's strtod does.
func (p *Parser) number() string {
	rest := p.text[p.pos:]
	if rest == "" || rest[0] != '-' && !isDigit(rest[0]) {
		return ""
	}
	n := 0
	digits := func() int {
		start := n
		for n < len(rest) && isDigit(rest[n]) {
			n++
		}
		return n - start
	}
	if rest[0] == '-' {
		n++
	}
	count := digits()
	if n < len(rest) && rest[n] == '.' {
		n++
		count += digits()
	}
	if count == 0 {
		return ""
	}
	if end := n; n < len(rest) && rest[n]|0x20 == 'e' {
		n++
		if n < len(rest) && (rest[n] == '+' || rest[n] == '-') {
			n++
		}
		if digits() == 0 {
			n = end
		}
	}
	p.pos += n
	return rest[:n]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isPlain returns whether a number is written as short as it can be and has at
// most nine digits, so that it stays as it is.
func isPlain(literal string) bool {
	digits := strings.TrimPrefix(literal, "-")
	if len(digits) > 9 || digits[0] == '0' && literal != "0" {
		return false
	}
	for i := range len(digits) {
		if !isDigit(digits[i]) {
			return false
		}
	}
	return true
}

// numberField returns the text of a number in a field: whole numbers of 32 bits
// as digits, others with six decimals and at most 63 characters.
func numberField(literal string) string {
	if isPlain(literal) {
		return literal
	}
	value, _ := strconv.ParseFloat(literal, 64) // beyond the range it is infinite, as in C
	switch {
	case math.IsInf(value, 0):
		return strings.TrimPrefix(strings.ToLower(strconv.FormatFloat(value, 'f', -1, 64)), "+")
	case value == math.Trunc(value) && value >= math.MinInt32 && value <= math.MaxInt32:
		return strconv.Itoa(int(value))
	case value == math.Trunc(value) && math.Abs(value) < 1<<63: // ids and times; FormatFloat is slow for them
		return string(append(strconv.AppendInt(make([]byte, 0, 32), int64(value), 10), ".000000"...))
	}
	text := strconv.FormatFloat(value, 'f', 6, 64)
	return text[:min(63, len(text))]
}

// quoted reads a string that starts at the position. A zero character ends its
// text.
func (p *Parser) quoted() (string, bool) {
	rest := p.text[p.pos+1:]
	end := plainPrefix(rest)
	if end < len(rest) && rest[end] == '"' {
		p.pos += end + 2
		return rest[:end], true
	}
	escaped := false
	for ; end < len(rest) && rest[end] != '"'; end++ {
		if rest[end] == '\\' {
			end++
			escaped = true
		}
	}
	if end >= len(rest) {
		return "", false
	}
	p.pos += end + 2
	if !escaped {
		return rest[:end], true
	}
	var ok bool
	p.plain, ok = appendUnescaped(p.plain[:0], rest[:end])
	plain, _, _ := bytes.Cut(p.plain, []byte{0})
	return string(plain), ok
}

// escapes are the characters that one-letter escapes stand for.
var escapes = [256]byte{'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', '"': '"', '\\': '\\', '/': '/'}

// appendUnescaped appends a text with its escapes replaced. It returns false if
// one is wrong.
func appendUnescaped(dst []byte, text string) ([]byte, bool) {
	for {
		next := strings.IndexByte(text, '\\')
		if next < 0 {
			return append(dst, text...), true
		}
		dst = append(dst, text[:next]...)
		if text = text[next:]; len(text) == 1 {
			return append(dst, '"'), true // a broken \u before took the backslash that escapes this one
		}
		if char := escapes[text[1]]; char != 0 {
			dst = append(dst, char)
			text = text[2:]
			continue
		}
		char, size := unicodeEscape(text)
		if size == 0 {
			return dst, false
		}
		dst = utf8.AppendRune(dst, char)
		text = text[size:]
	}
}

// unicodeEscape reads "\uXXXX" or a pair of them. Size is 0 if it is wrong.
// Digits that are none make a zero, as in the original.
func unicodeEscape(text string) (char rune, size int) {
	if len(text) < jsonescape.Size || text[1] != 'u' {
		return 0, 0
	}
	if char, size = jsonescape.Rune(text); size == 0 {
		return 0, jsonescape.Size
	}
	if unit, _ := jsonescape.Unit(text); utf16.IsSurrogate(unit) && size == jsonescape.Size {
		return 0, 0
	}
	return char, size
}
