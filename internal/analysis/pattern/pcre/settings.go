package pcre

import (
	"errors"
	"strings"
	"unicode/utf8"
)

// settings are the options that only the start of a pattern can set, as in (*UTF).
type settings struct {
	utf             bool // characters are UTF-8 sequences
	ucp             bool // \d, \w, \b and the like know all of Unicode
	notEmpty        bool // an empty match doesn't count
	notEmptyAtStart bool // an empty match at the start of the text doesn't count
	tryEveryStart   bool // (*NO_START_OPT), which only verbs can observe
	newline         newline
	lineBreak       string // the pattern that \R stands for
}

// newline is a convention for the end of a line.
type newline struct {
	pattern string // matches the end of a line
	other   string // matches any character that doesn't start one
}

var newlines = map[string]newline{
	"LF": {`\n`, `[^\n]`}, "CR": {`\r`, `[^\r]`}, "NUL": {`\0`, `[^\0]`}, "CRLF": {`\r\n`, `(?!\r\n)(?s:.)`},
	"ANYCRLF": {`\r\n|[\r\n]`, `[^\r\n]`}, "ANY": {`\r\n|\v`, `\V`},
}

// readSettings parses the settings at the start of the pattern.
func (p *parser) readSettings() error {
	p.newline, p.lineBreak = newlines["LF"], `(?>\r\n|\v)`
	for start := p.at; p.accept("(*"); start = p.at {
		if name, closed := p.until(')'); !closed || !p.apply(name) {
			p.at = start
			break
		}
	}
	if p.utf && !utf8.ValidString(p.pattern) {
		return errors.New("the pattern starts with (*UTF) but isn't valid UTF-8")
	}
	return nil
}

// apply applies the setting (*name). It returns false if there is no such setting.
func (s *settings) apply(name string) bool {
	if convention, ok := newlines[name]; ok {
		s.newline = convention
		return true
	}
	switch name, limit, _ := strings.Cut(name, "="); name {
	case "UTF", "UTF8":
		s.utf = true
	case "UCP":
		s.ucp = true
	case "NOTEMPTY":
		s.notEmpty = true
	case "NOTEMPTY_ATSTART":
		s.notEmptyAtStart = true
	case "NO_START_OPT":
		s.tryEveryStart = true
	case "BSR_ANYCRLF":
		s.lineBreak = `(?>\r\n|[\r\n])`
	case "BSR_UNICODE":
		s.lineBreak = `(?>\r\n|\v)`
	case "NO_AUTO_POSSESS", "NO_DOTSTAR_ANCHOR", "NO_JIT": // these tune the library's engine
	case "LIMIT_DEPTH", "LIMIT_HEAP", "LIMIT_MATCH", "LIMIT_RECURSION":
		_, ok := number(limit)
		return ok
	default:
		return false
	}
	return true
}

// macro returns the node for a construct that is defined by a pattern, which must be valid.
func (p *parser) macro(pattern string) *node {
	if p.macros[pattern] == nil {
		inner := &parser{pattern: pattern, settings: p.settings, macros: p.macros}
		alternatives, _ := inner.alternatives(false)
		_ = inner.resolve() // macros are this package's own patterns, so they are valid
		p.macros[pattern] = wrap(kindSequence, choice(alternatives...))
	}
	return p.macros[pattern]
}

// assertion returns the node for an assertion. The matchers know only line feeds and ASCII
// words; with other settings, look-arounds do the work.
func (p *parser) assertion(a assertion) *node {
	switch end := p.newline.pattern; {
	case a == wordBorder && p.ucp:
		return p.macro(`(?<=\w)(?!\w)|(?<!\w)(?=\w)`)
	case a == noBorder && p.ucp:
		return p.macro(`(?<=\w)(?=\w)|(?<!\w)(?!\w)`)
	case end == `\n`:
	case a == lineStart:
		return p.macro(`\A|(?<=` + end + `)(?!\z)`)
	case a == lineEnd:
		return p.macro(`(?=` + end + `|\z)`)
	case a == lastLineEnd:
		return p.macro(`(?=(?>` + end + `)?\z)`)
	}
	return &node{kind: kindAssertion, assertion: a}
}

// noteLineEnd is called for each character that the pattern names with an escape.
func (p *parser) noteLineEnd(r rune) { p.namesLineEnd = p.namesLineEnd || r == '\r' || r == '\n' }

// skipsLineFeed reports whether a match can't start between CR and LF. That is so if the
// pair ends a line, and the pattern names neither character.
func (p *parser) skipsLineFeed() bool {
	return strings.HasPrefix(p.newline.pattern, `\r\n`) && !p.namesLineEnd && !strings.ContainsAny(p.pattern, "\r\n")
}

// commentLength returns the length of the (?x) comment at the start of text.
func (p *parser) commentLength(text string) int {
	var end int
	switch p.newline {
	case newlines["LF"]:
		end = strings.IndexByte(text, '\n')
	case newlines["CR"]:
		end = strings.IndexByte(text, '\r')
	case newlines["NUL"]:
		end = strings.IndexByte(text, 0) + 1
	case newlines["CRLF"]:
		end = strings.Index(text, "\r\n")
	case newlines["ANYCRLF"]:
		end = strings.IndexAny(text, "\r\n")
	case newlines["ANY"]:
		end = strings.IndexFunc(text, lineEnds.has)
	}
	if end <= 0 {
		return len(text)
	}
	return end
}
