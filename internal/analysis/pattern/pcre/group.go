package pcre

import (
	"errors"
	"fmt"
	"strings"
)

// errUnclosed is the error for a group without a closing parenthesis.
var errUnclosed = errors.New("a ( is never closed")

// group parses a group, starting after its opening parenthesis.
func (p *parser) group() (*node, error) {
	if p.depth == maxDepth {
		return nil, fmt.Errorf("groups are nested more than %d deep", maxDepth)
	}
	p.depth++
	defer func() { p.depth-- }()
	outer := p.flags
	switch {
	case p.accept("*"):
		return nil, unsupported("verbs such as (*SKIP) are not supported; only (*UTF) at the start is")
	case !p.accept("?"):
		if p.flags.noCapture {
			return p.body(outer, false)
		}
		return p.capture("", outer)
	}
	if name, ok := p.name(); ok {
		return p.capture(name, outer)
	}
	if p.accept("P=") {
		name, closed := p.until(')')
		return p.namedReference(name, closed)
	}
	for _, look := range []struct {
		text             string
		behind, negative bool
	}{{"=", false, false}, {"!", false, true}, {"<=", true, false}, {"<!", true, true}} {
		if p.accept(look.text) {
			body, err := p.body(outer, false)
			if err == nil && look.behind {
				body, err = lookBehind(body)
			}
			return &node{kind: kindLook, subs: []*node{body}, negative: look.negative}, err
		}
	}
	if p.accept("|") {
		return p.body(outer, true)
	}
	if p.accept(">") {
		body, err := p.body(outer, false)
		return &node{kind: kindAtomic, subs: []*node{body}}, err
	}
	return p.options(outer)
}

// body parses alternatives and the closing parenthesis, and then restores outer, the
// flags of the enclosing group. If reset is set, group numbering restarts in each
// alternative.
func (p *parser) body(outer flags, reset bool) (*node, error) {
	n, err := p.choice(reset)
	if err != nil {
		return nil, err
	}
	if !p.accept(")") {
		return nil, errUnclosed
	}
	p.flags = outer
	return &node{kind: kindSequence, subs: []*node{n}}, nil // wrap n, so that even an empty group can be repeated
}

// capture reads the body of a capturing group; name is "" if it has none.
func (p *parser) capture(name string, outer flags) (*node, error) {
	p.groups++
	group := p.groups
	if name != "" {
		if _, used := p.names[name]; used {
			return nil, fmt.Errorf("two groups are named %s", name)
		}
		p.names[name] = group
	}
	p.open[group] = true
	body, err := p.body(outer, false)
	delete(p.open, group)
	return &node{kind: kindGroup, group: group, subs: []*node{body}}, err
}

// name parses a group name in one of the notations P<name>, <name> and 'name'.
func (p *parser) name() (string, bool) {
	rest := p.pattern[p.at:]
	for _, notation := range []struct {
		before string
		after  byte
	}{{"P<", '>'}, {"<", '>'}, {"'", '\''}} {
		if !strings.HasPrefix(rest, notation.before) {
			continue
		}
		name, _, closed := strings.Cut(rest[len(notation.before):], string(notation.after))
		if closed && isName(name) {
			p.at += len(notation.before) + len(name) + 1
			return name, true
		}
	}
	return "", false
}

func isName(text string) bool {
	for i, c := range []byte(text) {
		if !wordSet.has(c) || i == 0 && digitSet.has(c) {
			return false
		}
	}
	return text != ""
}

// options reads (?imsxnU-imsxnU) or (?imsxnU-imsxnU:BODY).
func (p *parser) options(outer flags) (*node, error) {
	on := true
	for p.at < len(p.pattern) {
		c := p.next()
		p.at++
		switch c {
		case 'i':
			p.flags.ignoreCase = on
		case 'm':
			p.flags.multiline = on
		case 's':
			p.flags.dotAll = on
		case 'x':
			p.flags.extended = on
		case 'n':
			p.flags.noCapture = on
		case 'U':
			p.flags.ungreedy = on
		case '-':
			on = false
		case ':':
			return p.body(outer, false)
		case ')':
			return &node{kind: kindEmpty}, nil
		default:
			return nil, unsupported("(?%c is not supported", c)
		}
	}
	return nil, errUnclosed
}

// lookBehind converts the body of a look-behind assertion, so that each alternative
// first moves back in the text by its own length and then matches forwards. Each
// alternative must have a fixed length.
func lookBehind(body *node) (*node, error) {
	alternatives := body.subs // parser.body returns a sequence with exactly one element
	if alternatives[0].kind == kindChoice {
		alternatives = alternatives[0].subs
	}
	var subs []*node
	for _, a := range alternatives {
		length, ok := a.length()
		if !ok {
			return nil, errors.New("a look-behind must match texts of a fixed length")
		}
		subs = append(subs, sequence(&node{kind: kindBack, min: length}, a))
	}
	return choice(subs...), nil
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
