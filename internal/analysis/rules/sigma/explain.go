package sigma

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"testudo/internal/analysis/event"
)

// inquiry is the state of explaining one rule, or of listing the groups if rule is nil.
type inquiry struct {
	groups  map[Logsource]int
	rule    *Rule
	matched bool
	reasons []string

	visit func(*group) // if set, look only calls this; see Matcher.Possible

	wanted []field              // see Set.Values
	values []event.DynamicField // values of the matching record
}

// Bounds of an explanation.
const (
	maxReasons = 10
	maxShown   = 200 // characters of a field's value
)

// Explain reports whether a detection matches a decoded event, and says which of its tests
// have decided that.
func (m *Matcher) Explain(e *event.Event, r *Rule) (matched bool, reasons []string) {
	q := &inquiry{rule: r}
	m.event, m.inquiry = e, q
	defer func() { m.inquiry = nil }()
	m.read()
	if q.reasons == nil {
		return false, []string{fmt.Sprintf("no source delivers this event as the logsource %s", r.Logsource)}
	}
	return q.matched, q.reasons[:min(len(q.reasons), maxReasons)]
}

// Values reports whether a detection matches a decoded event. If so, it returns those of the named
// fields that the event has, as a filter for that rule would see them.
func (s *Set) Values(e *event.Event, r *Rule, fields []string) (values []event.DynamicField, matched bool) {
	// A record keeps only the names that rules use, so match with a copy that has these too.
	wider := *s
	wider.names, wider.sources = names{slices.Clone(s.names.keys), maps.Clone(s.names.numbers)}, [formatCount][]*source{}
	l, q := &loader{Set: &wider}, &inquiry{rule: r}
	for _, name := range fields {
		q.wanted = append(q.wanted, field{name, l.names.add(name)})
	}
	for _, own := range slices.Concat(s.sources[:]...) {
		l.mappings = append(l.mappings, new(*own))
	}
	l.bindSources()
	m := wider.Matcher()
	m.event, m.inquiry = e, q
	m.read()
	return q.values, q.matched
}

// Logsources returns the logsources as which a decoded event is delivered, and the number of rules of each.
func (m *Matcher) Logsources(e *event.Event) map[Logsource]int {
	q := &inquiry{groups: map[Logsource]int{}}
	m.event, m.inquiry = e, q
	defer func() { m.inquiry = nil }()
	m.read()
	return q.groups
}

// look evaluates the rule on the current record, if it is in g.
func (q *inquiry) look(m *Matcher, g *group) {
	if q.visit != nil {
		q.visit(g)
		return
	}
	if q.rule == nil {
		q.groups[g.rules[0].Logsource] = len(g.rules)
		return
	}
	if q.matched || !slices.Contains(g.rules, q.rule) || slices.Contains(m.silenced, q.rule) {
		return
	}
	m.isSilenced(q.rule) // notes a silence, which also covers the records that this one implies
	q.matched = m.holds(q.rule.condition)
	if q.matched {
		q.reasons, q.values = nil, m.fields(q.wanted) // drop the reasons of earlier records
	}
	q.explain(m, q.rule.condition, q.matched, "")
	for _, f := range q.rule.needs {
		if _, ok := m.joined(f.number); q.matched && !ok {
			q.reasons = append(q.reasons, fmt.Sprintf("the event has no %s, so the correlations that need it don't count the event", f.name))
		}
	}
}

// explain adds the tests that give n its result. within names the selection or filter around n.
func (q *inquiry) explain(m *Matcher, n *node, result bool, within string) {
	within = cmp.Or(within, n.selection)
	switch n.op {
	case opNot:
		q.explain(m, n.children[0], !result, within)
	case opAnd, opOr:
		for _, child := range n.children {
			if m.holds(child) == result && len(q.reasons) < maxReasons {
				q.explain(m, child, result, within)
				if result == (n.op == opOr) {
					return // this child alone decides
				}
			}
		}
	default:
		verdict, found := "doesn't match", "the event has no such field"
		if result {
			verdict = "matches"
		}
		value, ok := m.joined(n.field)
		if n.field == keywordsField {
			found = "the whole event was searched"
		} else if ok {
			found = fmt.Sprintf("the value is %.*q", maxShown, value)
		}
		if reason := fmt.Sprintf("%s, line %d: %s %s; %s", within, n.line, cmp.Or(n.key, "a keyword"), verdict, found); !slices.Contains(q.reasons, reason) {
			q.reasons = append(q.reasons, reason)
		}
	}
}
