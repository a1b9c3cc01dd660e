// Package sigmawindow keeps the windows of Sigma's correlations: for each rule and group, what
// the events of the last timespan add up to (docs/reference/sigma.md#correlations).
//
// Rules, groups and values are identified by hashes, so the windows stay usable after a change
// of ruleset.
package sigmawindow

import (
	"slices"
	"time"
)

// Kind says what a correlation measures.
type Kind uint8

// The kinds of correlations. Their numbers are a part of the saved Rule.Identity.
const (
	Events     Kind = iota // the number of events
	Values                 // the number of different values
	Inputs                 // the number of different rules that matched
	Sequence               // the number of rules that matched in their order, from the first on
	Sum                    // of the numbers
	Average                // of the numbers
	Percentile             // the number at Rule.Percentile
	Share                  // each value's share of all events, in percent
	Median                 // the middle number, or the mean of the two in the middle
)

// Rule holds the parameters of a correlation.
type Rule struct {
	Identity   uint64 // changes if the rule counts or groups in another way
	ID         int
	Kind       Kind
	Span       time.Duration
	Limits     []Limit // all must hold
	Percentile float64 // 0 to 100

	// Condition, if set, replaces the limits of Inputs or Sequence. Both then measure like Inputs.
	Condition *Condition
}

// Limit compares a measure with a number.
type Limit struct {
	Operator string // one of Operators
	Number   float64
}

// Operators lists the valid values of Limit.Operator.
var Operators = []string{"gt", "gte", "lt", "lte", "eq", "neq"}

// Holds reports whether a measure meets the limit.
func (l Limit) Holds(measure float64) bool {
	switch l.Operator {
	case "gt":
		return measure > l.Number
	case "gte":
		return measure >= l.Number
	case "lt":
		return measure < l.Number
	case "lte":
		return measure <= l.Number
	}
	return (measure == l.Number) == (l.Operator == "eq")
}

func (r *Rule) holds(measure float64) bool {
	return !slices.ContainsFunc(r.Limits, func(l Limit) bool { return !l.Holds(measure) })
}

// Slides reports whether the rule fires as soon as any timespan meets its limits. Otherwise
// a later event could undo the result, so a window opens with a group's first event, and is
// judged when it closes.
func (r *Rule) Slides() bool {
	needsWholeWindow := func(l Limit) bool { return l.Operator != "gt" && l.Operator != "gte" }
	return r.Kind <= Sum && !r.Condition.hasNot() && !slices.ContainsFunc(r.Limits, needsWholeWindow)
}
