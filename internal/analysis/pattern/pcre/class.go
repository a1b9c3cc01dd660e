package pcre

import (
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/platform/fold"
)

// errUnicodeClass is the error for a class with non-ASCII characters, which a set of
// bytes can't represent.
var errUnicodeClass = unsupported("with (*UTF), character classes can name ASCII characters only")

// posix maps the names in [:name:] to their classes.
var posix = map[string]set{
	"alpha": ranges("AZaz"), "digit": digitSet, "alnum": ranges("09AZaz"), "word": wordSet,
	"upper": ranges("AZ"), "lower": ranges("az"), "space": spaceSet, "blank": ranges("\t\t  "),
	"punct": ranges("!/:@[`{~"), "print": ranges(" ~"), "graph": ranges("!~"),
	"cntrl": ranges("\x00\x1f\x7f\x7f"), "ascii": ranges("\x00\x7f"), "xdigit": ranges("09AFaf"),
}

// class parses a character class, starting after its opening bracket.
func (p *parser) class() (set, error) {
	var s set
	if _, _, ok := bracketed(p.pattern[p.at-1:]); ok {
		return s, errors.New("a class such as [:digit:] must be inside [], as in [[:digit:]]")
	}
	negative := p.accept("^")
	for first := true; first || p.next() != ']'; first = false {
		if p.at == len(p.pattern) {
			return s, errors.New("a [ is never closed")
		}
		if members, ok, err := p.namedClass(); ok || err != nil {
			if err != nil {
				return s, err
			}
			s.addAll(members)
			if p.isRange() {
				return s, errRange
			}
			continue
		}
		from, err := p.classChar()
		if err != nil {
			return s, err
		}
		to := from
		if p.isRange() {
			p.at++
			if _, many, err := p.namedClass(); many || err != nil {
				return s, errRange
			}
			if to, err = p.classChar(); err != nil {
				return s, err
			}
		}
		if to < from {
			return s, errors.New("a range in [] is out of order")
		}
		s.addRange(from, to)
	}
	p.at++
	if p.flags.ignoreCase {
		s = s.folded()
	}
	if negative {
		s = s.inverse()
	}
	return s, nil
}

// bracketed parses [:name:], [.name.] or [=name=] at the start of text. The kind is the
// delimiter: ':', '.' or '='.
func bracketed(text string) (kind byte, name string, ok bool) {
	if len(text) < 2 || strings.IndexByte(":.=", text[1]) < 0 {
		return 0, "", false
	}
	kind = text[1]
	name, _, ok = strings.Cut(text[2:], string([]byte{kind, ']'}))
	return kind, name, ok && !strings.ContainsAny(name, `]\`)
}

// namedClass parses [:name:] or a class escape such as \d.
func (p *parser) namedClass() (s set, ok bool, err error) {
	rest := p.pattern[p.at:]
	if strings.HasPrefix(rest, "[") {
		if kind, name, closed := bracketed(rest); closed {
			plain, negative := strings.CutPrefix(name, "^")
			if s, ok = posix[plain]; !ok || kind != ':' {
				return s, false, fmt.Errorf("there is no class [%c%s%c]", kind, name, kind)
			}
			if p.flags.ignoreCase && (plain == "upper" || plain == "lower") {
				s = posix["alpha"]
			}
			if negative {
				s = s.inverse()
			}
			p.at += len(name) + 4
			return s, true, nil
		}
	}
	if len(rest) > 1 && rest[0] == '\\' {
		if rest[1] == 'p' || rest[1] == 'P' {
			p.at++
			s, err = p.property()
			return s, err == nil, err
		}
		if s, ok = classEscape(rest[1]); ok {
			if p.utf && strings.IndexByte("hHvV", rest[1]) >= 0 {
				return s, false, errUnicodeClass
			}
			p.at += 2
		}
	}
	return s, ok, nil
}

// errRange is the error for a range with a class such as \d at one end. Some other
// engines treat the hyphen as a literal there.
var errRange = errors.New("a range in [] needs a character at both ends; for a literal hyphen, write it last")

// isRange reports whether the next character is a hyphen that isn't last in the class.
func (p *parser) isRange() bool {
	rest := p.pattern[p.at:]
	return len(rest) > 1 && rest[0] == '-' && rest[1] != ']'
}

// classChar reads one character of a class.
func (p *parser) classChar() (byte, error) {
	if p.at == len(p.pattern) {
		return 0, errors.New("a [ is never closed")
	}
	c := p.next()
	p.at++
	r := rune(c)
	if c == '\\' {
		if p.accept("b") {
			return '\b', nil
		}
		if p.at == len(p.pattern) {
			return 0, errors.New("a [ is never closed")
		}
		var err error
		if r, err = p.escapedChar(); err != nil {
			return 0, err
		}
	}
	if p.utf && r >= utf8.RuneSelf {
		return 0, errUnicodeClass
	}
	return byte(r), nil
}

// setNode returns a node that matches one character of a set. With (*UTF), a set that
// includes any byte above 127 matches every non-ASCII character.
func (p *parser) setNode(s set) *node {
	if !p.utf || s[2]|s[3] == 0 {
		return &node{kind: kindSet, set: s}
	}
	bytes := func(pairs string) *node { return &node{kind: kindSet, set: ranges(pairs)} }
	next := bytes("\x80\xbf")
	return choice(
		&node{kind: kindSet, set: set{s[0], s[1]}},
		sequence(bytes("\xc2\xdf"), next),
		sequence(bytes("\xe0\xef"), next, next),
		sequence(bytes("\xf0\xf4"), next, next, next),
	)
}

// char returns a node that matches one character. Without (*UTF), a character is a
// byte.
func (p *parser) char(r rune) (*node, error) {
	if !p.utf || r < utf8.RuneSelf {
		return p.byteNode(byte(r)), nil
	}
	if p.flags.ignoreCase && unicode.SimpleFold(r) != r {
		return nil, unsupported("(?i) with letters beyond ASCII is not supported")
	}
	return byteSequence(string(r)), nil
}

// byteNode returns a node that matches the byte c, in either case under (?i). With
// (*UTF), k and s also match the Kelvin sign and the long s.
func (p *parser) byteNode(c byte) *node {
	small := fold.Lower[c]
	if !p.flags.ignoreCase || !fold.IsLetter(small) {
		return &node{kind: kindChar, char: c}
	}
	n := &node{kind: kindChar, char: small, fold: true}
	switch {
	case p.utf && small == 'k':
		return choice(n, byteSequence("\u212a"))
	case p.utf && small == 's':
		return choice(n, byteSequence("\u017f"))
	}
	return n
}

// byteSequence returns a node for exactly this text.
func byteSequence(text string) *node {
	subs := make([]*node, len(text))
	for i := range subs {
		subs[i] = &node{kind: kindChar, char: text[i]}
	}
	return sequence(subs...)
}
