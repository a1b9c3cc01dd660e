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
type Parser struct {
	Printed []byte // what Print has written

	scan  jsontext.Scanner[string]
	depth int
	plain []byte // memory for a string without its escapes
}

// Reset prepares p for another text. It keeps the memory of p.
func (p *Parser) Reset(text string) {
	p.scan, p.depth, p.Printed = jsontext.NewScanner(text, jsontext.Lenient), 0, p.Printed[:0]
}

// AtEnd returns whether all of the text has been read.
func (p *Parser) AtEnd() bool { return p.scan.Rest() == "" }

// Peek skips blanks and returns the next character, 0 at the end.
func (p *Parser) Peek() byte { return p.scan.Peek() }

// Skip moves over text if that comes next, behind blanks.
func (p *Parser) Skip(text string) bool { return p.scan.Accept(text) }

// List reads an object or array up to its last character. It calls item where
// each item starts.
func (p *Parser) List(end byte, item func() bool) bool {
	if p.depth == maxNesting {
		return false
	}
	p.depth++
	for p.scan.Enter(p.Peek()); p.scan.More(end); {
		if !item() {
			return false
		}
	}
	p.depth--
	return p.scan.OK()
}

// Key reads the name of a member and the colon behind it.
func (p *Parser) Key() (string, bool) {
	name, ok := p.quoted()
	p.scan.Colon()
	return name, ok && p.scan.OK()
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
	switch literal := p.scan.Literal(); {
	case literal == "":
		return "", 0
	case c == '-' || isDigit(c):
		return numberField(literal), '0'
	default:
		return literal, c
	}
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
	raw, escaped := p.scan.RawString()
	if !escaped {
		return raw, p.scan.OK()
	}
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
