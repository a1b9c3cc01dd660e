package rulexml

import (
	"cmp"
	"fmt"
	"strings"
	"unicode/utf8"

	"testudo/internal/platform/lazyregexp"
)

// Limits of one file.
const (
	maxText  = 20480 // a name must be shorter than this, in bytes; for Wazuh, also a text or attribute value
	maxDepth = 1024  // maximum nesting depth of elements
	maxAttrs = 256   // maximum number of attributes in one element

	MaxFileBytes = 16 << 20
	maxElements  = 500_000
)

// syntaxError is a syntax error whose text is the same as Wazuh's.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }

func errorf(format string, args ...any) error { return syntaxError(fmt.Sprintf(format, args...)) }

// tooLong returns Wazuh's error for a name, text or value that reaches maxText.
func (p *parser) tooLong(what, format string, args ...any) error {
	return p.fail(fmt.Sprintf("%s must be shorter than %d bytes.", what, maxText), format, args...)
}

// overlong handles a text or attribute value of e that reaches maxText. It returns Wazuh's error
// in strict mode, and otherwise only warns.
func (p *parser) overlong(e *Element, format string, args ...any) error {
	if p.strict {
		return p.tooLong("A text or value", format, args...)
	}
	p.warn(e.Line, "<%.40s> has a text of %d bytes or more, so a 4.7.5 node refuses the file; for such nodes, split the rule or use a list.", e.Name, maxText)
	return nil
}

// parser holds the input and the current position in it.
type parser struct {
	notes
	strict     bool // accept only what Wazuh accepts (see ParseStrict)
	pcreGroups bool // the '<' of a PCRE2 group is text

	open         []openElement // outermost first
	cause        cause         // cause of the syntax error, unless diagnose finds an earlier one
	oddComment   cause         // the last comment that may hide more than intended
	oddCommentAt int           // its position

	elements int // how many have begun

	text    string
	pos     int
	line    int    // line of pos
	escaped bool   // the next character is escaped: an odd number of backslashes precedes it
	outside bool   // pos is outside all elements
	buffer  []byte // the text being collected
}

// next returns the current character and advances.
func (p *parser) next() (c byte, ok bool) {
	if p.pos == len(p.text) {
		return 0, false
	}
	c = p.text[p.pos]
	p.pos++
	if c == '\n' || c == '\r' && !strings.HasPrefix(strings.TrimPrefix(p.text[p.pos:], "\r"), "\n") {
		p.line++
	}
	return c, true
}

// accept consumes c if it is next, and reports whether it did.
func (p *parser) accept(c byte) bool {
	if p.pos < len(p.text) && p.text[p.pos] == c {
		p.next()
		return true
	}
	return false
}

// markup returns the next character and whether it is the '<' of a start or end tag. It
// skips comments.
func (p *parser) markup() (c byte, tag, ok bool, err error) {
	for {
		if c, ok = p.next(); !ok {
			return 0, false, false, nil
		}
		if c != '<' {
			p.escaped = c == '\\' && !p.escaped
			return c, false, true, nil
		}
		if p.outside && !p.strict && !p.escaped && p.prolog() {
			continue
		}
		if p.pcreGroups && !p.outside && p.inPCREGroup() {
			return c, false, true, nil
		}
		comment, err := p.comment()
		if err != nil {
			return 0, false, false, err
		}
		if !comment {
			tag = !p.escaped
			p.escaped = false
			return c, tag, true, nil
		}
	}
}

// The text before and after a '<' that is part of PCRE2's syntax.
var (
	beforeGroupBracket = lazyregexp.New(`(?:\(\?[P(]?|\\[gk])$`)
	afterGroupBracket  = lazyregexp.New(`^(?:[=!*]|[\w+-]+>)`)
)

// inPCREGroup reports whether the '<' just read belongs to a look-behind or to the name of a
// group, and warns if so.
func (p *parser) inPCREGroup() bool {
	if !beforeGroupBracket.MatchString(p.text[max(0, p.pos-4):p.pos-1]) || !afterGroupBracket.MatchString(p.text[p.pos:]) {
		return false
	}
	p.warn(p.line, groupsAdvice)
	return true
}

// comment skips a comment whose '<' has been read. It returns false if no comment
// starts here.
func (p *parser) comment() (bool, error) {
	if !p.accept('!') {
		return false, nil
	}
	start, line := p.pos, p.line
	for {
		c, ok := p.next()
		if !ok {
			return false, p.failAt(line, cmp.Or(commentAdvice(p.text[start:]), "End the comment that starts here with -->."), "Comment not closed.")
		}
		if c != '>' {
			continue
		}
		if body := p.text[start : p.pos-1]; strings.HasSuffix(body, "--") || strings.HasSuffix(body, "!") {
			if advice := commentAdvice(body); advice != "" {
				p.oddComment, p.oddCommentAt = cause{line, advice}, start
				p.warn(line, "Everything up to line %d is left out. %s", p.line, advice)
			}
			return true, nil
		}
	}
}

// roots parses the whole input and returns its root elements.
func (p *parser) roots() ([]*Element, error) {
	var roots []*Element
	for {
		p.outside = true
		_, tag, ok, err := p.markup()
		p.outside = false
		switch {
		case err != nil:
			return nil, err
		case !ok:
			return roots, nil
		case !tag:
			continue
		case p.accept('/'):
			return nil, p.failAt(p.line, "This closing tag has no opening tag. Remove it, or remove an earlier one that closes the element too soon.", "Element not opened.")
		}
		element, err := p.element()
		if err != nil {
			return nil, err
		}
		roots = append(roots, element)
	}
}

// element reads an element whose '<' has been read.
func (p *parser) element() (*Element, error) {
	if len(p.open) == maxDepth {
		return nil, p.fail(fmt.Sprintf("Elements can be nested at most %d deep. Add the missing closing tags.", maxDepth), "Max recursion level reached")
	}
	p.elements++
	if p.elements > maxElements {
		return nil, p.failAt(p.line, "Split the file.", "More than %d elements", maxElements)
	}
	e := &Element{Line: p.line}
	p.open = append(p.open, openElement{e, p.pos})
	empty, err := p.startTag(e)
	if err == nil && !empty {
		err = p.content(e)
	}
	if err != nil {
		return nil, err // e stays in p.open, for diagnose
	}
	p.open = p.open[:len(p.open)-1]
	return e, nil
}

// content reads the text, the children and the end tag of e.
func (p *parser) content(e *Element) error {
	p.buffer = p.buffer[:0]
	for {
		p.plainText()
		c, tag, ok, err := p.markup()
		if tag && len(p.buffer) >= maxText {
			err = p.overlong(e, "String overflow.")
		}
		switch {
		case err != nil:
			return err
		case !ok:
			return p.unclosed()
		case !tag:
			p.buffer = append(p.buffer, c)
		case p.accept('/'):
			e.Text = string(p.buffer)
			return p.endTag(e)
		default:
			child, err := p.element()
			if err != nil {
				return err
			}
			e.Children = append(e.Children, child)
			p.buffer = p.buffer[:0]
		}
	}
}

// plainText is a fast path for markup: it copies text to p.buffer up to the next '<',
// backslash or line end.
func (p *parser) plainText() {
	start := p.pos
	for ; p.pos < len(p.text); p.pos++ {
		if c := p.text[p.pos]; c == '<' || c == '\\' || c == '\n' || c == '\r' {
			break
		}
		p.escaped = false
	}
	p.buffer = append(p.buffer, p.text[start:p.pos]...)
}

// startTag parses an element's name and attributes. It returns empty == true for
// "<name/>".
func (p *parser) startTag(e *Element) (empty bool, err error) {
	name, end, err := p.tagName(true)
	if err != nil {
		return false, err
	}
	e.Name, empty = strings.CutSuffix(name, "/")
	if end == '>' {
		return empty, nil
	}
	closed, err := p.attributes(e)
	return empty || closed, err
}

// endTag reads the rest of "</name>".
func (p *parser) endTag(e *Element) error {
	line := p.line
	closing, _, err := p.tagName(false)
	if err == nil && closing != e.Name {
		return p.mismatch(e, closing, line)
	}
	return err
}

// tagName reads up to a '>' or, if blankEnds is set, up to white space. It skips
// comments.
func (p *parser) tagName(blankEnds bool) (name string, end byte, err error) {
	start := p.pos
	for p.pos < len(p.text) && p.pos-start < maxText-1 && p.text[p.pos] > '>' { // fast path over bytes above '>', which include all letters
		p.pos++
	}
	name = p.text[start:p.pos]
	if p.accept('>') {
		return name, '>', nil
	}
	if blankEnds && p.accept(' ') {
		return name, ' ', nil
	}
	p.buffer = append(p.buffer[:0], p.text[start:p.pos]...)
	for {
		c, ok := p.next()
		switch {
		case !ok:
			return "", 0, p.fail(cutOffAdvice, "End of file and some elements were not closed.")
		case len(p.buffer) >= maxText:
			return "", 0, p.tooLong("An element's name", "String overflow.")
		case c == '>' || blankEnds && isSpace(c):
			return string(p.buffer), c, nil
		case c == '<':
			if comment, err := p.comment(); err != nil {
				return "", 0, err
			} else if comment {
				continue
			}
		}
		p.buffer = append(p.buffer, c)
	}
}

// attributes parses the rest of a start tag. It returns empty == true if the tag ends
// with "/>".
func (p *parser) attributes(e *Element) (empty bool, err error) {
	for {
		name, end, err := p.attributeName()
		if err != nil {
			return false, err
		}
		if end != '=' {
			if end == '/' {
				p.accept('>')
			}
			return end == '/', nil
		}
		if _, twice := e.Attr(name); twice {
			return false, p.fail("Remove one of the two.", "Attribute '%s' already defined.", name)
		}
		if len(e.Attrs) == maxAttrs {
			return false, p.fail("Remove the others.", "Element '%.20s' has more than %d attributes.", e.Name, maxAttrs)
		}
		value, err := p.attributeValue(name)
		if err == nil && len(value) >= maxText {
			err = p.overlong(e, "Overflow attempt at attribute '%.20s'.", name)
		}
		if err != nil {
			return false, err
		}
		e.Attrs = append(e.Attrs, Attr{Name: name, Value: value})
		switch c, _ := p.next(); {
		case c == '>':
			return false, nil
		case c == '/':
			p.accept('>')
			return true, nil
		case !isSpace(c):
			return false, p.fail(`Put a plain " at the end of the value, and a space or > after it.`, "Bad attribute closing for '%s'='%s'.", name, value)
		}
	}
}

const inAttribute = "End of file while reading an attribute."

// attributeName reads up to the '=' after a name, or up to the '>' or '/' that ends the
// attributes.
func (p *parser) attributeName() (name string, end byte, err error) {
	for p.pos < len(p.text) && isSpace(p.text[p.pos]) {
		p.next()
	}
	start := p.pos
	for {
		c, ok := p.next()
		name = p.text[start:max(start, p.pos-1)]
		switch {
		case !ok:
			return "", 0, p.fail(cutOffAdvice, inAttribute)
		case len(name) >= maxText:
			return "", 0, p.tooLong("An attribute's name", "Overflow attempt at attribute '%.20s'.", name)
		case c == '=':
			return name, c, nil
		case c != '>' && c != '/' && !isSpace(c):
			continue
		case name != "":
			return "", 0, p.fail(`Write attributes as name="value", without a space before =, and end the tag with >.`, "Attribute '%s' has no value.", name)
		}
		return "", c, nil
	}
}

// attributeValue reads a quoted value and returns it without the quotes.
func (p *parser) attributeValue(name string) (string, error) {
	quote, ok := p.next()
	for ok && isSpace(quote) {
		quote, ok = p.next()
	}
	if quote != '"' && quote != '\'' {
		advice := "Put the value in double quotes."
		if quote >= utf8.RuneSelf {
			advice = quotesAdvice
		}
		return "", p.fail(advice, `Attribute '%s' not followed by a " or '.`, name)
	}
	start := p.pos
	for {
		c, ok := p.next()
		switch {
		case !ok:
			return "", p.fail(cutOffAdvice, inAttribute)
		case c == '>':
			return "", p.fail(`Put a plain quote at the end of the value. A value can't contain ">".`, "Attribute '%s' not closed.", name)
		case c == quote:
			return p.text[start : p.pos-1], nil
		}
	}
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
