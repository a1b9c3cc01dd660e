package pcre

import (
	"errors"
	"fmt"
	"strings"
)

// Limits on the groups of a pattern.
const (
	maxDepth    = 250 // of nesting
	maxGroups   = 65535
	maxSameName = 255
)

// flags are the options that (?imsxnJU) sets.
type flags struct {
	ignoreCase   bool // (?i)
	multiline    bool // (?m)
	dotAll       bool // (?s)
	extended     bool // (?x)
	extendedMore bool // (?xx)
	noCapture    bool // (?n)
	sharedNames  bool // (?J)
	ungreedy     bool // (?U)
}

// parser reads a pattern.
type parser struct {
	settings
	pattern string
	at      int
	flags   flags
	quoting bool // between \Q and \E
	depth   int
	spans   int // ranges in all character classes so far
	parts   int // see maxParts

	groups   int              // capturing groups opened so far
	open     map[int]bool     // groups that aren't closed yet
	names    map[string][]int // group numbers by name
	bodies   map[int][]*node  // group bodies by number, several with (?|...); 0 is the whole pattern
	deferred [2][]deferred    // references to groups, then look-behinds
	lengths  map[*node]int    // cache of parser.length for group bodies

	macros      map[string]*node // cache of parser.macro
	foldedChars map[rune]*node   // cache of parser.char

	// stateful is set if the rest of a match can depend on more than the place in the
	// pattern, the place in the text and back-references to closed groups.
	stateful     bool
	hasVerbs     bool
	hasAccept    bool
	namesLineEnd bool // an escape stands for CR or LF
}

// parse parses a whole pattern. Errors include the byte position in the pattern.
func parse(pattern string) (*parser, *node, error) {
	p := &parser{
		pattern: pattern, open: map[int]bool{}, names: map[string][]int{}, bodies: map[int][]*node{},
		lengths: map[*node]int{}, macros: map[string]*node{}, foldedChars: map[rune]*node{},
	}
	root, err := p.whole()
	if err != nil {
		return nil, nil, fmt.Errorf("at byte %d: %w", p.at+1, err)
	}
	return p, root, nil
}

func (p *parser) whole() (*node, error) {
	if err := p.readSettings(); err != nil {
		return nil, err
	}
	p.stateful = p.notEmpty || p.notEmptyAtStart
	alternatives, err := p.alternatives(false)
	if err != nil {
		return nil, err
	}
	if p.at < len(p.pattern) {
		return nil, errors.New("a ) has no ( before it")
	}
	root := choice(alternatives...)
	p.bodies[0] = []*node{root}
	if p.skipsLineFeed() {
		root = sequence(p.macro(`(?!(?<=\r)\n)`), root)
	}
	return root, p.resolve()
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

// until returns the text up to the next occurrence of the byte "end", and advances past
// that byte.
func (p *parser) until(end byte) (string, bool) {
	text, _, found := strings.Cut(p.pattern[p.at:], string(end))
	if found {
		p.at += len(text) + 1
	}
	return text, found
}

// alternatives parses up to a closing parenthesis or the end of the pattern. If reset is
// set, as for (?|...), group numbering restarts in each alternative.
func (p *parser) alternatives(reset bool) ([]*node, error) {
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
			return subs, nil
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
		if p.at == len(p.pattern) || !p.quoting && (p.next() == '|' || p.next() == ')') {
			return sequence(subs...), nil
		}
		n, err := p.atom()
		if err != nil {
			return nil, err
		}
		if p.spans > maxSpans {
			return nil, errManySpans
		}
		p.skipIgnored()
		if !p.quoting {
			if n, err = p.quantified(n); err != nil {
				return nil, err
			}
		}
		if n.kind != kindChar {
			p.parts++
		}
		if p.parts > maxParts {
			return nil, errManyParts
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
			if _, closed := p.until(')'); !closed {
				return // parser.group will report the error
			}
		case !p.flags.extended:
			return
		case p.next() == '#':
			p.at += p.commentLength(p.pattern[p.at:])
		default:
			start := p.at
			if !strings.ContainsRune(" \t\n\v\f\r\u0085\u200e\u200f\u2028\u2029", p.nextChar()) {
				p.at = start
				return
			}
		}
	}
}

// atom parses one element that a quantifier could apply to.
func (p *parser) atom() (*node, error) {
	c := p.nextChar()
	if p.quoting {
		return p.char(c), nil
	}
	switch c {
	case '(':
		return p.group()
	case '[':
		return p.class()
	case '\\':
		return p.escape()
	case '.':
		if p.flags.dotAll {
			return p.setNode(anyChar), nil
		}
		return p.macro(p.newline.other), nil
	case '^':
		if p.flags.multiline {
			return p.assertion(lineStart), nil
		}
		return p.assertion(textStart), nil
	case '$':
		if p.flags.multiline {
			return p.assertion(lineEnd), nil
		}
		return p.assertion(lastLineEnd), nil
	case '*', '+', '?':
		return nil, fmt.Errorf("nothing before the %c can be repeated", c)
	case '{':
		if _, _, length := counts(p.pattern[p.at-1:]); length > 0 {
			p.at--
			return nil, errors.New("nothing before the { can be repeated")
		}
	}
	return p.char(c), nil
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
	if n.kind == kindAssertion || n.kind == kindEmpty || n.kind == kindKeep || n.kind == kindVerb && n.verb != accept {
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
	p.skipIgnored()
	switch {
	case p.quoting:
		if p.flags.ungreedy {
			r.greed = lazy
		}
		return r, nil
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
	rest := strings.TrimLeft(text[1:], "0123456789,")
	inner, closed := text[1:len(text)-len(rest)], strings.HasPrefix(rest, "}")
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
