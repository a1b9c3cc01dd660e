package rulecheck

import (
	"slices"
	"strconv"

	"testudo/internal/analysis/rule"
)

// tree is the state of the checks that need the loaded rule tree.
type tree struct {
	*checker
	loaded   *rule.Tree
	entries  []*entry // by rule.Rule.Index
	families map[string]*family
}

// entry is a loaded rule with the results of its analysis.
type entry struct {
	*rule.Rule
	source  *definition
	claims  []claim
	parents []*entry
	counted []*entry // the rules whose events it counts

	// Set by checkReach.
	children []*entry // only children that can match
	decoders []string // names required by decoded_as at its nodes; "" means any decoder
	reached  bool     // it can match at some node
	wins     bool     // it can fire: at some node, no child matches all its events
	obstacle func()   // reports why it can't match at its least constrained node; nil if only an ancestor is at fault
	depth    int      // number of conditions on the path to that node
	taker    *entry   // a sibling or child that matches all its events instead
}

// claim is a condition in a form that can be compared with others.
type claim struct {
	*rule.Condition
	shape *shape // nil unless the condition is a pattern or an equality test
	of    *entry
}

func newTree(c *checker, loaded *rule.Tree) *tree {
	t := &tree{checker: c, loaded: loaded, families: c.families()}
	type key struct {
		Place
		id int
	}
	sources := make(map[key]*definition, len(c.rules))
	for _, d := range c.rules {
		sources[key{d.place(), d.id}] = d
	}
	for _, r := range loaded.Rules {
		e := &entry{Rule: r, source: sources[key{Place{r.File, r.Line}, r.ID}]}
		for i := range r.Conditions {
			k := claim{Condition: &r.Conditions[i], of: e}
			switch k.Test {
			case rule.Fits:
				k.shape = c.shape(patternKey{k.Pattern.Language(), k.Pattern.String()})
			case rule.Equals:
				k.shape = exactly(k.Text)
			}
			e.claims = append(e.claims, k)
		}
		t.entries = append(t.entries, e)
	}
	for _, e := range t.entries {
		for _, by := range e.CountedBy {
			counter := t.entries[by.Counts.Rule.Index]
			counter.counted = append(counter.counted, e)
		}
	}
	return t
}

func (e *entry) place() Place { return Place{e.File, e.Line} }

// String returns "rule ID at FILE:LINE".
func (e *entry) String() string { return "rule " + strconv.Itoa(e.ID) + " at " + e.place().String() }

// ids returns "rule 1" or "rules 1, 2".
func ids(entries []*entry) string {
	numbers := make([]string, len(entries))
	for i, e := range entries {
		numbers[i] = strconv.Itoa(e.ID)
	}
	if len(entries) == 1 {
		return "rule " + numbers[0]
	}
	return "rules " + enumerate(numbers)
}

// implies reports whether other is known to hold whenever k holds.
func (k claim) implies(other claim) bool {
	switch {
	case k.Subject != other.Subject:
		return false
	case k.shape == nil || other.shape == nil:
		return k.Negate == other.Negate && k.isSameTest(other)
	case k.Negate:
		return other.Negate && other.shape.implies(k.shape)
	case other.Negate:
		return k.shape.excludes(other.shape)
	}
	return k.shape.implies(other.shape)
}

// excludes reports whether the two claims are known never to hold together.
func (k claim) excludes(other claim) bool {
	switch {
	case k.Test == rule.DecodedAs && other.Test == rule.DecodedAs:
		return k.Text != other.Text
	case k.Test == rule.OnWeekday && other.Test == rule.OnWeekday:
		return k.Days&other.Days == 0
	case k.Subject != other.Subject || k.Negate && other.Negate:
		return false
	case k.shape == nil || other.shape == nil:
		return k.Negate != other.Negate && k.isSameTest(other)
	case k.Negate:
		return other.shape.implies(k.shape)
	case other.Negate:
		return k.shape.implies(other.shape)
	}
	return k.shape.excludes(other.shape)
}

// isSameTest reports whether two claims without a shape are the same test, ignoring
// negation. Tests with side effects never count as the same.
func (k claim) isSameTest(other claim) bool {
	return k.Test == other.Test && k.Test < rule.Diff &&
		k.Text == other.Text && k.Size == other.Size && k.Lookup == other.Lookup && k.Pattern == other.Pattern
}

// follows reports whether the known claims imply all conditions of e.
func (e *entry) follows(known []claim) bool {
	for _, needed := range e.claims {
		if !slices.ContainsFunc(known, func(k claim) bool { return k.implies(needed) }) {
			return false
		}
	}
	return true
}
