package rulexml

import (
	"fmt"
	"strings"
	"unicode/utf8"
)

// Limits of one file.
const (
	maxText  = 20480 // a name, text or attribute value must be shorter than this, in bytes
	maxDepth = 1024  // maximum nesting depth of elements
	maxAttrs = 256   // maximum number of attributes in one element
)

// syntaxError is a syntax error whose text is the same as Wazuh's.
type syntaxError string

func (e syntaxError) Error() string { return string(e) }

func errorf(format string, args ...any) error { return syntaxError(fmt.Sprintf(format, args...)) }

var (
	errOverflow = syntaxError("String overflow.")
	errOpen     = syntaxError("End of file and some elements were not closed.")
)

// parser holds the input and the current position in it.
type parser struct {
	notes
	advice string // hint to append to a syntax error
	strict bool   // don't accept an XML declaration or DOCTYPE (see ParseStrict)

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

// comment skips a comment whose '<' has been read. It returns false if no comment
// starts here.
func (p *parser) comment() (bool, error) {
	if !p.accept('!') {
		return false, nil
	}
	start := p.pos
	if strings.HasPrefix(p.text[start:], "[CDATA[") {
		p.advice = cdataAdvice
		p.warn(p.line, "Everything up to the next --> is left out.%s", cdataAdvice)
	}
	for {
		c, ok := p.next()
		if !ok {
			return false, errorf("Comment not closed.")
		}
		if c != '>' {
			continue
		}
		if body := p.text[start : p.pos-1]; strings.HasSuffix(body, "--") || strings.HasSuffix(body, "!") {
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
			return nil, errorf("Element not opened.")
		}
		element, err := p.element(1)
		if err != nil {
			return nil, err
		}
		roots = append(roots, element)
	}
}

// element reads an element whose '<' has been read.
func (p *parser) element(depth int) (*Element, error) {
	if depth > maxDepth {
		return nil, errorf("Max recursion level reached")
	}
	e := &Element{Line: p.line}
	empty, err := p.startTag(e)
	if err != nil || empty {
		return e, err
	}
	p.buffer = p.buffer[:0]
	for {
		p.plainText()
		c, tag, ok, err := p.markup()
		switch {
		case err != nil:
			return nil, err
		case !ok:
			return nil, errOpen
		case len(p.buffer) >= maxText:
			return nil, errOverflow
		case !tag:
			p.buffer = append(p.buffer, c)
		case p.accept('/'):
			e.Text = string(p.buffer)
			return e, p.endTag(e.Name)
		default:
			child, err := p.element(depth + 1)
			if err != nil {
				return nil, err
			}
			e.Children = append(e.Children, child)
			p.buffer = p.buffer[:0]
		}
	}
}

// plainText is a fast path for markup: it copies text to p.buffer up to the next '<',
// backslash or line end.
func (p *parser) plainText() {
	start, limit := p.pos, min(len(p.text), p.pos+maxText-len(p.buffer))
	for ; p.pos < limit; p.pos++ {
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
func (p *parser) endTag(name string) error {
	closing, _, err := p.tagName(false)
	if err == nil && closing != name {
		err = errorf("Element '%s' not closed.", name)
		if strings.EqualFold(closing, name) {
			p.advice = caseAdvice
		} else if strings.Contains(name, "\u00a0") {
			p.advice = quotesAdvice
		}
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
	if name := p.text[start:p.pos]; p.accept('>') {
		return name, '>', nil
	} else if blankEnds && p.accept(' ') {
		return name, ' ', nil
	}
	p.buffer = append(p.buffer[:0], p.text[start:p.pos]...)
	for {
		c, ok := p.next()
		switch {
		case !ok:
			return "", 0, errOpen
		case len(p.buffer) >= maxText:
			return "", 0, errOverflow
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
			return false, errorf("Attribute '%s' already defined.", name)
		}
		if len(e.Attrs) == maxAttrs {
			return false, errorf("Element '%.20s' has more than %d attributes.", e.Name, maxAttrs)
		}
		value, err := p.attributeValue(name)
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
			return false, errorf("Bad attribute closing for '%s'='%s'.", name, value)
		}
	}
}

var errInAttribute = syntaxError("End of file while reading an attribute.")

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
			return "", 0, errInAttribute
		case len(name) >= maxText:
			return "", 0, errorf("Overflow attempt at attribute '%.20s'.", name)
		case c == '=':
			return name, c, nil
		case c != '>' && c != '/' && !isSpace(c):
			continue
		case name != "":
			return "", 0, errorf("Attribute '%s' has no value.", name)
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
		if quote >= utf8.RuneSelf {
			p.advice = quotesAdvice
		}
		return "", errorf(`Attribute '%s' not followed by a " or '.`, name)
	}
	start := p.pos
	for {
		c, ok := p.next()
		switch {
		case !ok:
			return "", errInAttribute
		case p.pos-start > maxText:
			return "", errorf("Overflow attempt at attribute '%.20s'.", name)
		case c == '>':
			return "", errorf("Attribute '%s' not closed.", name)
		case c == quote:
			return p.text[start : p.pos-1], nil
		}
	}
}

func isSpace(c byte) bool { return c == ' ' || c >= '\t' && c <= '\r' }
