package ossecxml

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// Parse reads a document and returns its root elements in order. The error is a
// *SyntaxError or the reader's error.
func Parse(r io.Reader, limits Limits) ([]*Element, error) {
	roots, _, err := parse(r, limits, false)
	return roots, err
}

// ParseConf is like Parse. It also returns the numbers of the first lines with text that has no
// effect, because it is outside the roots or directly in <ossec_config>.
func ParseConf(r io.Reader, limits Limits) (roots []*Element, strayLines []int, err error) {
	return parse(r, limits, false)
}

func parse(r io.Reader, limits Limits, strict bool) (roots []*Element, strayLines []int, err error) {
	limits = limits.withDefaults()
	src, err := readSource(r, limits.Bytes)
	if err != nil {
		return nil, nil, err
	}
	p := parser{source: src, limits: limits, strict: strict}
	if err := p.document(); err != nil {
		return nil, nil, err
	}
	return p.roots, p.stray, nil
}

// openElement is an element whose end tag has not been read yet.
type openElement struct {
	element *Element
	written string // the name as written, before conversion to lower case
	text    strings.Builder
	from    int // position after the start tag
}

type parser struct {
	*source
	limits   Limits
	strict   bool // see CheckUnambiguous
	roots    []*Element
	stack    []*openElement
	elements int
	stray    []int // see ParseConf
	judged   int   // the last line that noteStray has judged
}

func (p *parser) document() error {
	for !p.done() {
		if p.strict {
			if what := p.ambiguity(); what != "" {
				return p.errorf("%s", what)
			}
		}
		if err := p.step(); err != nil {
			return p.withoutSecret(err)
		}
	}
	if n := len(p.stack); n > 0 {
		top := p.stack[n-1]
		return &SyntaxError{Line: top.element.Line, Text: fmt.Sprintf("element <%s> is never closed", top.written)}
	}
	return nil
}

// secretName matches the elements of a configuration whose text may hold a secret.
var secretName = lazyregexp.New(`^(.*(key|password|secret|token|_url)|options|arguments|header|body|environment)$`)

// withoutSecret replaces an error inside a secret. After an unescaped '<', the error would quote a
// part of the secret as the name of a tag.
func (p *parser) withoutSecret(err error) error {
	for _, open := range p.stack {
		e := open.element
		isInSecret := e.Line == p.line && secretName.MatchString(e.Name)
		isConfiguration := strings.HasSuffix(p.stack[0].element.Name, "_config")
		if isInSecret && isConfiguration && !errors.Is(err, ErrLimit) {
			return p.errorf("element <%s> is not well-formed; check its closing tag, and write a '<' in its text as &lt;",
				open.written)
		}
	}
	return err
}

// step reads one comment, one tag, one entity or one run of plain text.
func (p *parser) step() error {
	switch p.text[p.pos] {
	case '<':
		if strings.HasPrefix(p.rest(), "<!--") {
			return p.comment()
		}
		if p.atTag() {
			return p.tag()
		}
		p.characters("<", 1)
	case '&':
		p.characters(p.entity())
	case ']':
		if strings.HasPrefix(p.rest(), "]]>") {
			return p.errorf("\"]]>\" in text (CDATA sections are not supported)")
		}
		p.characters("]", 1)
	default:
		n := strings.IndexAny(p.rest(), "<&]")
		if n < 0 {
			n = len(p.rest())
		}
		p.characters(p.rest()[:n], n)
	}
	return nil
}

// characters handles character data: text is the decoded data, and length is the number
// of input bytes to skip. It appends text to the innermost open element, unless that
// element already has a child.
func (p *parser) characters(text string, length int) {
	if n := len(p.stack); n > 0 && len(p.stack[n-1].element.Children) == 0 {
		p.stack[n-1].text.WriteString(text)
	}
	if n := len(p.stack); n == 0 || n == 1 && p.stack[0].element.Name == "ossec_config" {
		p.noteStray(length)
	}
	p.advance(length)
}

// maxStray bounds the lines that ParseConf returns.
const maxStray = 20

// noteStray records the lines on which the next length bytes have text. A byte order mark, an XML
// declaration and a DOCTYPE don't count.
func (p *parser) noteStray(length int) {
	line, rest := p.line, p.rest()
	for part := range strings.Lines(rest[:length]) {
		if line != p.judged && strings.Trim(part, " \t\n\ufeff") != "" {
			p.judged = line
			if len(p.stray) < maxStray && !strings.HasPrefix(rest, "<?xml") && !strings.HasPrefix(rest, "<!DOCTYPE") {
				p.stray = append(p.stray, line)
			}
		}
		line++
	}
}

func (p *parser) comment() error {
	const opener, closer = "<!--", "-->"
	n := strings.Index(p.rest()[len(opener):], closer)
	if n < 0 {
		return p.errorf("comment is never closed")
	}
	p.advance(len(opener) + n + len(closer))
	return nil
}

func (p *parser) tag() error {
	line, start := p.line, p.pos
	p.advance(1)
	if p.accept("/") {
		return p.endTag()
	}
	name := p.name()
	if name == "" {
		return p.errorf("'<' is not followed by a name")
	}
	element := &Element{Name: strings.ToLower(name), Line: line, Start: start}
	empty, err := p.attributes(element, name)
	if err != nil {
		return err
	}
	p.elements++
	if p.elements > p.limits.Elements {
		return &SyntaxError{Line: line, Text: fmt.Sprintf("more than %d elements", p.limits.Elements), Err: ErrLimit}
	}
	if n := len(p.stack); n > 0 {
		parent := p.stack[n-1].element
		parent.Children = append(parent.Children, element)
	} else {
		p.roots = append(p.roots, element)
	}
	if empty {
		element.End = p.pos
		return nil
	}
	if len(p.stack) >= p.limits.Depth {
		return &SyntaxError{Line: line, Text: fmt.Sprintf("elements nested deeper than %d", p.limits.Depth), Err: ErrLimit}
	}
	p.stack = append(p.stack, &openElement{element: element, written: name, from: p.pos})
	return nil
}

func (p *parser) endTag() error {
	end := p.pos - len("</")
	name := p.name()
	p.skipSpace()
	if !p.accept(">") {
		return p.errorf("closing tag </%s has no '>'", name)
	}
	n := len(p.stack)
	if n == 0 {
		return p.errorf("closing tag </%s> closes nothing", name)
	}
	top := p.stack[n-1]
	if top.written != name {
		return p.errorf("closing tag </%s> does not match <%s> of line %d", name, top.written, top.element.Line)
	}
	top.element.Text, top.element.Inner, top.element.End = top.text.String(), p.text[top.from:end], p.pos
	p.stack = p.stack[:n-1]
	return nil
}

// attributes reads the rest of a start tag; empty is true for "<name/>".
func (p *parser) attributes(e *Element, written string) (empty bool, err error) {
	for {
		blank := p.skipSpace()
		switch {
		case p.accept(">"):
			return false, nil
		case p.accept("/>"):
			return true, nil
		}
		name := p.name()
		if name == "" || !blank {
			return false, p.errorf("tag <%s> is not well-formed", written)
		}
		if _, twice := e.Attr(name); twice {
			return false, p.errorf("tag <%s> has attribute %s twice", written, name)
		}
		if len(e.Attrs) >= p.limits.Attrs {
			return false, &SyntaxError{Line: p.line, Text: fmt.Sprintf("more than %d attributes", p.limits.Attrs), Err: ErrLimit}
		}
		p.skipSpace()
		if !p.accept("=") {
			return false, p.errorf("attribute %s of <%s> has no value", name, written)
		}
		p.skipSpace()
		value, err := p.quoted(name)
		if err != nil {
			return false, err
		}
		e.Attrs = append(e.Attrs, Attr{Name: name, Value: value})
	}
}

// quoted reads an attribute's value. Line breaks and tabs in it become blanks.
func (p *parser) quoted(attribute string) (string, error) {
	var quote byte
	if !p.done() {
		quote = p.text[p.pos]
	}
	if quote != '"' && quote != '\'' {
		return "", p.errorf("value of attribute %s is not in quotes", attribute)
	}
	opened := p.line
	p.advance(1)
	var value strings.Builder
	for !p.done() {
		switch c := p.text[p.pos]; {
		case c == quote:
			p.advance(1)
			return value.String(), nil
		case c == '&':
			meant, n := p.entity()
			value.WriteString(meant)
			p.advance(n)
		case c == '<' && (p.atTag() || strings.HasPrefix(p.rest(), "<!--")):
			return "", p.errorf("value of attribute %s holds a tag or comment", attribute)
		case c == '\n' || c == '\t':
			value.WriteByte(' ')
			p.advance(1)
		default:
			value.WriteByte(c)
			p.advance(1)
		}
	}
	return "", &SyntaxError{Line: opened, Text: fmt.Sprintf("value of attribute %s is never closed", attribute)}
}
