// Package cjson reads and writes JSON as the original's library does, byte for byte.
package cjson

import (
	"bytes"
	"math"
	"strconv"
	"strings"

	"testudo/internal/platform/jsontext"
)

// maxNesting is how deep objects and arrays can be nested.
const maxNesting = 1000

// Parser reads a JSON text value by value. It is more lenient than the standard:
// control characters can stand in strings, and numbers such as 01 and 1. are valid.
//
// It has its own cursor instead of a jsontext.Scanner, whose methods aren't inlined:
// BenchmarkDecode/json in package decoder would take a third longer.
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
	literal := jsontext.LenientNumber(p.text[p.pos:])
	p.pos += len(literal)
	return literal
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
	end := jsontext.PlainPrefix(rest)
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
	raw := rest[:end]
	const length = len(`\u0000`)
	for p.plain, raw = jsontext.Unescape(p.plain[:0], raw); raw != ""; p.plain, raw = jsontext.Unescape(p.plain, raw) {
		switch {
		case len(raw) >= length && raw[:2] == `\u` && !isHex(raw[2:length]):
			// cJSON reads \u and any four characters that are not hexadecimal as zero.
			p.plain, raw = append(p.plain, 0), raw[length:]
		case raw[0] == '"' || raw == `\`:
			raw = raw[1:] // those four characters ended in the middle of the next escape
		default:
			return "", false
		}
	}
	plain, _, _ := bytes.Cut(p.plain, []byte{0})
	return string(plain), true
}

func isHex(s string) bool { return strings.Trim(s, "0123456789abcdefABCDEF") == "" }
