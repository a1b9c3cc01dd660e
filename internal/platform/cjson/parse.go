// Package cjson reads and writes JSON exactly like cJSON, the C library that Wazuh
// uses. The exceptions are that a Parser and Value.Field never round a number, and
// [Parser.WholeStrings].
package cjson

import (
	"bytes"
	"strings"

	"testudo/internal/platform/jsontext"
)

// maxNesting is the maximum nesting depth of objects and arrays.
const maxNesting = 1000

// Parser reads JSON one value at a time. It is more lenient than the standard: strings
// may contain control characters, and numbers such as 01 and 1. are valid.
//
// It has its own cursor instead of a jsontext.Scanner, whose methods aren't inlined:
// BenchmarkDecode/json in package decoder would take a third longer.
type Parser struct {
	Printed []byte // output of Print and PrintFormatted

	// WholeStrings keeps the strings that cJSON truncates or refuses. Half a surrogate pair
	// becomes U+FFFD, and a \u before four characters that aren't hexadecimal stays as
	// written. NUL characters become spaces, or are dropped at the end of a string.
	WholeStrings bool

	text  string
	pos   int
	depth int
	plain []byte // buffer for unescaping strings

	cutString bool
	badEscape bool
}

// byteOrderMark is skipped at the start of the input.
const byteOrderMark = "\xef\xbb\xbf"

// Reset prepares p for new input, reusing its buffers.
func (p *Parser) Reset(text string) {
	p.text, p.pos, p.depth, p.Printed = text, 0, 0, p.Printed[:0]
	p.cutString, p.badEscape = false, false
	if strings.HasPrefix(text, byteOrderMark) {
		p.pos = len(byteOrderMark)
	}
}

// IsTooDeep reports whether a failure occurred at the maximum nesting depth.
func (p *Parser) IsTooDeep() bool { return p.depth == maxNesting }

// HasCutString reports whether the parser has truncated a string at an escaped NUL
// character.
func (p *Parser) HasCutString() bool { return p.cutString }

// AtEnd reports whether all input has been read.
func (p *Parser) AtEnd() bool { return p.pos == len(p.text) }

// Peek skips white space and returns the next byte, or 0 at the end.
func (p *Parser) Peek() byte {
	for ; p.pos < len(p.text); p.pos++ {
		if c := p.text[p.pos]; c > ' ' {
			return c
		}
	}
	return 0
}

// accept consumes c if it is the next character, and reports whether it did.
func (p *Parser) accept(c byte) bool {
	if p.Peek() != c {
		return false
	}
	p.pos++
	return true
}

// Skip consumes text if it comes next after any white space, and reports whether it
// did.
func (p *Parser) Skip(text string) bool {
	p.Peek()
	if !strings.HasPrefix(p.text[p.pos:], text) {
		return false
	}
	p.pos += len(text)
	return true
}

// List reads the object or array at the current position, whose closing character is
// end. It calls item to read each element, and returns false on a syntax error.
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

// Key reads the name of a member and the colon after it.
func (p *Parser) Key() (string, bool) {
	if p.Peek() != '"' {
		return "", false
	}
	name, ok := p.quoted()
	return name, ok && p.accept(':')
}

// Scalar reads a string, number, boolean or null. The kind is '"' for a string, '0' for
// a number, 't', 'f' or 'n' for true, false and null, and 0 if there is no valid value.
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

// quoted reads the string at the current position. If the string has escapes, it is
// truncated at the first NUL character, as in C, unless p.WholeStrings is set.
func (p *Parser) quoted() (string, bool) {
	rest := p.text[p.pos+1:]
	end := jsontext.PlainPrefix(rest)
	if end < len(rest) && rest[end] == '"' {
		p.pos += end + 2
		return rest[:end], true
	}
	escaped := false
	for end < len(rest) && rest[end] != '"' {
		if rest[end] == '\\' {
			end++
			escaped = true
		}
		end = min(end+1, len(rest))
		end += jsontext.PlainPrefix(rest[end:])
	}
	if end >= len(rest) {
		return "", false
	}
	p.pos += end + 2
	if !escaped {
		return rest[:end], true
	}
	var raw string
	if p.plain, raw = jsontext.UnescapeShort(p.plain[:0], rest[:end]); raw == "" {
		return string(p.plain), true
	}
	const length = len(`\u0000`)
	for p.plain, raw = jsontext.Unescape(p.plain, raw); raw != ""; p.plain, raw = jsontext.Unescape(p.plain, raw) {
		switch isUnicode := len(raw) >= length && raw[:2] == `\u`; {
		case isUnicode && p.WholeStrings:
			text := raw[:length]
			if isHex(text[2:]) { // Unescape decodes all but half a surrogate pair
				text = "\uFFFD"
			}
			p.plain, raw = append(p.plain, text...), raw[length:]
		case isUnicode && !isHex(raw[2:length]):
			// If the four characters after \u aren't all hexadecimal digits, cJSON
			// reads the escape as a NUL character.
			p.plain, raw = append(p.plain, 0), raw[length:]
			p.badEscape = true
		case raw[0] == '"' || raw == `\`:
			raw = raw[1:] // skip this character: an invalid \u escape has swallowed the backslash before it
		default:
			return "", false
		}
	}
	if p.WholeStrings {
		return strings.ReplaceAll(string(bytes.TrimRight(p.plain, "\x00")), "\x00", " "), true
	}
	plain, lost, _ := bytes.Cut(p.plain, []byte{0})
	p.cutString = p.cutString || len(bytes.Trim(lost, "\x00")) > 0
	return string(plain), true
}

func isHex(s string) bool { return strings.Trim(s, "0123456789abcdefABCDEF") == "" }
