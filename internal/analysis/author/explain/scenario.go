package explain

import (
	"fmt"

	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/rule"
)

// scenarioDemand returns what a scenario needs, as a phrase that completes "the client must ...".
func scenarioDemand(r *rule.Rule) string {
	switch r.Scenario {
	case rule.ManyFailures:
		return fmt.Sprintf("fail to log in %d times within %d s", r.Frequency, r.Timeframe)
	case rule.ManyAccounts:
		return fmt.Sprintf("fail to log in to %d accounts within %d s", r.Frequency, r.Timeframe)
	}
	return fmt.Sprintf("log in within %d s of its reported guessing", r.Timeframe)
}

// scenarioReason says how far a scenario has got.
func scenarioReason(s *engine.Step) string {
	r := s.Node.Rule
	demand := "the client must " + scenarioDemand(r)
	switch {
	case r.Scenario == rule.BreakIn:
		return demand + "; each account and agent is reported once"
	case s.Counted == 0:
		return demand + "; its attack has been reported, or the event names no account"
	case s.Counted >= r.Frequency && !s.Matched:
		return "the product's own rule counts the same failures, and comes first"
	}
	return fmt.Sprintf("%s; counted %d", demand, s.Counted)
}

// scenarioScope completes a sentence about a scenario that wasn't tried.
func scenarioScope(r *rule.Rule) string {
	group := "authentication_failed"
	if r.Scenario == rule.BreakIn {
		group = "authentication_success"
	}
	return fmt.Sprintf(" is a scenario; it is tried after a rule of the group %s and of level %d or less has fired for an address or an account, and no other scenario has",
		group, r.Level)
}

// isEscalated reports whether a scenario has taken the event from the other rules.
func (t *inquiry) isEscalated() bool {
	s := t.Winner
	for s != nil && s.Parent != nil {
		s = s.Parent
	}
	return s != nil && s.Node.Rule.Scenario != ""
}
