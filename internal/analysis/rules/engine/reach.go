package engine

import (
	"slices"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/rule"
)

// This file finds out whether a rule could judge an event (docs/reference/inputs.md#understood-lines).

// Rule groups that override whether a match counts as understood.
const (
	catchAllGroup = "catch_all" // it takes messages whatever they say, such as by their severity
	routineGroup  = "routine"   // it knows its messages as harmless, even if it never fires
)

// reachOf returns the event.Reach of the events that match a rule, but none of its children.
func reachOf(r *rule.Rule, children []*node) event.Reach {
	isGeneral := len(r.Conditions) > 0 && !slices.ContainsFunc(r.Conditions, isSelective)
	groups := rule.SplitGroups(r.Groups)
	switch {
	case r.IsCatchAll(), slices.Contains(groups, catchAllGroup):
		return event.NoRules
	case raisesAlerts(r), slices.Contains(groups, routineGroup):
		return event.OwnRule
	case isGeneral:
		return event.NoRules
	case slices.ContainsFunc(children, func(child *node) bool { return child.leadsToAlert }):
		return event.ProductRules
	case !r.NoAlert && slices.ContainsFunc(r.Conditions, testsContent): // it knows the event as routine
		return event.OwnRule
	}
	return event.NoRules
}

// leadsToAlert reports whether a rule, or one below it, has a level.
func leadsToAlert(r *rule.Rule, children []*node) bool {
	return raisesAlerts(r) || slices.ContainsFunc(children, func(child *node) bool { return child.leadsToAlert })
}

func raisesAlerts(r *rule.Rule) bool { return r.Level > 0 && !r.NoAlert }

// isSelective reports whether a condition asks for more than a syntax.
func isSelective(c rule.Condition) bool {
	return c.Test != rule.DecodedAs || !event.IsGeneralDecoder(c.Text)
}

// testsContent reports whether a condition looks at more than the event's header and source.
func testsContent(c rule.Condition) bool {
	switch c.Test {
	case rule.Matches, rule.Equals, rule.InNetworks, rule.InList:
		return c.Subject != rule.Program && c.Subject != rule.Hostname && c.Subject != rule.Host && c.Subject != rule.Location
	}
	return c.Test == rule.Compiled
}
