package pcre

import (
	"errors"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Predefined character classes.
var (
	digitSet    = ranges("09")
	wordSet     = ranges("09AZ__az")
	spaceSet    = ranges("\t\r  ")
	blankSet    = ranges("\t\t  \xa0\xa0") // \h
	lineSet     = ranges("\n\r\x85\x85")   // \v
	lineFeed    = ranges("\n\n")
	notLineFeed = lineFeed.inverse()
)

// ranges returns a set built from pairs of characters, each giving the first and last
// of a range.
func ranges(pairs string) (s set) {
	for i := 0; i+1 < len(pairs); i += 2 {
		s.addRange(pairs[i], pairs[i+1])
	}
	return s
}

// classEscape returns the set for the escape \c, such as \d.
func classEscape(c byte) (set, bool) {
	switch c {
	case 'd':
		return digitSet, true
	case 'D':
		return digitSet.inverse(), true
	case 'w':
		return wordSet, true
	case 'W':
		return wordSet.inverse(), true
	case 's':
		return spaceSet, true
	case 'S':
		return spaceSet.inverse(), true
	case 'h':
		return blankSet, true
	case 'H':
		return blankSet.inverse(), true
	case 'v':
		return lineSet, true
	case 'V':
		return lineSet.inverse(), true
	}
	return set{}, false
}

// escape parses the sequence after a backslash outside a character class.
func (p *parser) escape() (*node, error) {
	if p.at == len(p.pattern) {
		return nil, errors.New("a backslash at the end escapes nothing")
	}
	c := p.next()
	if p.utf && strings.IndexByte("hHvVR", c) >= 0 {
		return nil, unsupported("\\%c is not supported with (*UTF)", c)
	}
	if s, ok := classEscape(c); ok {
		p.at++
		return p.setNode(s), nil
	}
	if a, ok := map[byte]assertion{
		'b': wordBorder, 'B': noBorder, 'A': textStart, 'G': textStart, 'z': textEnd, 'Z': lastLineEnd,
	}[c]; ok {
		p.at++
		return &node{kind: kindAssertion, assertion: a}, nil
	}
	switch {
	case c == 'p' || c == 'P':
		s, err := p.property()
		return p.setNode(s), err
	case c == 'N' && p.accept("N{U+"):
		digits, _ := p.until('}')
		return p.codePoint(digits)
	case c == 'N':
		p.at++
		if p.next() == '{' {
			if _, _, length := counts(p.pattern[p.at:]); length == 0 {
				return nil, unsupported(`\N{NAME} is not supported; write \N{U+...}`)
			}
		}
		return p.setNode(notLineFeed), nil
	case c == 'R':
		p.at++
		crlf := sequence(&node{kind: kindChar, char: '\r'}, &node{kind: kindChar, char: '\n'})
		return &node{kind: kindAtomic, subs: []*node{choice(crlf, &node{kind: kindSet, set: lineSet})}}, nil
	case c == 'K':
		p.at++ // \K only moves the start of the match, which this package doesn't report
		return &node{kind: kindEmpty}, nil
	case c >= '1' && c <= '9', c == 'g', c == 'k':
		if n, err := p.reference(); n != nil || err != nil {
			return n, err
		}
	}
	r, err := p.escapedChar()
	if err != nil {
		return nil, err
	}
	return p.char(r)
}

// codePoint returns a node that matches the character U+DIGITS.
func (p *parser) codePoint(digits string) (*node, error) {
	r, err := strconv.ParseUint(digits, 16, 32)
	if !p.utf || err != nil || r > unicode.MaxRune {
		return nil, errors.New(`\N{U+...} needs a code point and (*UTF) at the start of the pattern`)
	}
	return p.char(rune(r))
}

// escapedChar parses an escape that denotes a single character.
func (p *parser) escapedChar() (rune, error) {
	c := p.next()
	p.at++
	if plain, ok := map[byte]rune{'t': '\t', 'n': '\n', 'r': '\r', 'f': '\f', 'a': '\a', 'e': 0x1b}[c]; ok {
		return plain, nil
	}
	switch {
	case c == 'x' && p.accept("{"):
		return p.bracedNumber(16)
	case c == 'x':
		return p.digits(2, 16), nil
	case c == 'o' && p.accept("{"):
		return p.bracedNumber(8)
	case c >= '0' && c <= '7':
		p.at--
		return p.digits(3, 8) & 0xff, nil
	case c == 'c' && p.at < len(p.pattern):
		p.at++
		return unicode.ToUpper(rune(p.pattern[p.at-1])) ^ 0x40, nil
	case wordSet.has(c) && c != '_':
		return 0, unsupported("\\%c is not supported", c)
	}
	return rune(c), nil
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
	text, _ := p.until('}')
	n, err := strconv.ParseUint(text, base, 32)
	if err != nil || n > unicode.MaxRune || !p.utf && n > 0xff {
		return 0, errors.New("the number in {} isn't a valid character; those above 255 need (*UTF) at the start of the pattern")
	}
	return rune(n), nil
}

// reference parses a back-reference. It returns nil if the digits are an octal
// character code instead.
func (p *parser) reference() (*node, error) {
	start := p.at
	c := p.next()
	if c != 'g' && c != 'k' {
		end := p.at
		for end < len(p.pattern) && digitSet.has(p.pattern[end]) {
			end++
		}
		n, _ := number(p.pattern[p.at:end])
		if n > 9 && n > p.groups && c < '8' {
			return nil, nil
		}
		p.at = end
		return p.backreference(n)
	}
	p.at++
	closing := map[byte]byte{'{': '}', '<': '>', '\'': '\''}[p.next()]
	if c == 'g' && closing != '}' {
		if closing != 0 {
			return nil, unsupported("a call of a group as a subroutine is not supported")
		}
		end := p.at
		for end < len(p.pattern) && (digitSet.has(p.pattern[end]) || end == p.at && p.pattern[end] == '-') {
			end++
		}
		text := p.pattern[p.at:end]
		p.at = end
		return p.namedReference(text, text != "")
	}
	if closing == 0 {
		p.at = start
		return nil, errors.New(`\k needs the name of a group`)
	}
	p.at++
	name, closed := p.until(closing)
	return p.namedReference(name, closed)
}

// namedReference returns a back-reference to a group given by name, by number, or by a
// negative relative number.
func (p *parser) namedReference(name string, closed bool) (*node, error) {
	if group, ok := p.names[name]; ok && closed {
		return p.backreference(group)
	}
	back, relative := strings.CutPrefix(name, "-")
	n, ok := number(back)
	if relative {
		n = p.groups + 1 - n
	}
	if !closed || !ok || n < 1 {
		return nil, unsupported("there is no group %q before the reference to it", name)
	}
	return p.backreference(n)
}

func (p *parser) backreference(group int) (*node, error) {
	if p.open[group] {
		return nil, unsupported("a reference to group %d from inside that group is not supported", group)
	}
	p.highest = max(p.highest, group)
	return &node{kind: kindBackreference, group: group, fold: p.flags.ignoreCase}, nil
}

// literal parses a literal character.
func (p *parser) literal() (*node, error) {
	if c := p.next(); !p.utf || c < utf8.RuneSelf {
		p.at++
		return p.byteNode(c), nil
	}
	r, size := utf8.DecodeRuneInString(p.pattern[p.at:])
	if r == utf8.RuneError {
		return nil, errors.New("the pattern starts with (*UTF) but isn't valid UTF-8")
	}
	p.at += size
	return p.char(r)
}
