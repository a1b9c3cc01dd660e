package pcre

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

var escapedAssertions = map[byte]assertion{
	'b': wordBorder, 'B': noBorder, 'A': textStart, 'G': textStart, 'z': textEnd, 'Z': lastLineEnd,
}

// escape parses the sequence after a backslash outside a character class.
func (p *parser) escape() (*node, error) {
	if p.at == len(p.pattern) {
		return nil, errors.New("a backslash at the end escapes nothing")
	}
	if s, ok, err := p.classEscape(); ok {
		return p.setNode(s), err
	}
	c := p.next()
	if a, ok := escapedAssertions[c]; ok {
		p.at++
		return p.assertion(a), nil
	}
	switch {
	case !strings.HasPrefix(p.pattern[p.at:], "N{U+") && p.accept("N"):
		if p.next() == '{' {
			if _, _, length := counts(p.pattern[p.at:]); length == 0 {
				return nil, errors.New(`PCRE2 has no \N{NAME}; write \N{U+...}`)
			}
		}
		return p.macro(p.newline.other), nil
	case p.accept("R"):
		return p.macro(p.lineBreak), nil
	case p.accept("C"):
		return &node{kind: kindSet, set: allBytes}, nil
	case p.accept("X"):
		return &node{kind: kindGrapheme}, nil
	case p.accept("K"):
		return &node{kind: kindKeep}, nil
	case c >= '1' && c <= '9', c == 'g', c == 'k':
		if n, err := p.escapedReference(); n != nil || err != nil {
			return n, err
		}
	}
	r, err := p.escapedChar()
	if err != nil {
		return nil, err
	}
	p.noteLineEnd(r)
	return p.char(r), nil
}

// escapedChar parses an escape that denotes a single character.
func (p *parser) escapedChar() (rune, error) {
	c := p.nextChar()
	if i := strings.IndexRune("tnrfae", c); i >= 0 {
		return rune("\t\n\r\f\a\x1b"[i]), nil
	}
	switch {
	case c == 'x' && p.accept("{"):
		return p.bracedNumber(16)
	case c == 'x':
		return p.digits(2, 16), nil
	case c == 'o' && p.accept("{"):
		return p.bracedNumber(8)
	case c == 'N' && p.accept("{U+"):
		if !p.utf {
			return 0, errors.New(`\N{U+...} needs (*UTF) at the start of the pattern`)
		}
		return p.bracedNumber(16)
	case c >= '0' && c <= '7':
		p.at--
		r := p.digits(3, 8)
		if !p.utf {
			r &= 0xff
		}
		return r, nil
	case c == 'c' && p.at < len(p.pattern) && p.next() < utf8.RuneSelf:
		return unicode.ToUpper(p.nextChar()) ^ 0x40, nil
	case c == 'u':
		return 0, errors.New(`PCRE2 has no \u; write \x{...}, with (*UTF) at the start of the pattern`)
	case c != '_' && wordChars.has(c):
		return 0, fmt.Errorf(`\%c has no meaning here; write \\ for a backslash`, c)
	}
	return c, nil
}

// digits parses a number of at most length digits.
func (p *parser) digits(length, base int) rune {
	end := p.at
	for end < len(p.pattern) && end < p.at+length {
		if _, err := strconv.ParseUint(p.pattern[end:end+1], base, 8); err != nil {
			break
		}
		end++
	}
	n, _ := strconv.ParseUint("0"+p.pattern[p.at:end], base, 32)
	p.at = end
	return rune(n)
}

// bracedNumber parses a character code up to the closing brace.
func (p *parser) bracedNumber(base int) (rune, error) {
	text, closed := p.until('}')
	n, err := strconv.ParseUint(text, base, 31)
	if err != nil || !closed || n > unicode.MaxRune || !p.utf && n > 0xff {
		return 0, errors.New("the number in {} isn't a valid character; those above 255 need (*UTF) at the start of the pattern")
	}
	return rune(n), nil
}

// nextChar consumes one character: a byte, or with (*UTF) a UTF-8 sequence.
func (p *parser) nextChar() rune {
	r, size := rune(p.next()), 1
	if p.utf {
		r, size = utf8.DecodeRuneInString(p.pattern[p.at:])
	}
	p.at += size
	return r
}
