package query

import (
	"errors"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"testudo/internal/installation/errcode"
)

// Limits of a `q` query. Exceeding one is error 1407.
const (
	maxQuery   = 32 << 10 // maximum length in bytes
	maxClauses = 256
	maxDepth   = 32 // maximum nesting of parentheses
)

// Op is the comparison operator of a clause.
type Op string

// The operators.
const (
	Equal    Op = "="
	Unequal  Op = "!="
	Less     Op = "<"
	Greater  Op = ">"
	Contains Op = "~"
)

// Clause compares one field with a value.
type Clause struct {
	Field string
	Op    Op
	Value string
}

// Node is a node of a parsed query: either a Clause, or Parts joined by "and" or "or".
type Node struct {
	Clause *Clause
	Or     bool // Parts are joined by "or" instead of "and"
	Parts  []Node
}

// Clauses returns all clauses of the query, from left to right.
func (n Node) Clauses() (all []Clause) {
	if n.Clause != nil {
		return []Clause{*n.Clause}
	}
	for _, part := range n.Parts {
		all = append(all, part.Clauses()...)
	}
	return all
}

// Parse parses the query language of `q` (docs/internals/functions.md#queries):
//
//	query  = clause { (";" | ",") clause }         ";" is and, "," is or
//	clause = "(" query ")" | field op value
//
// "and" binds more tightly than "or". Parse returns errcode.BadQuery for a syntax error
// and errcode.BadOperator for an unknown operator.
func Parse(text string) (Node, error) {
	p := parser{text: text, rest: text}
	if len(text) > maxQuery || !utf8.ValidString(text) {
		return Node{}, p.syntaxError()
	}
	n, err := p.query(0)
	if err == nil && p.rest != "" {
		err = p.syntaxError()
	}
	return n, err
}

type parser struct {
	text, rest string
	clauses    int
}

func (p *parser) syntaxError() error { return errcode.New(errcode.BadQuery, clip(p.text)) }

// query parses alternatives separated by ",", each a list of clauses joined by ";".
func (p *parser) query(depth int) (Node, error) {
	var alternatives, row []Node
	for {
		n, err := p.clause(depth)
		if err != nil {
			return Node{}, err
		}
		row = append(row, n)
		if p.take(";") {
			p.rest = strings.TrimLeft(p.rest, ";")
			continue
		}
		alternatives = append(alternatives, joined(row, false))
		row = nil
		if !p.take(",") {
			return joined(alternatives, true), nil
		}
	}
}

func joined(parts []Node, or bool) Node {
	if len(parts) == 1 {
		return parts[0]
	}
	return Node{Or: or, Parts: parts}
}

func (p *parser) take(sign string) (ok bool) {
	p.rest, ok = strings.CutPrefix(p.rest, sign)
	return ok
}

func (p *parser) clause(depth int) (Node, error) {
	if p.take("(") {
		if depth == maxDepth {
			return Node{}, p.syntaxError()
		}
		n, err := p.query(depth + 1)
		if err == nil && !p.take(")") {
			err = p.syntaxError()
		}
		return n, err
	}
	p.clauses++
	if p.clauses > maxClauses {
		return Node{}, p.syntaxError()
	}
	var c Clause
	c.Field, p.rest = split(p.rest, func(r rune) bool { return isWord(r) || r == '.' })
	var op string
	op, p.rest = split(p.rest, func(r rune) bool { return strings.ContainsRune("=!<>~", r) })
	if len(op) > 2 { // operators have at most two characters; the rest starts the value
		op, p.rest = op[:2], op[2:]+p.rest
	}
	if c.Field == "" || op == "" || !p.value(&c, depth) {
		return Node{}, p.syntaxError()
	}
	switch c.Op = Op(op); c.Op {
	case Equal, Unequal, Less, Greater, Contains:
		return Node{Clause: &c}, nil
	}
	return Node{}, errcode.New(errcode.BadOperator, op)
}

// value reads a clause's value, up to the next separator or the closing parenthesis of the
// enclosing subquery, and reports whether it is valid. Balanced parentheses, and commas
// inside square brackets, are part of the value. A value needs at least one ordinary
// character outside parentheses, and special characters may appear only after one.
func (p *parser) value(c *Clause, depth int) bool {
	round, square, started := 0, 0, false
	end := len(p.rest)
scan:
	for i, r := range p.rest {
		switch {
		case r == '(':
			round++
		case r == ')' && round > 0:
			round--
		case r == ';' || r == ',' && square == 0 || r == ')' && depth > 0:
			end = i
			break scan
		case r == '[' && strings.Contains(p.rest[i:], "]"):
			square++
		case r == ']':
			square = max(0, square-1)
		case r == ',':
		case !isOrdinary(r) && (!started || r == ')' || unicode.IsControl(r) && r != '\t'):
			return false
		}
		started = started || round == 0 && isOrdinary(r)
	}
	c.Value, p.rest = p.rest[:end], p.rest[end:]
	return started && round == 0
}

func isOrdinary(r rune) bool { return isWord(r) || strings.ContainsRune(` -.:?\/'"=@%<>{}[]$`, r) }

// split splits text before the first rune that the predicate rejects.
func split(text string, in func(rune) bool) (head, tail string) {
	end := strings.IndexFunc(text, func(r rune) bool { return !in(r) })
	if end < 0 {
		return text, ""
	}
	return text[:end], text[end:]
}

func isWord(r rune) bool { return r == '_' || unicode.IsLetter(r) || unicode.IsDigit(r) }

func outOfRange(err error) bool { return errors.Is(err, strconv.ErrRange) }
