package rbac

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
)

// Limits on security rules and authorization contexts.
const (
	maxRuleBytes    = 64 << 10
	maxContextBytes = 256 << 10
	maxRuleDepth    = 32        // nesting of JSON objects and lists, in a rule or a context
	maxRuleSteps    = 2_000_000 // budget for evaluating one rule: comparisons and regex work
)

// Rule is a security rule: a condition on the authorization context of a run_as login
// (docs/reference/access.md#rules-for-run_as). It is safe for concurrent use.
type Rule struct {
	root     value
	patterns []Pattern
}

// ParseRule is like ParseStoredRule, but also refuses a rule with a malformed pattern.
func ParseRule(data []byte) (*Rule, error) {
	r, err := ParseStoredRule(data)
	if err != nil {
		return nil, err
	}
	for _, p := range r.patterns {
		if p.IsMalformed {
			reason := fmt.Sprintf("the pattern %.80q is malformed; write r'EXPRESSION' with a valid regular expression", p.Text)
			return nil, errcode.New(errcode.BadSecurityRule, reason)
		}
	}
	return r, nil
}

// ParseStoredRule decodes a rule. Any JSON object within the limits is accepted; one without a
// known operator never matches. The error is errcode.BadSecurityRule.
func ParseStoredRule(data []byte) (*Rule, error) {
	root, err := parseObject(data, maxRuleBytes)
	if err != nil {
		return nil, errcode.New(errcode.BadSecurityRule, err.Error())
	}
	if result.HasTypeMarker(data) {
		return nil, errcode.New(errcode.BadSecurityRule, "it has a member name that the cluster protocol reserves")
	}
	if len(root.appendJSON(nil)) > maxRuleBytes {
		return nil, errcode.New(errcode.BadSecurityRule, "it is too large after escaping")
	}
	r := &Rule{root: root}
	r.compile(&r.root, false)
	return r, nil
}

// Patterns returns the regular expressions in the rule.
func (r *Rule) Patterns() []Pattern { return slices.Clone(r.patterns) }

// JSON encodes the rule as Wazuh does. The database detects duplicates by this text.
func (r *Rule) JSON() json.RawMessage { return r.root.appendJSON(nil) }

// Context is the authorization context of a run_as login.
type Context struct{ root value }

// ParseContext decodes an authorization context, which must be a JSON object. The error
// is errcode.BodyNotJSON.
func ParseContext(data []byte) (*Context, error) {
	root, err := parseObject(data, maxContextBytes)
	if err != nil {
		return nil, errcode.New(errcode.BodyNotJSON, err.Error())
	}
	return &Context{root}, nil
}

// Empty reports whether the context is the empty object.
func (c *Context) Empty() bool { return len(c.root.items) == 0 }

func parseObject(data []byte, maxBytes int) (value, error) {
	if _, err := result.ReadObject(data, result.Limits{Bytes: maxBytes, Depth: maxRuleDepth}); err != nil {
		return value{}, fmt.Errorf("expected a JSON object of at most %d KiB and %d levels", maxBytes>>10, maxRuleDepth)
	}
	root, err := parseValue(data)
	if err != nil {
		return value{}, errors.New("expected a JSON object")
	}
	return root, nil
}

// Matches reports whether the rule matches the context. A rule that can't be evaluated
// doesn't match, even if the failure is below a NOT. Evaluation fails on a list of mixed
// types, on a regular expression applied to a non-string, and after maxRuleSteps steps.
// A malformed pattern matches nothing. Below a NOT that would admit everybody, so the rule then
// matches nothing.
func (r *Rule) Matches(c *Context) bool {
	if slices.ContainsFunc(r.patterns, func(p Pattern) bool { return p.IsMalformed && p.IsNegated }) {
		return false
	}
	e := evaluation{context: c.root, steps: maxRuleSteps}
	return e.rule(r.root) && !e.failed
}

// Mentions reports whether the rule names a member of a context, also by an expression, or
// searches all members for a value.
func (r *Rule) Mentions(name string) bool {
	e := evaluation{steps: maxRuleSteps}
	return e.mentions(r.root, value{kind: stringKind, text: name}) || e.failed
}

func (e *evaluation) mentions(v, name value) bool {
	for i, key := range v.keys {
		searchesAll := strings.TrimSuffix(key.text, "$") == "FIND" && v.items[i].kind != objectKind
		if searchesAll || e.same(key, name) {
			return true
		}
	}
	return slices.ContainsFunc(v.items, func(item value) bool { return e.mentions(item, name) })
}

// evaluation is the state of one call of Rule.Matches.
type evaluation struct {
	context value
	steps   int // number of steps left before the evaluation fails
	failed  bool
}

// spend subtracts steps from the remaining budget, and reports whether the evaluation may
// continue.
func (e *evaluation) spend(steps int) bool {
	e.steps -= steps
	e.failed = e.failed || e.steps < 0
	return !e.failed
}

// rule reports whether the context satisfies r. It tries the operators of r in order.
func (e *evaluation) rule(r value) bool {
	e.failed = e.failed || r.kind != objectKind
	for i, key := range r.keys {
		operand, exact := r.items[i], strings.HasSuffix(key.text, "$")
		matched := false
		switch key.text {
		case "AND":
			matched = e.count(operand) == len(operand.items)
		case "OR":
			matched = e.count(operand) > 0
		case "NOT":
			if operand.kind == objectKind && len(operand.items) > 0 {
				return !e.rule(operand)
			}
			return e.count(operand) < len(operand.items)
		case "MATCH", "MATCH$":
			matched = e.fits(operand, e.context, exact)
		case "FIND", "FIND$":
			matched = e.find(operand, e.context, exact)
		}
		if matched {
			return true
		}
	}
	return false
}

// count returns how many rules of a list match. An object counts as a single rule.
func (e *evaluation) count(operand value) (n int) {
	rules := operand.items
	if operand.kind != listKind {
		rules = []value{operand}
	}
	for _, r := range rules {
		if e.rule(r) {
			n++
		}
	}
	return n
}

// find reports whether want matches object itself, one of its members, or an object nested
// in it.
func (e *evaluation) find(want, object value, exact bool) bool {
	if e.fits(want, object, exact) {
		return true
	}
	nested := func(v value) bool { return e.spend(1) && v.kind == objectKind && e.find(want, v, exact) }
	return slices.ContainsFunc(object.items, func(member value) bool {
		if member.kind == objectKind {
			return nested(member)
		}
		return e.fits(want, member, exact) || slices.ContainsFunc(member.items, nested)
	})
}

// fits reports whether got, a value from the context, satisfies want, a value from the
// rule. If exact is set, a list in the context must have no extra elements.
func (e *evaluation) fits(want, got value, exact bool) bool {
	if !e.spend(1 + len(want.items) + len(got.items)) {
		return false
	}
	if want.isMixedList() || got.isMixedList() {
		e.failed = true
		return false
	}
	switch {
	case want.kind == objectKind:
		return e.hasMembers(want, got, exact)
	case got.kind != listKind:
		return want.kind != nullKind && e.same(want, got)
	case want.regex != nil:
		return e.holds(got.items, want)
	case want.kind == stringKind:
		return e.holds(got.items, want) && (!exact || len(got.items) == 1)
	case want.kind != listKind:
		return false
	}
	if (exact || len(want.items) == 0) && len(want.items) != len(got.items) {
		return false
	}
	missing := func(w value) bool { return !e.holds(got.items, w) }
	extra := func(g value) bool {
		return !slices.ContainsFunc(want.items, func(w value) bool { return e.same(w, g) })
	}
	return !slices.ContainsFunc(want.items, missing) && (!exact || !slices.ContainsFunc(got.items, extra))
}

// hasMembers reports whether each member of want fits a member of got.
func (e *evaluation) hasMembers(want, got value, exact bool) bool {
	for i, key := range want.keys {
		found := false
		for j := 0; j < len(got.keys) && !found; j++ {
			found = e.same(key, got.keys[j]) && e.fits(want.items[i], got.items[j], exact)
		}
		if !found {
			return false
		}
	}
	return true
}

func (e *evaluation) holds(list []value, want value) bool {
	return slices.ContainsFunc(list, func(got value) bool { return e.same(want, got) })
}

// same reports whether got equals want, or is text that matches the expression in want.
func (e *evaluation) same(want, got value) bool {
	if want.regex != nil {
		return e.matches(want.regex, got)
	}
	if !e.spend(1) || want.kind != got.kind || len(want.items) != len(got.items) {
		return false
	}
	switch want.kind {
	case numberKind:
		return sameNumber(want.text, got.text)
	case objectKind:
		return e.hasMembers(want, got, true)
	case listKind:
		return slices.EqualFunc(want.items, got.items, e.same)
	default:
		return want.text == got.text
	}
}

// matches reports whether got is text that matches the expression.
func (e *evaluation) matches(p *pattern, got value) bool {
	e.failed = e.failed || got.kind != stringKind
	if !e.spend(p.cost * (1 + len(got.text))) {
		return false
	}
	matched, steps, gaveUp := p.match(got.text)
	e.failed = e.failed || gaveUp
	return e.spend(steps) && matched
}
