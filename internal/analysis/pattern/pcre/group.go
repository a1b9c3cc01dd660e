package pcre

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
)

// errUnclosed is the error for a group without a closing parenthesis.
var errUnclosed = errors.New("a ( is never closed")

// opener is a kind of group that doesn't capture.
type opener struct {
	notations []string // what follows the parenthesis
	kind      kind
	negative  bool
	behind    bool
	reentrant bool
	atomic    bool
}

var openers = []opener{
	{notations: []string{"?:"}, kind: kindSequence},
	{notations: []string{"?>", "*atomic:"}, kind: kindAtomic},
	{notations: []string{"?=", "*pla:", "*positive_lookahead:"}, kind: kindLook},
	{notations: []string{"?!", "*nla:", "*negative_lookahead:"}, kind: kindLook, negative: true},
	{notations: []string{"?<=", "*plb:", "*positive_lookbehind:"}, kind: kindLook, behind: true},
	{notations: []string{"?<!", "*nlb:", "*negative_lookbehind:"}, kind: kindLook, behind: true, negative: true},
	{notations: []string{"?*", "*napla:", "*non_atomic_positive_lookahead:"}, kind: kindLook, reentrant: true},
	{notations: []string{"?<*", "*naplb:", "*non_atomic_positive_lookbehind:"}, kind: kindLook, behind: true, reentrant: true},
	{notations: []string{"*sr:", "*script_run:"}, kind: kindScriptRun},
	{notations: []string{"*asr:", "*atomic_script_run:"}, kind: kindScriptRun, atomic: true},
}

// group parses everything that starts with a parenthesis, starting after it.
func (p *parser) group() (*node, error) {
	if p.depth == maxDepth {
		return nil, fmt.Errorf("groups are nested more than %d deep", maxDepth)
	}
	p.depth++
	defer func() { p.depth-- }()
	for i := range openers {
		if slices.ContainsFunc(openers[i].notations, p.accept) {
			return p.opened(&openers[i])
		}
	}
	switch {
	case p.accept("*"):
		return p.verb()
	case !p.accept("?"):
		if p.flags.noCapture {
			return p.opened(&openers[0])
		}
		return p.capture("")
	case p.accept("|"):
		alternatives, err := p.body(true)
		return wrap(kindSequence, choice(alternatives...)), err
	case p.accept("("):
		return p.conditional()
	case p.accept("C"):
		return &node{kind: kindEmpty}, p.callout()
	case p.accept("P<"), p.accept("<"):
		return p.namedCapture('>')
	case p.accept("'"):
		return p.namedCapture('\'')
	case p.accept("P="):
		return p.backreferenceUntil(')')
	case p.accept("R)"):
		return p.call("0"), nil
	case p.accept("&"), p.accept("P>"), p.isAtNumber():
		return p.callUntil(')')
	}
	return p.options()
}

// body parses alternatives and the closing parenthesis, and then restores the flags. If
// reset is set, group numbering restarts in each alternative.
func (p *parser) body(reset bool) ([]*node, error) {
	outer := p.flags
	alternatives, err := p.alternatives(reset)
	if err == nil && !p.accept(")") {
		err = errUnclosed
	}
	p.flags = outer
	return alternatives, err
}

// opened parses the rest of a group that doesn't capture.
func (p *parser) opened(o *opener) (*node, error) {
	alternatives, err := p.body(false)
	if o.behind {
		p.lookBehind(alternatives)
	}
	body := choice(alternatives...)
	if o.atomic {
		body = wrap(kindAtomic, body)
	}
	n := wrap(o.kind, body)
	n.negative, n.reentrant = o.negative, o.reentrant
	p.stateful = p.stateful || o.reentrant || o.kind == kindScriptRun
	return n, err
}

// namedCapture reads a group's name up to the byte "end", and then its body.
func (p *parser) namedCapture(end byte) (*node, error) {
	name, closed := p.until(end)
	isOther := func(r rune) bool {
		return !wordChars.has(r) && (!p.utf || !unicode.IsLetter(r) && !unicode.IsDigit(r))
	}
	if !closed || name == "" || digitSet.has(name[0]) || strings.ContainsFunc(name, isOther) {
		return nil, fmt.Errorf("a group's name has letters, digits and _, starts with no digit, and ends with %c", end)
	}
	return p.capture(name)
}

// capture reads the body of a capturing group; name is "" if it has none.
func (p *parser) capture(name string) (*node, error) {
	p.groups++
	group := p.groups
	switch {
	case group > maxGroups:
		return nil, fmt.Errorf("more than %d groups capture; write (?:...)", maxGroups)
	case len(p.names[name]) == maxSameName:
		return nil, unsupported("more than %d groups are named %s; rename some", maxSameName, name)
	}
	if others := p.names[name]; name != "" && !slices.Contains(others, group) {
		if others != nil && !p.flags.sharedNames {
			return nil, fmt.Errorf("two groups are named %s; rename one, or write (?J) before them", name)
		}
		p.names[name] = append(others, group)
	}
	p.open[group] = true
	alternatives, err := p.body(false)
	delete(p.open, group)
	n := wrap(kindGroup, choice(alternatives...))
	n.group = group
	p.bodies[group] = append(p.bodies[group], n.subs[0])
	return n, err
}

// options reads (?imsxnJU-imsxnJU), (?^imsxnJU), or either with :BODY before the closing
// parenthesis.
func (p *parser) options() (*node, error) {
	outer, f, on := p.flags, &p.flags, true
	if p.accept("^") {
		*f = flags{sharedNames: f.sharedNames, ungreedy: f.ungreedy}
	}
	for p.at < len(p.pattern) {
		switch c := p.nextChar(); c {
		case 'i':
			f.ignoreCase = on
		case 'm':
			f.multiline = on
		case 's':
			f.dotAll = on
		case 'x':
			f.extended, f.extendedMore = on, p.accept("x") && on
		case 'n':
			f.noCapture = on
		case 'J':
			f.sharedNames = on
		case 'U':
			f.ungreedy = on
		case '-':
			on = false
		case ':':
			n, err := p.opened(&openers[0])
			p.flags = outer
			return n, err
		case ')':
			return &node{kind: kindEmpty}, nil
		case '#':
			return nil, errUnclosed
		default:
			return nil, fmt.Errorf("%q after (? isn't an option; the options are i m n s x J U", c)
		}
	}
	return nil, errUnclosed
}

var verbs = map[string]verb{"ACCEPT": accept, "MARK": mark, "": mark, "COMMIT": commit, "PRUNE": prune, "SKIP": skip, "THEN": then}

// verb parses (*VERB) or (*VERB:NAME), starting after the asterisk.
func (p *parser) verb() (*node, error) {
	text, closed := p.until(')')
	word, name, _ := strings.Cut(text, ":")
	v, known := verbs[word]
	switch {
	case !closed:
		return nil, errUnclosed
	case word == "F" || word == "FAIL":
		return &node{kind: kindFail}, nil
	case new(settings).apply(text):
		return nil, fmt.Errorf("(*%s) must be at the very start of the pattern", text)
	case !known || v == mark && name == "":
		return nil, fmt.Errorf(`there is no verb (*%.20s); write \( for the character`, text)
	}
	p.stateful, p.hasVerbs, p.hasAccept = true, true, p.hasAccept || v == accept
	return &node{kind: kindVerb, verb: v, name: name}, nil
}

// callout skips a callout, starting after (?C. It would call a function of the program
// that uses PCRE2, and Wazuh has none.
func (p *parser) callout() error {
	if i := strings.IndexByte("`'\"^%#${", p.next()); i >= 0 {
		end := "`'\"^%#$}"[i]
		for closed := true; closed && (p.next() == end || p.next() == '{'); { // a doubled delimiter doesn't end the text
			p.at++
			_, closed = p.until(end)
		}
	} else {
		p.digits(3, 10)
	}
	if !p.accept(")") {
		return errors.New(`a callout is written (?C), (?C1) or (?C"text")`)
	}
	return nil
}

// conditional parses (?(CONDITION)YES|NO), starting after the second parenthesis.
func (p *parser) conditional() (*node, error) {
	if p.accept("?C") {
		if err := p.callout(); err != nil {
			return nil, err
		}
		p.accept("(")
	}
	var look *node
	var condition string
	if c := p.next(); c == '?' || c == '*' {
		var err error
		if look, err = p.group(); err != nil {
			return nil, err
		}
		if look.kind != kindLook || look.reentrant {
			return nil, errors.New("a condition must be a group's number or name, or an atomic look-around")
		}
	} else {
		condition, _ = p.until(')')
	}
	n := &node{kind: kindIfLook}
	holds, isVersion := compareVersion(condition)
	if look == nil && condition != "DEFINE" && !isVersion {
		p.groupCondition(n, condition)
	}
	branches, err := p.body(false)
	switch {
	case err != nil:
		return nil, err
	case len(branches) > 2 || len(branches) == 2 && condition == "DEFINE":
		return nil, errors.New("a conditional group has too many alternatives; put them in (?:...)")
	}
	n.subs = []*node{branches[0], sequence(branches[1:]...)}
	switch {
	case holds:
		return wrap(kindSequence, n.subs[0]), nil
	case isVersion, condition == "DEFINE":
		return wrap(kindSequence, n.subs[1]), nil
	case look != nil:
		n.subs = append(n.subs, look)
	}
	p.stateful = true
	return n, nil
}

// compareVersion evaluates a condition such as VERSION>=10.4 for PCRE2 10.42. It returns
// ok == false for other conditions.
func compareVersion(condition string) (holds, ok bool) {
	wanted, atLeast := strings.CutPrefix(condition, "VERSION>=")
	if !atLeast {
		if wanted, ok = strings.CutPrefix(condition, "VERSION="); !ok {
			return false, false
		}
	}
	before, after, _ := strings.Cut(wanted, ".")
	version, ok := number(before + (after + "00")[:2])
	return ok && (version == 1042 || atLeast && version < 1042), ok
}
