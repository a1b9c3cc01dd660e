// Package advice finds the three sentences for an alert: what it means, what to check and what to do.
//
// They are looked up in the ruleset when an alert is shown or sent, and aren't written into it. So
// earlier alerts and those of older nodes have them too, a corrected text applies at once, and a
// search for "backup" doesn't find every alert whose advice has that word. They also cost the
// analysis no time, and the files and the indexer no space.
//
// In return, an alert's id may belong to another rule by now. The advice is therefore given only
// if the rule could have raised the alert.
package advice

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
)

// For is the event.Adviser of a ruleset, which may be nil.
func For(set *ruleset.Ruleset, c event.Citation) (advice event.Advice, note string) {
	switch {
	case c.RuleID >= sigma.FirstID:
		return ofSigma(set, &c), ""
	case engine.IsGaveUpAlert(c.RuleID, c.Description):
		return engine.GaveUpRule.Advice(), ""
	case set == nil:
		return event.Advice{}, ""
	}
	for _, r := range set.Rules.All { // a user's rule can have the id of a built-in one
		if r.ID != c.RuleID || isForOtherEvents(r, c.Location) {
			continue
		}
		if describes(r, c.Description) {
			return r.Advice(), ""
		}
		if r.Advice() != (event.Advice{}) {
			note = fmt.Sprintf("The advice of rule %d is left out, because the alert has another description than the rule has now.", r.ID)
		}
	}
	return event.Advice{}, note
}

// ofSigma returns the advice of a Sigma rule. If the rule is gone, the alert's copy of its attributes serves.
func ofSigma(set *ruleset.Ruleset, c *event.Citation) event.Advice {
	if set != nil {
		for _, r := range set.Sigma.Rules {
			if r.ID == c.RuleID && r.Sigma.UUID == c.Sigma.UUID { // two rules can have one number
				return r.Advice()
			}
		}
	}
	return c.Sigma.Advice()
}

// isForOtherEvents reports whether r takes only the node's own events, and the location isn't theirs.
// The description of such a rule is a single field, and so fits every alert.
func isForOtherEvents(r *rule.Rule, location string) bool {
	return r.IsOwn && location != event.HealthSource && location != event.RecordSource
}

// describes reports whether a description has the fixed texts of the rule's, in their order.
func describes(r *rule.Rule, description string) bool {
	for _, part := range r.Parts {
		if !utf8.ValidString(part.Text) { // alerts.json escapes such bytes
			continue
		}
		_, rest, found := strings.Cut(description, part.Text)
		if !found {
			return false
		}
		description = rest
	}
	return true
}
