package pcre

import (
	"errors"
	"fmt"
	"strings"
)

// maxDepth is the maximum nesting depth of groups.
const maxDepth = 250

// flags are the options that (?imsxnU) sets.
type flags struct {
	ignoreCase bool // (?i)
	multiline  bool // (?m)
	dotAll     bool // (?s)
	extended   bool // (?x)
	noCapture  bool // (?n)
	ungreedy   bool // (?U)
}

// parser reads a pattern.
type parser struct {
	pattern string
	at      int
	flags   flags
	utf     bool // the pattern starts with (*UTF)
	quoting bool // between \Q and \E
	depth   int
	groups  int            // capturing groups opened so far
	open    map[int]bool   // groups that aren't closed yet
	names   map[string]int // group numbers by name
	highest int            // highest group number used in a back-reference
}

// parse parses a whole pattern. Errors include the byte position in the pattern.
func parse(pattern string) (*parser, *node, error) {
	p := &parser{pattern: pattern, open: make(map[int]bool), names: make(map[string]int)}
	for _, verb := range []string{"(*UTF)", "(*UTF8)"} {
		if !p.utf && p.accept(verb) {
			p.utf = true
		}
	}
	n, err := p.choice(false)
	if err == nil && p.at < len(pattern) {
		err = errors.New("a ) has no ( before it")
	}
	if err == nil && p.highest > p.groups {
		err = fmt.Errorf("there is no group %d", p.highest)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("at byte %d: %w", p.at+1, err)
	}
	return p, n, nil
}

// accept consumes text if the input continues with it, and reports whether it did.
func (p *parser) accept(text string) bool {
	if !strings.HasPrefix(p.pattern[p.at:], text) {
		return false
	}
	p.at += len(text)
	return true
}

// next returns the next character, or 0 at the end.
func (p *parser) next() byte {
	if p.at == len(p.pattern) {
		return 0
	}
	return p.pattern[p.at]
}

// choice parses alternatives up to a closing parenthesis or the end of the pattern. If
// reset is set, as for (?|...), group numbering restarts in each alternative.
func (p *parser) choice(reset bool) (*node, error) {
	var subs []*node
	before, highest := p.groups, p.groups
	for {
		n, err := p.sequence()
		if err != nil {
			return nil, err
		}
		subs = append(subs, n)
		highest = max(highest, p.groups)
		if !p.accept("|") {
			p.groups = highest
			return choice(subs...), nil
		}
		if reset {
			p.groups = before
		}
	}
}

// sequence reads one alternative.
func (p *parser) sequence() (*node, error) {
	var subs []*node
	for {
		p.skipIgnored()
		if p.quoting && p.at < len(p.pattern) {
			n, err := p.literal()
			if err != nil {
				return nil, err
			}
			if p.skipIgnored(); !p.quoting {
				if n, err = p.quantified(n); err != nil {
					return nil, err
				}
			}
			subs = append(subs, n)
			continue
		}
		if p.at == len(p.pattern) || p.next() == '|' || p.next() == ')' {
			return sequence(subs...), nil
		}
		n, err := p.atom()
		if err != nil {
			return nil, err
		}
		p.skipIgnored()
		if !p.quoting {
			if n, err = p.quantified(n); err != nil {
				return nil, err
			}
		}
		subs = append(subs, n)
	}
}

// skipIgnored skips \Q, \E, comments and, under (?x), white space.
func (p *parser) skipIgnored() {
	for p.at < len(p.pattern) {
		switch {
		case p.accept(`\E`):
			p.quoting = false
		case p.quoting:
			return
		case p.accept(`\Q`):
			p.quoting = true
		case strings.HasPrefix(p.pattern[p.at:], "(?#"):
			end := strings.IndexByte(p.pattern[p.at:], ')')
			if end < 0 {
				return // unclosed comment: parser.options will report the error
			}
			p.at += end + 1
		case p.flags.extended && strings.IndexByte(" \t\n\v\f\r", p.next()) >= 0:
			p.at++
		case p.flags.extended && p.next() == '#':
			end := strings.IndexByte(p.pattern[p.at:], '\n')
			if end < 0 {
				end = len(p.pattern) - p.at
			}
			p.at += end
		default:
			return
		}
	}
}

// atom parses one element that a quantifier could apply to.
func (p *parser) atom() (*node, error) {
	c := p.next()
	p.at++
	switch c {
	case '(':
		return p.group()
	case '[':
		s, err := p.class()
		if err != nil {
			return nil, err
		}
		return p.setNode(s), nil
	case '\\':
		return p.escape()
	case '.':
		if p.flags.dotAll {
			return p.setNode(set{}.inverse()), nil
		}
		return p.setNode(notLineFeed), nil
	case '^':
		if p.flags.multiline {
			return &node{kind: kindAssertion, assertion: lineStart}, nil
		}
		return &node{kind: kindAssertion, assertion: textStart}, nil
	case '$':
		if p.flags.multiline {
			return &node{kind: kindAssertion, assertion: lineEnd}, nil
		}
		return &node{kind: kindAssertion, assertion: lastLineEnd}, nil
	case '*', '+', '?':
		return nil, fmt.Errorf("nothing before the %c can be repeated", c)
	}
	p.at--
	if c == '{' {
		if _, _, length := counts(p.pattern[p.at:]); length > 0 {
			return nil, errors.New("nothing before the { can be repeated")
		}
	}
	return p.literal()
}

// maxRepeat is the highest number in {n,m}.
const maxRepeat = 65535

// quantified parses the quantifier after n, if any, and returns the resulting node.
func (p *parser) quantified(n *node) (*node, error) {
	low, high := 0, -1
	switch p.next() {
	case '*':
	case '+':
		low = 1
	case '?':
		high = 1
	case '{':
		var length int
		if low, high, length = counts(p.pattern[p.at:]); length == 0 {
			return n, nil // not a quantifier but a literal brace
		}
		p.at += length - 1
	default:
		return n, nil
	}
	if n.kind == kindAssertion || n.kind == kindEmpty {
		return nil, fmt.Errorf("nothing before the %c can be repeated", p.next())
	}
	p.at++
	if low > maxRepeat || high > maxRepeat {
		return nil, fmt.Errorf("a repetition goes beyond %d", maxRepeat)
	}
	if high >= 0 && high < low {
		return nil, errors.New("the numbers in {} are out of order")
	}
	r := &node{kind: kindRepeat, subs: []*node{n}, min: low, max: high}
	switch {
	case p.accept("+"):
		r.greed = possessive
	case p.accept("?") != p.flags.ungreedy:
		r.greed = lazy
	}
	if next := p.next(); next == '*' || next == '+' || next == '?' {
		return nil, fmt.Errorf("nothing before the %c can be repeated", next)
	}
	return r, nil
}

// counts parses {n}, {n,} or {n,m} at the start of text. The returned length is 0 if
// there is no such quantifier.
func counts(text string) (low, high, length int) {
	inner, _, closed := strings.Cut(text[1:], "}")
	first, second, comma := strings.Cut(inner, ",")
	low, ok := number(first)
	if !closed || !ok {
		return 0, 0, 0
	}
	high = low
	switch {
	case comma && second == "":
		high = -1
	case comma:
		if high, ok = number(second); !ok {
			return 0, 0, 0
		}
	}
	return low, high, len(inner) + 2
}

// number parses a string of decimal digits. Values are capped at one million.
func number(text string) (int, bool) {
	n := 0
	for _, c := range []byte(text) {
		if c < '0' || c > '9' {
			return 0, false
		}
		n = min(n*10+int(c-'0'), 1_000_000)
	}
	return n, text != ""
}
