package alertquery

import (
	"fmt"
	"net/netip"
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// Limits of a query.
const (
	MaxLength     = 8 << 10 // in bytes
	maxConditions = 128
	maxNesting    = 32
)

const (
	space     = " \t\r\n"
	useQuotes = ` To search for this text, put it in "quotes".`
)

// Parse reads a query. An empty one matches every alert. The error is an *Error.
//
//	query     = all {"or" all}
//	all       = one {["and"] one}
//	one       = "not" one | [field ":"] ("(" query ")" | value)
func Parse(query string) (*Expr, error) {
	p := parser{text: query}
	if len(query) > MaxLength {
		p.fail(MaxLength, len(query), "A query may have at most %d bytes.", MaxLength)
	}
	e := &Expr{Op: And}
	if !p.atEnd() {
		e = p.any(name{})
	}
	if !p.atEnd() {
		p.fail(p.at, p.at+1, "This bracket closes nothing.%s", useQuotes)
	}
	if p.err != nil {
		return nil, p.err
	}
	return e, nil
}

// parser keeps its first error, and behaves as if the text ended there.
type parser struct {
	text              string
	at                int
	conditions, depth int
	err               *Error
}

// name is a field as the user wrote it. The zero value stands for no field.
type name struct {
	text  string
	paths []string // nil for "group" and "node"
}

func (p *parser) fail(start, end int, format string, args ...any) *Expr {
	if p.err == nil {
		p.err = &Error{p.text, start, end, fmt.Sprintf(format, args...)}
	}
	p.at = len(p.text)
	return &Expr{}
}

// atEnd skips white space, and reports whether nothing follows.
func (p *parser) atEnd() bool {
	p.at = len(p.text) - len(strings.TrimLeft(p.text[p.at:], space))
	return p.at == len(p.text)
}

// word returns the text up to the next space, bracket or quote.
func (p *parser) word() string {
	rest := p.text[p.at:]
	if end := strings.IndexAny(rest, space+`()"`); end >= 0 {
		return rest[:end]
	}
	return rest
}

func isKeyword(word string) bool {
	return len(word) <= 3 && (strings.EqualFold(word, "and") || strings.EqualFold(word, "or") || strings.EqualFold(word, "not"))
}

func (p *parser) sees(keyword string) bool {
	return !p.atEnd() && isKeyword(p.word()) && strings.EqualFold(p.word(), keyword)
}

// take consumes a keyword if it comes next. It fails if no condition follows.
func (p *parser) take(keyword string) bool {
	if !p.sees(keyword) {
		return false
	}
	start := p.at
	if p.at += len(keyword); p.atEnd() || p.text[p.at] == ')' {
		p.fail(start, start+len(keyword), "A condition must follow %q.%s", keyword, useQuotes)
	}
	return true
}

func combine(op Op, args []*Expr) *Expr {
	if len(args) == 1 {
		return args[0]
	}
	return &Expr{Op: op, Args: args}
}

func (p *parser) any(field name) *Expr {
	args := []*Expr{p.all(field)}
	for p.take("or") {
		args = append(args, p.all(field))
	}
	return combine(Or, args)
}

func (p *parser) all(field name) *Expr {
	args := []*Expr{p.one(field)}
	for !p.atEnd() && p.text[p.at] != ')' && !p.sees("or") {
		start := p.at
		if !p.take("and") && field.text != "" && (field.paths == nil || !IsText(field.paths[0])) {
			p.fail(start, start, `Write "or" between the values of a field, or "and" for a list that has both.`)
		}
		args = append(args, p.one(field))
	}
	return combine(And, args)
}

func (p *parser) one(field name) *Expr {
	p.depth++
	if p.depth > maxNesting {
		p.atEnd()
		return p.fail(p.at, p.at, "A query may be nested at most %d deep.", maxNesting)
	}
	defer func() { p.depth-- }()
	if p.take("not") {
		return &Expr{Op: Not, Args: []*Expr{p.one(field)}}
	}
	if p.atEnd() || p.text[p.at] == ')' {
		return p.fail(p.at, p.at, "A condition is missing here.")
	}
	if word := p.word(); isKeyword(word) {
		return p.fail(p.at, p.at+len(word), "A condition must come before %q.%s", word, useQuotes)
	}
	if field.text == "" {
		p.refuseForeignSyntax()
		field = p.field()
	}
	start := p.at
	if !strings.HasPrefix(p.text[p.at:], "(") {
		e := p.condition(field)
		if IsNewName(field.text) {
			e.Conditions(func(c *Expr) { c.NewName = field.text })
		}
		return e
	}
	p.at++
	e := p.any(field)
	if p.atEnd() {
		return p.fail(start, start+1, "This bracket isn't closed.%s", useQuotes)
	}
	p.at++
	return e
}

var (
	fieldForm      = lazyregexp.New(`^(?:[A-Za-z_][^\s:()"]*|"(?:[^"]|"")+"):`)
	pathForm       = lazyregexp.New(`^(?:[a-z]{2,5}://|[A-Za-z]:[\\/])`) // a URL, or a path on Windows
	negatedField   = lazyregexp.New(`^[-!+]([\w.]+):`)
	comparisonForm = lazyregexp.New(`^([\w.]+)(\s*(?:!=|==|[<>]=?|=)|\s+:)`)
)

// refuseForeignSyntax fails on the operators of other query languages, which would otherwise
// be searched for as text and find nothing.
func (p *parser) refuseForeignSyntax() {
	word := p.word()
	isField := func(name string) bool {
		_, err := Paths(name)
		return err == nil || name == groupAlias || name == nodeAlias
	}
	if word == "&&" || word == "||" || word == "!" || word == "|" {
		p.fail(p.at, p.at+len(word), `Write "and", "or" or "not".%s`, useQuotes)
	} else if m := negatedField.FindStringSubmatch(word); m != nil && isField(m[1]) {
		p.fail(p.at, p.at+1, `To leave alerts out, write "not %s".`, word[1:])
	} else if m := comparisonForm.FindStringSubmatch(p.text[p.at:]); m != nil && isField(m[1]) {
		p.fail(p.at+len(m[1]), p.at+len(m[0]), `Write a colon right after a field, as in %[1]s:VALUE, %[1]s:>=7 or not %[1]s:VALUE.%s`, m[1], useQuotes)
	}
}

// field consumes a field and its colon, if they come next.
func (p *parser) field() name {
	start, written := p.at, fieldForm.FindString(p.text[p.at:])
	address, _, _ := strings.Cut(p.word(), "/")
	if _, err := netip.ParseAddr(address); written == "" || err == nil || pathForm.MatchString(p.word()) {
		return name{}
	}
	p.at += len(written)
	field := name{text: strings.TrimSuffix(written, ":")}
	if written[0] == '"' {
		field.text = strings.ReplaceAll(field.text[1:len(field.text)-1], `""`, `"`)
	}
	if field.text != groupAlias && field.text != nodeAlias {
		var err error
		if field.paths, err = Paths(field.text); err != nil {
			reason := strings.ToUpper(err.Error()[:1]) + err.Error()[1:]
			if !strings.HasSuffix(reason, "?") {
				reason += "."
			}
			p.fail(start, p.at-1, "%s%s", reason, useQuotes)
		}
	}
	return field
}

// value is the text of a condition.
type value struct {
	start, end int
	parts      []string // the texts between the wildcards
	isQuoted   bool     // some of it stands in quotes
}

// value consumes text up to a space or bracket outside quotes.
func (p *parser) value() value {
	v := value{start: p.at}
	var part []byte
	for opening := -1; p.at < len(p.text) || opening >= 0; p.at++ {
		if p.at == len(p.text) {
			p.fail(opening, opening+1, `This quote isn't closed. Inside quotes, write a quote as "".`)
			break
		}
		c := p.text[p.at]
		if opening < 0 && strings.IndexByte(space+"()", c) >= 0 {
			break
		}
		switch {
		case c == '"' && opening < 0:
			opening, v.isQuoted = p.at, true
		case c == '"' && strings.HasPrefix(p.text[p.at:], `""`):
			part, p.at = append(part, c), p.at+1
		case c == '"':
			opening = -1
		case c == '*' && opening < 0:
			v.parts, part = append(v.parts, string(part)), part[:0]
		default:
			part = append(part, c)
		}
	}
	v.end, v.parts = p.at, append(v.parts, string(part))
	return v
}
