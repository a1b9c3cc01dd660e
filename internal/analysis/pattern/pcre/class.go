package pcre

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// Predefined character classes.
var (
	anyChar   = runes{{0, unicode.MaxRune}}
	digits    = ranges("09")
	wordChars = ranges("09AZ__az")
	blanks    = ranges("\t\t  \u00a0\u00a0\u1680\u1680\u180e\u180e\u2000\u200a\u202f\u202f\u205f\u205f\u3000\u3000") // \h
	lineEnds  = ranges("\n\r\u0085\u0085\u2028\u2029")                                                               // \v
)

// posix maps the names in [:name:] to their classes.
var posix = map[string]runes{
	"alpha": ranges("AZaz"), "digit": digits, "alnum": ranges("09AZaz"), "word": wordChars,
	"upper": ranges("AZ"), "lower": ranges("az"), "space": ranges("\t\r  "), "blank": ranges("\t\t  "),
	"punct": ranges("!/:@[`{~"), "print": ranges(" ~"), "graph": ranges("!~"),
	"cntrl": ranges("\x00\x1f\x7f\x7f"), "ascii": ranges("\x00\x7f"), "xdigit": ranges("09AFaf"),
}

// posixProperties maps the names in [:name:] to the properties that (*UCP) puts in their
// place.
var posixProperties = map[string]string{
	"alpha": "l", "digit": "nd", "alnum": "xan", "word": "xwd", "upper": "lu", "lower": "ll", "space": "xsp", "cntrl": "cc",
}

// posixClass returns the characters of [:name:], or nil if there is no such class.
func (p *parser) posixClass(name string) runes {
	switch {
	case !p.ucp && p.flags.ignoreCase && (name == "upper" || name == "lower"):
		return posix["alpha"]
	case !p.ucp:
	case posixProperties[name] != "":
		return named(posixProperties[name])
	case name == "blank":
		return blanks
	case name == "punct":
		return named("p").with(posix[name])
	case name == "graph" || name == "print":
		visible := tables(unicode.L, unicode.M, unicode.N, unicode.P, unicode.S, unicode.Cf).without(ranges("\u061c\u061c\u2066\u2069"))
		if name == "print" {
			return visible.with(named("zs"))
		}
		return visible.without(ranges("\u180e\u180e"))
	}
	return posix[name]
}

// classEscape parses an escape such as \d or \p{L}, starting after the backslash. It
// returns false if the escape is of another kind.
func (p *parser) classEscape() (s runes, ok bool, err error) {
	c := p.next()
	switch fold.Lower[c] {
	case 'd':
		s = p.posixClass("digit")
	case 'w':
		s = p.posixClass("word")
	case 's':
		s = p.posixClass("space")
	case 'h':
		s = blanks
	case 'v':
		s = lineEnds
	case 'p':
		s, err = p.property()
		return s, true, err
	default:
		return nil, false, nil
	}
	p.at++
	if !fold.IsLetter(c) {
		s = s.inverse()
	}
	return s, true, nil
}

var (
	errUnclosedClass = errors.New("a [ is never closed")

	// errRange is the error for a range with a class such as \d at one end. Some other
	// engines treat the hyphen as a literal there.
	errRange = errors.New("a range in [] needs a character at both ends; for a literal hyphen, write it last")
)

// class parses a character class, starting after its opening bracket.
func (p *parser) class() (*node, error) {
	switch {
	case p.accept("[:<:]]"):
		return p.macro(`\b(?=\w)`), nil
	case p.accept("[:>:]]"):
		return p.macro(`\b(?<=\w)`), nil
	}
	if _, _, ok := bracketed(p.pattern[p.at-1:]); ok {
		return nil, errors.New("a class such as [:digit:] must be inside [], as in [[:digit:]]")
	}
	negative := p.acceptInClass("^")
	var chars, classes runes // (?i) applies to chars only
	for first := true; first || !p.acceptInClass("]"); first = false {
		members, ok, err := p.namedClass()
		if !ok && err == nil {
			var s span
			s, err = p.classRange()
			chars = append(chars, s)
			if p.flags.ignoreCase && s.to > 0xff {
				p.spans += min(int(s.to-s.from), len(casedRunes())) // folding adds a range for each letter
			}
			p.noteLineEnd(s.from)
			p.noteLineEnd(s.to)
		}
		if ok && p.isRange() {
			err = errRange
		}
		if p.spans += len(members); err == nil && p.spans > maxSpans {
			err = errManySpans
		}
		if err != nil {
			return nil, err
		}
		classes = append(classes, members...)
	}
	chars = chars.sorted()
	if p.flags.ignoreCase {
		chars = chars.folded(p.utf || p.ucp)
	}
	chars = chars.with(classes)
	if negative {
		chars = chars.inverse()
	}
	return p.setNode(chars), nil
}

// acceptInClass skips \Q, \E and, under (?xx), blanks. Then it consumes text if that
// follows without being quoted.
func (p *parser) acceptInClass(text string) bool {
	for {
		switch {
		case p.accept(`\E`):
			p.quoting = false
		case p.quoting:
			return false
		case p.accept(`\Q`):
			p.quoting = true
		case p.flags.extendedMore && (p.accept(" ") || p.accept("\t")):
		default:
			return p.accept(text)
		}
	}
}

// bracketed parses [:name:], [.name.] or [=name=] at the start of text. The kind is the
// delimiter: ':', '.' or '='.
func bracketed(text string) (kind byte, name string, ok bool) {
	if len(text) < 2 || text[0] != '[' || strings.IndexByte(":.=", text[1]) < 0 {
		return 0, "", false
	}
	kind = text[1]
	name, _, closed := strings.Cut(text[2:min(len(text), 256)], "]") // names are short
	name, ok = strings.CutSuffix(name, string(kind))
	return kind, name, closed && ok && !strings.Contains(name, `\`) && !strings.Contains(name, text[:2])
}

// namedClass parses [:name:] or a class escape such as \d.
func (p *parser) namedClass() (s runes, ok bool, err error) {
	if !p.acceptInClass("") {
		return nil, false, nil
	}
	if kind, name, closed := bracketed(p.pattern[p.at:]); closed {
		plain, negative := strings.CutPrefix(name, "^")
		if s = p.posixClass(plain); s == nil || kind != ':' {
			return nil, false, fmt.Errorf("there is no class [%c%s%c]", kind, name, kind)
		}
		if negative {
			s = s.inverse()
		}
		p.at += len(name) + 4
		return s, true, nil
	}
	if p.accept(`\`) {
		if s, ok, err = p.classEscape(); !ok {
			p.at--
		}
	}
	return s, ok, err
}

// isRange reports whether the next character is a hyphen that isn't last in the class.
func (p *parser) isRange() bool {
	rest := p.pattern[p.at:]
	return len(rest) > 1 && rest[0] == '-' && rest[1] != ']'
}

// classRange reads one character of a class, or a range.
func (p *parser) classRange() (s span, err error) {
	if s.from, err = p.classChar(); err != nil {
		return s, err
	}
	p.acceptInClass("")
	hyphen := p.at
	if !p.acceptInClass("-") {
		return span{s.from, s.from}, nil
	}
	if p.acceptInClass("]") {
		p.at = hyphen
		return span{s.from, s.from}, nil
	}
	if _, many, err := p.namedClass(); many || err != nil {
		return s, errRange
	}
	if s.to, err = p.classChar(); err == nil && s.to < s.from {
		err = errors.New("a range in [] is out of order")
	}
	return s, err
}

// classChar reads one character of a class.
func (p *parser) classChar() (rune, error) {
	escaped := !p.quoting && p.accept(`\`)
	switch c := p.next(); {
	case p.at == len(p.pattern):
		return 0, errUnclosedClass
	case escaped && p.accept("b"):
		return '\b', nil
	case escaped && c != 'g' && c != '8' && c != '9':
		return p.escapedChar()
	}
	return p.nextChar(), nil
}

// maxSpans bounds the ranges of characters in all classes of a pattern, and so their
// memory. \p{L} has about 700.
const maxSpans = 2 << 20

var errManySpans = unsupported("the character classes have more than %d ranges together; split the pattern", maxSpans)

// setNode returns a node that matches one character of a set.
func (p *parser) setNode(s runes) *node {
	p.spans += len(s)
	if !p.utf || len(s) == 0 || s[len(s)-1].to < utf8.RuneSelf {
		return &node{kind: kindSet, set: s.bytes()}
	}
	return &node{kind: kindSet, set: s.leadBytes(), wide: s}
}

// char returns a node that matches one character, in any case under (?i). Without (*UTF),
// a character is a byte.
func (p *parser) char(r rune) *node {
	isASCII := r < utf8.RuneSelf
	if p.flags.ignoreCase {
		small := fold.Lower[byte(r)]
		switch {
		case (p.utf || p.ucp) && !isASCII, p.utf && (small == 'k' || small == 's'): // the Kelvin sign and the long s
			if p.foldedChars[r] == nil {
				p.foldedChars[r] = p.setNode(runes{{r, r}}.folded(true))
			}
			return p.foldedChars[r]
		case fold.IsLetter(small):
			return &charNodes[1][small]
		}
	}
	if p.utf && !isASCII {
		return byteSequence(string(r))
	}
	return &charNodes[0][r]
}
