package coverage

import (
	"fmt"
	"strings"

	"testudo/internal/analysis/coverage/eventtype"
	"testudo/internal/platform/terminal"
)

// This file has the short texts that the command, the web UI and the report share.

// Sentence returns a text such as "Of 200 hosts, 60 are covered and 140 have blind spots."
func (t Tally) Sentence() string {
	parts := []string{fmt.Sprintf("%d %s covered", t.Covered, agree(t.Covered, "is", "are"))}
	add := func(n int, singular, plural string) {
		if n > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", n, agree(n, singular, plural)))
		}
	}
	add(t.Blind, "has blind spots", "have blind spots")
	add(t.Agents-t.Covered-t.Blind-t.Unknown, "has only accepted gaps", "have only accepted gaps")
	add(t.Unknown, "is unknown", "are unknown")
	return fmt.Sprintf("Of %s, %s.", terminal.Plural(t.Agents, "host"), enumerate(parts, len(parts)))
}

// Share returns a text such as "3 of 10, 7 accepted", or "-" if the kind applies to no host.
func (c Counts) Share() string {
	if c.Applicable() == 0 {
		return "-"
	}
	text := fmt.Sprintf("%d of %d", c.Covered(), c.Applicable())
	for _, state := range []State{Accepted, Unknown} {
		if c[state] > 0 {
			text += fmt.Sprintf(", %d %s", c[state], state)
		}
	}
	return text
}

// RuleCounts returns a text such as "Linux 53, Windows 23".
func (s Summary) RuleCounts() string {
	var parts []string
	for _, p := range eventtype.Platforms {
		if n, ok := s.Rules[p]; ok {
			parts = append(parts, fmt.Sprintf("%s %d", p.Title(), n))
		}
	}
	return strings.Join(parts, ", ")
}

// RuleShare returns a text such as "40 of 61", or "" if the state allows none.
func (s Sight) RuleShare() string {
	if s.State == Unknown || s.State == NotApplicable {
		return ""
	}
	return fmt.Sprintf("%d of %d", s.CanFire, s.Rules)
}

// IsShortOfRules reports whether the processes of a host arrive, but not all that their rules need.
func (s Sight) IsShortOfRules() bool {
	return s.Kind == eventtype.Processes && s.State == Reported && s.CanFire < s.Rules
}

// Cell returns the state for a table of hosts.
func (s Sight) Cell() string {
	switch {
	case s.State == NotApplicable:
		return "-"
	case s.IsShortOfRules():
		return s.RuleShare() + " rules"
	}
	return s.State.Words()
}
